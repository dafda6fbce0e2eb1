using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Tasks;

namespace Toystore.Node.Routing;

/// <content>Plain reads. They become jobs if a round holds their key, or if one of several keys changes while they are read.</content>
internal sealed partial class SessionKeys
{
    // The reads of a request that will be read again; null for any other.
    private ConcurrentQueue<(Key Key, Sighting First)>? Sightings { get; init; }

    /// <inheritdoc/>
    /// <remarks>The value of a held key lacks its expiry, which <see cref="LookAsync"/> tells.</remarks>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<(Value? Value, Reply? Problem)> GetAsync(Key key, bool hasRoom = false)
    {
        var outcome = await store.GetAsync(key, OptionsToRead(hasRoom));
        NoteRead(key, outcome);
        if (outcome is not ReadOutcome.Unavailable { IsHeld: true })
        {
            return ValueOf(outcome);
        }

        var reply = await RunPartAsync(Words.Of("get", key));
        return reply is Reply.Bulk(var bytes) ? (new Value(bytes), null) : (null, reply as Reply.Error);
    }

    /// <inheritdoc/>
    public async ValueTask<(KeyLook Look, Reply? Problem)> LookAsync(Key key)
    {
        var outcome = await store.GetAsync(key, OptionsToRead(hasRoom: false));
        NoteRead(key, outcome);
        if (outcome is not (ReadOutcome.Unavailable { IsHeld: true } or ReadOutcome.Invalid { IsCollection: true }))
        {
            var (value, problem) = ValueOf(outcome);
            return (KeyLook.Of(value), problem);
        }

        var reply = await RunPartAsync(Words.Of(NodeCommands.Look, key));
        return NodeCommands.LookOf(reply) is { } look ? (look, null) : (default, reply);
    }

    /// <inheritdoc/>
    /// <remarks><see cref="SecondRead"/> has the rule.</remarks>
    public async ValueTask<Reply> ReadTogetherAsync(Words request, Func<IKeys, Words, ValueTask<Reply>> read)
    {
        if (!SecondRead.AppliesTo(request) || client.R is not null || findCommands(writes: false, out _)?.Order is not { } order)
        {
            return await read(this, request);
        }

        var firstPass = new SessionKeys(client, store, findCommands, valueBytesMax, time) { RunsSteps = RunsSteps, Sightings = [] };
        var reply = await read(firstPass, request);
        if (reply is Reply.Error or Reply.Long)
        {
            return reply;
        }

        var seen = SecondRead.NeededBy(firstPass.Sightings, order);
        return await AreUnchangedAsync(seen) ? reply : await RunPartAsync(request);
    }

    private static (Value? Value, Reply? Problem) ValueOf(ReadOutcome outcome) =>
        outcome switch
        {
            ReadOutcome.Found found => (found.Values[^1], null),
            ReadOutcome.NotFound => (null, null),
            _ => (null, Errors.Of(outcome)),
        };

    private static bool Exists(ReadOutcome outcome) => outcome is ReadOutcome.Found or ReadOutcome.Invalid { IsCollection: true };

    private ReadOptions OptionsToRead(bool hasRoom) =>
        client.R is null && !hasRoom ? OrderedRead : OrderedRead with { R = client.R, HasRoom = hasRoom };

    private void NoteRead(Key key, ReadOutcome outcome)
    {
        if (Sightings is not null && !IsLocal(key))
        {
            Sightings.Enqueue((key, Sighting.Of(outcome)));
        }

        if (outcome is ReadOutcome.NotFound || Exists(outcome))
        {
            client.CountLookup(Exists(outcome));
        }
    }

    private async Task<bool> AreUnchangedAsync(List<(Key Key, Sighting First)> seen)
    {
        var hasFailed = seen.Exists(static read => read.First.Kind == SightingKind.Failed);
        return !hasFailed && !(await EachAsync(seen.Count, IsSameAsync)).Contains(Reply.Zero);

        async ValueTask<Reply> IsSameAsync(int index)
        {
            var (key, first) = seen[index];
            return Reply.Of(SecondRead.Confirms(first, Sighting.Of(await store.GetAsync(key, RepeatedRead))));
        }
    }
}
