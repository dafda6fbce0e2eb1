using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Running;

namespace Toystore.Node.Clients;

/// <summary>
/// Splits a command that treats each key by itself, such as <c>DEL</c>, <c>MSET</c> or <c>MGET</c>, and joins the replies of its parts.
/// </summary>
internal static class KeyParts
{
    private const int WritesAtOnce = 512;

    /// <summary>True if an operation can run in parts.</summary>
    public static bool CanSplit(Operation operation) =>
        operation is { IsTransaction: false, Keys.Length: > 1 } && Operation.CommandOf(operation.Commands[0]).TreatsKeysApart;

    /// <summary>True if an operation is too long to be tried whole.</summary>
    public static bool MustSplit(Operation operation) =>
        (operation.Keys.Length > Keyspace.KeysMax || operation.Bytes > OperationCodec.BytesMax) && CanSplit(operation);

    /// <summary>True if an operation was refused for its size, and can run in parts.</summary>
    public static bool MayFitInHalves(Operation operation, Reply reply) =>
        reply is Reply.Error { Cause: ErrorCause.TooLarge } or Reply.Error { Code: RefusalCode.OperationTooLarge } && CanSplit(operation);

    /// <summary>
    /// Runs an operation that <see cref="CanSplit"/>. <paramref name="groupOf"/> gives each key its part; null to halve the operation.
    /// </summary>
    public static async ValueTask<Reply> RunAsync(Operation operation, ICommandRunner runner, Func<Key, ulong>? groupOf = null)
    {
        var request = operation.Commands[0];
        var command = Operation.CommandOf(operation.Commands[0]);
        var (count, surplus) = Math.DivRem(request.Count - 1, command.KeyStep);
        var hasValues = command.KeyStep > 1;
        if (surplus > 0 || (hasValues && operation.Keys.Length < count))
        {
            return surplus > 0 ? Errors.Arity(command.Name) : Errors.BadKey;
        }

        // Each part lists the positions of its keys in the request.
        var positions = Enumerable.Range(0, count);
        List<int[]> parts = groupOf is null
            ? [.. positions.Chunk((count + 1) / 2)]
            : [.. positions.GroupBy(position => groupOf(KeyAt(position))).Select(static part => part.ToArray())];
        if (!operation.IsWrite)
        {
            var read = await new OrderedReads(parts.Count, index => RunPartAsync(parts[index])).WholeAsync([]);
            return read is Reply.Array(var all) ? Join(parts, all) : read;
        }

        // Both halves may set the same key, so they run in their order.
        var replies = new List<Reply>();
        foreach (var wave in parts.Chunk(groupOf is null ? 1 : WritesAtOnce))
        {
            replies.AddRange(await Task.WhenAll(wave.Select(part => RunPartAsync(part).AsTask())));
        }

        // A part that has found nothing to delete does not make the others' refusal a partial write.
        return Errors.OfSeveral(replies.FindAll(static reply => reply != Reply.Zero)) ?? Join(parts, replies);

        // A word that is no valid key names nothing, in whichever part.
        Key KeyAt(int position) => request.TryKeyInPlace(1 + (position * command.KeyStep), out var key) ? key : operation.Keys[0];

        ValueTask<Reply> RunPartAsync(int[] part)
        {
            var words = part.SelectMany(position => Enumerable.Range(1 + (position * command.KeyStep), command.KeyStep));
            return runner.RunAsync(new WordList([request[0], .. words.Select(word => request[word])]) { Database = request.Database });
        }
    }

    private static Reply Join(List<int[]> parts, IReadOnlyList<Reply> replies)
    {
        switch (replies[0])
        {
            case Reply.Integer:
                return Reply.Of(replies.Sum(static reply => ((Reply.Integer)reply).Value));
            case Reply.Array:
                var values = replies.SelectMany(static reply => ((Reply.Array)reply).Items).ToArray();
                Array.Sort(parts.SelectMany(static part => part).ToArray(), values);
                return new Reply.Array(values);
            default:
                return replies[0];
        }
    }
}
