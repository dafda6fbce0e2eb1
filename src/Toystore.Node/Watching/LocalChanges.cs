using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Storage;

namespace Toystore.Node.Watching;

/// <summary>Reads this node's copies for watches: one key as an observation, or the keys that have changed since a cursor.</summary>
internal sealed class LocalChanges(CurrentCluster current, IStore store, Replica replica, TimeProvider time, SlotFloors floors)
{
    private readonly PurgedKeys _purged = new();
    private volatile ReadableSlots? _readable;
    private volatile bool _isFollowing;

    /// <summary>The time by this node's clock.</summary>
    public UnixTime Now => UnixTime.From(time.GetUtcNow());

    /// <summary>The records of this node.</summary>
    public RecordPages Records { get; } = new(store);

    /// <summary>Begins to remember purged keys. Completes once the floors are loaded; until then this node knows no slot.</summary>
    public async Task FollowPurgesAsync()
    {
        replica.Purging += (key, floor) =>
        {
            if (!ElementKeys.Has(key.Span))
            {
                _purged.Add(key, floor);
            }
        };

        // An owner that is refilled, or gets a slot, adopts a floor and never sees what was purged below it.
        floors.Rose += risen =>
        {
            var unknown = risen.Copy();
            unknown.ExceptWith(Known());
            _purged.RaiseHorizons(floors.All.Within(unknown));
        };
        await floors.Loaded;
        _purged.RaiseHorizons(floors.All);
        _isFollowing = true;
    }

    /// <summary>True if this node answers the reads of a slot, and has not lost it.</summary>
    public bool Knows(Slot slot) =>
        current.Now.Whole.PositionToRead(slot) >= 0 && _isFollowing && !floors.IsLost(slot) && (replica.Known?.Knows(slot) ?? true);

    /// <summary>Returns all slots that this node <see cref="Knows"/>.</summary>
    public SlotSet Known()
    {
        var cluster = current.Now.Whole;
        if (_readable is not { } readable || !ReferenceEquals(readable.Ring, cluster.Ring))
        {
            var slots = new SlotSet(SlotSet.OwnedBy(cluster.Ring, cluster.Self).ToArray().Where(slot => cluster.PositionToRead(slot) >= 0));
            _readable = readable = new ReadableSlots(cluster.Ring, slots);
        }

        var hasLostNothing = _isFollowing && floors.Lost.Count == 0 && (replica.Known?.KnowsFrom(default) ?? true);
        return hasLostNothing ? readable.Slots.Copy() : new SlotSet(readable.Slots.ToArray().Where(Knows));
    }

    /// <summary>Returns the event for the state of a key at a moment.</summary>
    public WatchEvent.OfKey EventOf(Key key, Container container, UnixTime moment) =>
        WatchRules.EventOf(key, container, current.Now.Topology.PolicyFor(key), moment);

    /// <summary>True if a copy has expired, but the log may have a write that has extended it.</summary>
    public bool MayBeExtended(Key key, Container copy) =>
        copy.LastWrite?.ExpiresAt <= Now
        && current.Now.IsLogged(key)
        && !replica.Outside!.IsWrittenHere(Slot.Of(key), copy)
        && EventOf(key, copy, Now) is WatchEvent.Expired;

    /// <summary>Returns the moment at which a key expires, if that is after <paramref name="moment"/>; otherwise null.</summary>
    public UnixTime? EndOf(Key key, Container container, UnixTime moment) =>
        container.LastWrite is not { ExpiresAt: null, Kind: ValueKind.Bytes }
        && EventOf(key, container, moment) is WatchEvent.Written { ExpiresAt: { } end }
            ? UnixTime.From(end)
            : null;

    /// <summary>Returns the expiry of a key, past or future; null if it has none, or was deleted.</summary>
    public KeyExpiry? ExpiryOf(Key key, Container container)
    {
        if (container.LastWrite is not { ExpiresAt: { } end } last)
        {
            return null;
        }

        // Siblings may outlive the last write.
        return EventOf(key, container, end) switch
        {
            WatchEvent.Expired => new KeyExpiry(end, ExpiringFields.EndsWithLastField(last)),
            WatchEvent.Written { ExpiresAt: { } later } => new KeyExpiry(UnixTime.From(later), IsOfLastField: false),
            _ => null,
        };
    }

