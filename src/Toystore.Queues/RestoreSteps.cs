using System.Text.Json;
using Toystore.Core;

namespace Toystore.Queues;

/// <summary>Turns the requests of restores and imports into calls of the queue's scripts.</summary>
internal static class RestoreSteps
{
    /// <summary>Returns the command, which is to run in the queue's database.</summary>
    public static ToystoreCommand ToCommand(this QueueRequest request)
    {
        var queue = request.Queue;
        var signal = ("signal", new QueueKeys(queue.Name).Signal);
        return request.Step switch
        {
            QueueStep.Find => QueueScripts.FindQueue.With([signal, .. Parts(queue, static _ => "part")], Kinds()),
            QueueStep.Delete => QueueScripts.DeleteQueue.With(Parts(queue, static _ => "part"), Kinds()),
            QueueStep.Merge => QueueScripts.Merge.With(
                [.. Parts(queue, NameOf), signal],
                [.. request.Elements.SelectMany(element => ArgumentsOf(queue, element))]
            ),
            _ => throw new InvalidOperationException($"unknown step {request.Step}"),
        };
    }

    private static (string, Key)[] Parts(StoredQueue queue, Func<QueuePart, string> nameOf) =>
        [.. Enum.GetValues<QueuePart>().Select(part => (nameOf(part), queue.KeyOf(part)))];

    private static (string, object)[] ArgumentsOf(StoredQueue queue, MergedElement element) =>
        [
            ("key", queue.KeyOf(element.Part)),
            ("kind", KindOf(element.Part)),
            ("name", element.Name),
            ("value", element.Value),
            ("keyExpiry", element.KeyExpiry),
            ("expiry", element.Expiry),
        ];

    private static (string, object)[] Kinds() => [.. Enum.GetValues<QueuePart>().Select(static part => ("kind", (object)KindOf(part)))];

    private static string KindOf(QueuePart part) => StoredQueue.TypeOf(part).JsonName();

    private static string NameOf(QueuePart part) => JsonNamingPolicy.CamelCase.ConvertName(part.ToString());
}
