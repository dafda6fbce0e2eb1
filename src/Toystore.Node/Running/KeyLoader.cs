using System.Runtime.InteropServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Collections;
using Toystore.Node.Copies;
using Toystore.Node.Logs;
using Toystore.Tasks;

namespace Toystore.Node.Running;

/// <summary>Brings keys from the copies into the leader's memory. The loads of one turn share a message to each owner.</summary>
internal sealed class KeyLoader(
    ReplicatedLog log,
    HotKeys keys,
    KnownNames names,
    NameLoader nameLoader,
    CollectionCache collections,
    OwnerCalls owners,
    Stamp stamp,
    DotMint mint,
    CurrentCluster cluster
)
{
    /// <summary>The reply to an operation whose key does not fit into memory.</summary>
    public static readonly Reply NoMemory = Errors.Of(
        ErrorCause.Transient,
        "The node ran out of memory while loading the key; nothing was done. If this persists, give the nodes more memory."
    );

    private const int LoadBytesMax = 32 << 20; // an operation whose keys are too large is then refused before it asks for the rest

    private static readonly Reply InDoubt = Errors.Of(
        ErrorCause.ReadOnly,
        "The key's last write waits for disks that take no writes; nothing was done. See `toystore status`."
    );

    private readonly Dictionary<ulong, List<HotKey>> _wanted = []; // by lane: a hash of the slot's owners
    private readonly List<HotKey> _failed = [];

    /// <summary>True if an operation can use a key now. Otherwise begins to load it, unless it is under way or has just failed.</summary>
    public bool TryLoad(HotKey hot, UnixTime now)
    {
        if (!TryLoadRecord(hot) || !(hot.IsLoadedAt(now) || TryLoadElements(hot, now)))
        {
            return false;
        }

        // A fallback's head and its elements reach the log one by one. The last pop must not remove a head whose elements are to come.
        if (hot.Elements is { } elements && hot.HeadAt(now) is { HasRecords: true } head && head.ConfirmedDigest != elements.Digest)
        {
            elements.AwaitsUntil = mint.Reading;
        }

        return true;
    }

    /// <summary>Does the same for the key's own record, without the elements of its collection.</summary>
    public bool TryLoadRecord(HotKey hot)
    {
        if (hot.State != HotKeyState.Idle)
        {
            return false;
        }

        if (
            !hot.HasRecord
            && (names.IsAbsent(hot) ? Container.Empty : owners.PeekOwn(hot.Slot, hot.Key, keys.NeededIn(hot.Slot))) is { } known
        )
        {
            keys.TakeLoaded(hot, known);
        }

        if (!hot.HasRecord)
        {
            hot.State = HotKeyState.Loading;
            var lane = cluster.Now.LaneOf(hot.Slot);
            (CollectionsMarshal.GetValueRefOrAddDefault(_wanted, lane, out _) ??= []).Add(hot);
        }

        if (hot.HasRecord && keys.IsInDoubt(hot))
        {
            Fail(hot, InDoubt);
        }

        return hot.State == HotKeyState.Idle;
    }

    /// <summary>Prepares the loads of a turn.</summary>
    public void BeginTurn() => nameLoader.Work();

    /// <summary>Sends the loads of this turn, and lets the next operations try again the keys that have failed.</summary>
    public void EndTurn()
    {
        foreach (var hot in _failed)
        {
            hot.State = HotKeyState.Idle;
            hot.Failure = null;
        }

        _failed.Clear();
        foreach (var group in _wanted.Values)
        {
            _ = LoadRecordsAsync(group);
        }

        _wanted.Clear();
    }

    private async Unawaited LoadRecordsAsync(List<HotKey> group)
    {
        // A copy with versions from outside the log is dropped if the stamp changes during the read (see Stamp). Its key is loaded again.
        var asked = stamp.Value;
        var wanted = group.ConvertAll(hot => new WantedRecord(hot.Key, keys.NeededIn(hot.Slot)));
        var (copies, failure) = await ReadRecordsAsync(wanted);
        await log.Turn;
        foreach (var (hot, copy) in group.Zip(copies).Where(each => !keys.IsVoid(each.First)))
        {
            hot.State = HotKeyState.Idle;
            if (copy is null && failure is not null)
            {
                Fail(hot, failure);
            }
            else if (copy is not null && (asked == stamp.Value || !OutsideVersions.AreIn(copy)))
            {
                keys.TakeLoaded(hot, copy);
            }

            if (copy is { Siblings.IsEmpty: true })
            {
                nameLoader.NoteAbsent(hot.Slot);
            }
        }
    }

    private async Task<(Container?[] Copies, Reply? Failure)> ReadRecordsAsync(List<WantedRecord> wanted)
    {
        try
        {
            return await owners.ReadAsync(wanted, LoadBytesMax);
        }
        catch (OutOfMemoryException)
        {
            return (new Container?[wanted.Count], NoMemory);
        }
    }

    private bool TryLoadElements(HotKey hot, UnixTime now)
    {
        var head = hot.HeadAt(now)!;
        hot.Elements = keys.ElementsOf(hot);
        if (hot.IsLoadedAt(now))
        {
            collections.NoteUse(hot.Elements!);
            return true;
        }

        if (hot.Elements is not { IsLoaded: true } elements || !elements.Suits(head))
        {
            elements = new CachedCollection(hot.Key, head.RecordGenerations, new Collection(head.Type), since: 0);
            collections.Add(elements);
            hot.Elements = elements;
        }

        hot.State = HotKeyState.Loading;
        hot.IsAwaited = true;
        _ = LoadElementsAsync(hot, elements, keys.NeededForElementsOf(hot));
        return false;
    }

    // Nothing else touches the collection while its key is loading, so the pages are taken on whichever thread brings them.
    private async Unawaited LoadElementsAsync(HotKey hot, CachedCollection elements, long needed)
    {
        var asked = stamp.Value;
        var outside = new List<Effect>();
        var arrivals = elements.TakeArrivals();
        elements.HidePacked();
        var reading = ReadAsync();
        elements.Loading = reading;
        var failure = await reading;
        await log.Turn;
        collections.NoteLoaded(elements);
        if (keys.IsVoid(hot))
        {
            return;
        }

        hot.State = HotKeyState.Idle;
        if (failure is not null)
        {
            keys.SetElements(hot, null);
            Fail(hot, failure);
            return;
        }

        foreach (var effect in outside)
        {
            if (asked == stamp.Value)
            {
                keys.Log(hot, effect);
            }
            else
            {
                elements.NoteArrival(effect.Key);
            }
        }

        elements.IsLoaded = true;
        elements.CompleteAtHeadDigest = 0;
        keys.SetElements(hot, elements);

        async Task<Reply?> ReadAsync()
        {
            try
            {
                return elements.IsLoaded
                    ? await ReadArrivalsAsync(arrivals, needed, Take)
                    : await owners.ReadElementsAsync(new WantedRecord(hot.Key, needed), Take, () => collections.UntilRoomAsync(elements));
            }
            catch (OutOfMemoryException)
            {
                return collections.TryMakeRoom() ? Reply.SendAgain.Instance : NoMemory;
            }
        }

        void Take(Key record, Container copy)
        {
            elements.Take(record, copy);
            if (OutsideVersions.AreIn(copy))
            {
                outside.Add(new Effect(record, copy));
            }
        }
    }

    private async Task<Reply?> ReadArrivalsAsync(List<Key> records, long needed, Action<Key, Container> take)
    {
        var (copies, failure) = await owners.ReadAsync(records.ConvertAll(record => new WantedRecord(record, needed)));
        foreach (var (record, copy) in failure is null ? records.Zip(copies) : [])
        {
            take(record, copy!);
        }

        return failure;
    }

    private void Fail(HotKey hot, Reply failure)
    {
        hot.State = HotKeyState.Failed;
        hot.Failure = failure;
        _failed.Add(hot);
    }
}