    /// <summary>Reads a key.</summary>
    public async ValueTask<Observation> ReadAsync(Key key) =>
        ObservationOf(key, await replica.ReadWithoutValuesAsync(key, CancellationToken.None));

    /// <summary>Answers a scan for the feed of a stream (docs/protocols/watch.md, rules 5 and 6).</summary>
    public async ValueTask<WatchReply> AnswerAsync(WatchRequest.Scan scan, OwnerStream stream)
    {
        var slots = scan.Slots.ToArray();
        var now = Now;
        if (slots.Length == 0 || !slots.All(Knows) || await ReadPageAsync(scan, stream) is not var (observations, next))
        {
            return new WatchReply.Broken();
        }

        // A sweep may have run during the scan, so the purged keys come with its last page.
        observations = observations.FindAll(IsWanted);
        var purged = scan.Since is not null && next is null ? _purged.Since(scan.Slots, scan.Since, HasPrefix) : [];
        observations.AddRange(purged.Select(static key => new Observation(key, Container.Empty, ObservationKind.Changed)));
        return !slots.All(Knows) ? new WatchReply.Broken()
            : scan.Since is not null && !_purged.IsComplete(scan.Slots, scan.Since, floors.All) ? new WatchReply.Purged()
            : new WatchReply.Page(observations, next);

        bool HasPrefix(Key key) => WatchRules.Covers(scan.Prefix.Span, key.Span);

        bool IsWanted(Observation observation) =>
            observation.Kind == ObservationKind.Unreadable
            || (scan.ListsAll && EventOf(observation.Key, observation.Container, now) is WatchEvent.Written)
            || (scan.Since?[Slot.Of(observation.Key)] is { } since && HasChanged(observation, since, now));
    }

    // Returns null if the disk fails.
    private async ValueTask<(List<Observation> Observations, Key? Next)?> ReadPageAsync(WatchRequest.Scan scan, OwnerStream stream)
    {
        var observations = new List<Observation>();
        var damaged = new List<StoreRecord>();
        try
        {
            var next =
                !scan.Prefix.IsEmpty && await stream.ScansByNameAsync(Records)
                    ? await Records.ShowByNameAsync(scan.Prefix, scan.After, See)
                    : await Records.ShowBySlotAsync(scan.Slots, scan.After, See);
            observations.AddRange(damaged.Select(record => ObservationOf(record.Key.Key, replica.Decode(record)))); // requests their repair
            return (observations, next);
        }
        catch (Exception problem) when (problem is StoreException or ObjectDisposedException)
        {
            return null;
        }

        void See(in StorePlace place, ReadOnlySpan<byte> name, ReadOnlySpan<byte> bytes)
        {
            if (!scan.Slots.Contains(place.Slot) || !WatchRules.Covers(scan.Prefix.Span, name))
            {
                return;
            }

            var record = new StoreKey(place.Area, place.Slot, Key.From(name.ToArray()));
            if (RecordFormat.TryDecodeWithoutValues(record, bytes, out var container, out var flags))
            {
                observations.Add(
                    new Observation(
                        record.Key,
                        container,
                        flags.HasFlag(RecordFlags.Incomplete) ? ObservationKind.Unreadable : ObservationKind.Changed
                    )
                );
            }
            else
            {
                damaged.Add(new StoreRecord(record, bytes.ToArray()));
            }
        }
    }

    private static Observation ObservationOf(Key key, HeldContainer held) =>
        new(
            key,
            held.Container.ForWatches(),
            held is { Unknowing: false, Trouble: RecordTrouble.None } ? ObservationKind.Changed : ObservationKind.Unreadable
        );

    // A delete by a node whose clock is behind may have a lower dot than the write that it deletes, so the context counts too.
    private bool HasChanged(Observation observation, HybridTime since, UnixTime now) =>
        observation.Container.Context.Highest.Time > since
        || observation.Container.LastWrite?.Dot.Time > since
        || EndOf(observation.Key, observation.Container, since.Physical) <= now;

    private sealed record ReadableSlots(Ring Ring, SlotSet Slots);
}
