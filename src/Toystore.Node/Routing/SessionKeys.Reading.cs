using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Jobs;
using Toystore.Tasks;

namespace Toystore.Node.Routing;

/// <content>Plain reads. They become jobs if a round holds their key, or if one of several keys changes while they are read.</content>
internal sealed partial class SessionKeys
{
    // The reads of a request that will be read again; null for any other.
    private ConcurrentQueue<Sighting>? Sightings { get; init; }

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
    /// <remarks>If a second read of each key finds the same version, all keys had these versions between the two passes.</remarks>
    public async ValueTask<Reply> ReadTogetherAsync(Words request, Func<IKeys, Words, ValueTask<Reply>> read)
    {
        if (request.Count == 2 || client.R is not null || findCommands(writes: false, out _)?.Order is not { } order)
        {
            return await read(this, request);
        }

        var firstPass = new SessionKeys(client, store, findCommands, valueBytesMax, time) { RunsSteps = RunsSteps, Sightings = [] };
        var reply = await read(firstPass, request);
        if (reply is Reply.Error or Reply.Long)
        {
            return reply;
        }

        // Keys need no second read if nothing has to agree with them, or if they were read without a majority.
        var seen = firstPass
            .Sightings.GroupBy(each => order == JobOrder.All ? default : Slot.Of(each.Key))
            .Select(static together => together.Where(static each => !each.IsFallback).ToList())
            .Where(static together => together.Count > 1)
            .SelectMany(static together => together)
            .ToList();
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
            Sightings.Enqueue(Sighting.Of(key, outcome));
        }

        if (outcome is ReadOutcome.NotFound || Exists(outcome))
        {
            client.CountLookup(Exists(outcome));
        }
    }

    private async Task<bool> AreUnchangedAsync(List<Sighting> seen)
    {
        return seen.TrueForAll(static each => each.Version is not null) && !(await EachAsync(seen.Count, IsSameAsync)).Contains(Reply.Zero);

        async ValueTask<Reply> IsSameAsync(int index)
        {
            var key = seen[index].Key;
            return Reply.Of(Sighting.Of(key, await store.GetAsync(key, RepeatedRead)) == seen[index]);
        }
    }

    // The result of one read, without its value. A key that expires keeps its version. One that could not be read has none.
    private readonly record struct Sighting(Key Key, ulong? Version, bool IsFound, bool IsFallback)
    {
        public static Sighting Of(Key key, ReadOutcome outcome) =>
            new(
                key,
                outcome is ReadOutcome.NotFound || Exists(outcome) ? outcome.Version : null,
                Exists(outcome),
                outcome.MayBeStale || outcome.StandIns > 0
            );
    }
}
