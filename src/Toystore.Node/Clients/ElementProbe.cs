using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Running;
using ReadCommands = Toystore.Commands.Streams.ReadCommands;
using StreamOptions = Toystore.Commands.Streams.ReadOptions;

namespace Toystore.Node.Clients;

/// <summary>
/// Finds out with reads whether a blocking command has anything to take. A pop cannot be called back, and may be held up by an election or
/// a hanging leader. If it were sent for an empty list, it could take an item that is pushed after its client has left.
/// </summary>
/// <param name="operation">The operation, of one blocking command that writes.</param>
/// <param name="run">Runs another operation.</param>
/// <param name="current">The cluster as this node sees it.</param>
internal sealed class ElementProbe(Operation operation, Func<Operation, ValueTask<Reply>> run, CurrentCluster current)
{
    private readonly (List<Key> Keys, string? Group, long? ClaimsAfterMs) _awaited = operation.FindAwaited();

    /// <summary>Raised for a stream that has nothing now, with the time after which it gives a reply without being written.</summary>
    public event Action<Key, TimeSpan>? WillBeReady;

    private Words Request => operation.Commands[0];

    /// <summary>True if the command would find nothing. False after any error, which is left to the command itself.</summary>
    public async Task<bool> FindsNothingAsync()
    {
        if (current.Now.Topology.Regions.LocalPrefixAmong(operation.Keys) is not null)
        {
            return false; // the reads would succeed, but the command is refused
        }

        if (_awaited.Keys.Count == 0)
        {
            return false;
        }

        return _awaited.Group is null
            ? await RunAsync(Words.Of(["exists", .. _awaited.Keys.Cast<object>()])) is Reply.Integer(0)
            : !(await Task.WhenAll(_awaited.Keys.Select(IsDeliveredAsync))).Contains(false);
    }

    /// <summary>
    /// Notes that the consumer of an <c>XREADGROUP</c> was seen, or creates it, as the command does even if it finds nothing. An
    /// <c>XCLAIM</c> of the ID 0-0, which no entry has, does exactly that.
    /// </summary>
    public async Task NoteConsumerAsync()
    {
        if (_awaited.Group is null)
        {
            return;
        }

        var options = StreamOptions.Of(Request);
        foreach (var key in options.Keys)
        {
            await RunAsync(Request.Derive("xclaim", Request[key], Request[options.Group], Request[options.Group + 1], 0, "0-0"));
        }
    }

    /// <summary>True if none of the keys was written after a moment, by the clocks of their writers.</summary>
    public async Task<bool> AreUnchangedSinceAsync(DateTimeOffset moment)
    {
        foreach (var key in _awaited.Keys)
        {
            if (
                await RunAsync(Words.Of(NodeCommands.Read, key, 0)) is not Reply.Bulk(var bytes)
                || !ContainerCodec.TryRead(bytes, out var record, out _)
                || record.LastWrite?.Dot.Time.Physical.Milliseconds > moment.ToUnixTimeMilliseconds()
            )
            {
                return false;
            }
        }

        return true;
    }

    private static Reply? FieldOf(Reply.Map map, ReadOnlySpan<byte> name)
    {
        map.Deconstruct(out var items);
        for (var index = 0; index + 1 < items.Count; index += 2)
        {
            if (Is(items[index], name))
            {
                return items[index + 1];
            }
        }

        return null;
    }

    private static bool Is(Reply? reply, ReadOnlySpan<byte> text) => reply is Reply.Bulk(var bytes) && bytes.Span.SequenceEqual(text);

    private async Task<bool> IsDeliveredAsync(Key stream)
    {
        var options = StreamOptions.Of(Request);
        var replies = await Task.WhenAll(
            RunAsync(Words.Of("xinfo", "groups", stream)).AsTask(),
            RunAsync(ReadCommands.ToAskReadiness(Request, options, stream)).AsTask()
        );
        var group = (replies[0] as Reply.Array)
            ?.Items.OfType<Reply.Map>()
            .FirstOrDefault(each => Is(FieldOf(each, "name"u8), Request.Word(options.Group)));
        var readyIn = ReadCommands.ReadyIn(replies[1]);
        var isDelivered =
            group is not null
            && replies[1] is Reply.Array([Reply.Bulk(var lastId), _])
            && HasReached(group, lastId)
            && readyIn != TimeSpan.Zero;
        if (isDelivered && readyIn is { } delay)
        {
            WillBeReady?.Invoke(stream, delay);
        }

        return isDelivered;

        static bool HasReached(Reply.Map group, ReadOnlyMemory<byte> id) => Is(FieldOf(group, "last-delivered-id"u8), id.Span);
    }

    private ValueTask<Reply> RunAsync(Words request) => run(new Operation([request.Kept()]) { IsStrict = true });
}
