using Toystore.Core;

namespace Toystore.Queues;

/// <summary>One atomic operation of a restore or an import on a work queue. It is safe to repeat.</summary>
/// <param name="Queue">The queue.</param>
/// <param name="Step">The operation.</param>
/// <param name="Arguments">The arguments of its script.</param>
internal sealed record QueueRequest(StoredQueue Queue, QueueStep Step, byte[][] Arguments)
{
    /// <summary>True if the request, which may come from a socket, can be run.</summary>
    public bool IsValid() =>
        Queue.Database is >= 0 and < Databases.Count
        && QueueKeys.IsValid(Queue.Name)
        && Enum.IsDefined(Step)
        && Array.TrueForAll(Arguments, static bytes => bytes is not null);

    /// <summary>Returns the request that asks whether a queue exists.</summary>
    public static QueueRequest ToFind(StoredQueue queue) => new(queue, QueueStep.Find, Types());

    /// <summary>Returns the request that deletes a queue.</summary>
    public static QueueRequest ToDelete(StoredQueue queue) => new(queue, QueueStep.Delete, Types());

    private static byte[][] Types() =>
        [.. Enum.GetValues<QueuePart>().Select(static part => KeyCommand.BytesOf(StoredQueue.TypeOf(part).JsonName()).ToArray())];
}

/// <summary>The kind of a <see cref="QueueRequest"/>.</summary>
internal enum QueueStep
{
    /// <summary>Returns 1 if the queue exists, and otherwise 0.</summary>
    Find,

    /// <summary>Deletes all parts.</summary>
    Delete,

    /// <summary>Adds a batch of a <c>QueueCopy</c>.</summary>
    Merge,
}
