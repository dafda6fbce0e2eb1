using System.Globalization;
using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Quorum;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Healing;

/// <summary>
/// Restores damaged records from the other owners, whatever found them: a scrub, an exchange, a sweep, or a read whose coordinator does not
/// restore them first. Tries again, at growing intervals, as long as too few of the other owners can be reached. A restore needs N - W + 1
/// other owners. With W = 1 there are not that many, and this node may have had the only copy: then an exchange brings what the others
/// have, and the record stays marked as incomplete. The record of a slot's only owner is lost until it is written anew.
/// </summary>
internal sealed class RecordRepairer(
    Func<ClusterSnapshot> cluster,
    IStore store,
    Replica replica,
    IPeers links,
    RecordHealing healing,
    TimeSpan timeout,
    TimeProvider time,
    ILogger logger
) : IBackgroundJob
{
    private const int KeysMax = 10_000; // the next scrub finds any others again
    private const int KeysOfAPage = 256;
    private static readonly TimeSpan SearchTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PauseLeast = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PauseMost = TimeSpan.FromMinutes(10);

    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _lock = new(); // guards all fields below
    private readonly HashSet<Key> _damaged = [];
    private readonly HashSet<Key> _lost = []; // the damaged records that had no other copy
    private Task _work = Task.CompletedTask;

    /// <summary>Raised when a record of this slot is whole again, or is given up.</summary>
    public event Action<Slot>? Mended;

    /// <summary>The number of records that are known to be damaged, and are not restored yet.</summary>
    public int Count
    {
        get
        {
            lock (_lock)
            {
                return _damaged.Count;
            }
        }
    }

    /// <summary>The loss of records that no owner can restore, and what to do about it, in a sentence; null if there are none.</summary>
    public string? Problem
    {
        get
        {
            lock (_lock)
            {
                return _lost.Count == 0
                    ? null
                    : string.Create(
                        CultureInfo.InvariantCulture,
                        $"{_lost.Count} damaged {(_lost.Count == 1 ? "record has" : "records have")} no other copy, including {_lost.First()}. Reads of such keys fail until they are overwritten or deleted. Check the disk."
                    );
            }
        }
    }

    /// <summary>Starts to collect damaged records.</summary>
    public void Start() => replica.FoundGarbled += Add;

    /// <summary>Stops, and ends what is under way.</summary>
    public async ValueTask DisposeAsync()
    {
        replica.FoundGarbled -= Add;
        _stopping.Cancel();
        Task work;
        lock (_lock)
        {
            work = _work;
        }

        await work;
        _stopping.Dispose();
    }

    /// <summary>
    /// Looks for damaged records in a slot of which a part cannot be read, so that this node does not know the keys in it. The other owners
    /// list the keys that they have, and this node reads each of these.
    /// </summary>
    public async Task SearchAsync(Slot slot)
    {
        await SearchAsync(slot, prefix: default);
        await SearchAsync(slot, ElementKeys.PrefixOfSlot(slot));
    }

    /// <summary>
    /// Looks for damaged records in slots of which a part cannot be read, among all names that this node has. The other owners no longer
    /// list a key that they have swept.
    /// </summary>
    public async Task SearchOwnAsync(SlotSet slots)
    {
        try
        {
            var from = Array.Empty<byte>();
            while (await store.NamesAsync(default, from, KeysOfAPage, _stopping.Token) is { Count: > 0 } names)
            {
                foreach (var name in names.Where(name => slots.Contains(Slot.Of(name))))
                {
                    await AddIfDamagedAsync(name);
                }

                from = [.. names[^1].Span, 0];
            }
        }
        catch (StoreException)
        {
            // the next scrub tries again
        }
    }

    /// <summary>
    /// Adds a damaged record that a scan has found. With W = 1 and other owners it is skipped: it cannot be restored, and the scan has
    /// already corrected the slot's tree.
    /// </summary>
    public void AddScanned(Key key)
    {
        var ring = cluster().Ring;
        var slot = Slot.Of(key);
        if (CanBeRestored(ring, slot) || ring.AllOwners(slot).Length == 1)
        {
            Add(key);
        }
    }

    /// <summary>Adds a record that does not have everything it should.</summary>
    public void Add(Key key)
    {
        lock (_lock)
        {
            var isAdded = _damaged.Count < KeysMax && _damaged.Add(key);
            if (isAdded && _damaged.Count == 1 && !_stopping.IsCancellationRequested)
            {
                _work = WorkAsync(_work);
            }
        }
    }

    // N - W + 1 other owners have to be asked, and there are N - 1. Regions have W = 2.
    private static bool CanBeRestored(Ring ring, Slot slot) => !ring.Topology.Regions.IsEmpty || ring.QuorumsOf(slot).Writes > 1;

    private async Task SearchAsync(Slot slot, ReadOnlyMemory<byte> prefix)
    {
        var snapshot = cluster();
        var others = snapshot.Ring.Owners(slot).ToArray().Where(owner => owner != snapshot.Self && snapshot.PositionOfSelf(slot) >= 0);
        foreach (var owner in others)
        {
            Key? after = null;
            while (
                await links.CallAsync(
                    owner,
                    snapshot.Epoch,
                    new PeerRequest.ScanKeys(prefix, slot, after, KeysOfAPage),
                    Deadline.After(SearchTimeout, time),
                    _stopping.Token
                )
                    is PeerReply.Keys page
            )
            {
                foreach (var held in page.Page.Where(held => Slot.Of(held.Key) == slot))
                {
                    await AddIfDamagedAsync(held.Key);
                }

                if (page.Covered is not { } covered || covered.Slot != slot)
                {
                    break;
                }

                after = covered.Key;
            }
        }
    }

    private async ValueTask AddIfDamagedAsync(Key key)
    {
        if (await replica.ReadRecordAsync(key, _stopping.Token) is { Unknowing: true, Trouble: not RecordTrouble.Unreadable })
        {
            Add(key);
        }
    }

    private async Task WorkAsync(Task before)
    {
        await before;
        await Task.Yield();
        try
        {
            // Waits first: the read that found the record may be about to have it restored.
            for (var pause = PauseLeast; ; pause = pause * 2 < PauseMost ? pause * 2 : PauseMost)
            {
                await Task.Delay(pause, time, _stopping.Token);
                if (await RepairAllAsync())
                {
                    return;
                }
            }
        }
        catch (OperationCanceledException)
        {
            // the node stops
        }
    }

    private async Task<bool> RepairAllAsync()
    {
        Key[] damaged;
        lock (_lock)
        {
            damaged = [.. _damaged];
        }

        foreach (var key in damaged)
        {
            _stopping.Token.ThrowIfCancellationRequested();
            if (await RepairAsync(cluster(), key))
            {
                lock (_lock)
                {
                    _damaged.Remove(key);
                    _lost.Remove(key);
                }

                Mended?.Invoke(Slot.Of(key));
            }
        }

        return Count == 0;
    }

    private void Lose(Key key)
    {
        bool isNews;
        lock (_lock)
        {
            isNews = _lost.Add(key);
        }

        if (isNews)
        {
            Log.OnlyCopyLost(logger, key);
        }
    }

    // True if the record is whole, or cannot be restored.
    private async ValueTask<bool> RepairAsync(ClusterSnapshot snapshot, Key key)
    {
        var slot = Slot.Of(key);
        if (!snapshot.Owns(slot) || await replica.ReadRecordAsync(key, _stopping.Token) is { Unknowing: false })
        {
            return true;
        }

        var isOnly = snapshot.Ring.AllOwners(slot).Length == 1;
        if (!isOnly && !CanBeRestored(snapshot.Ring, slot))
        {
            store.Trees.Suspect(slot);
            return true;
        }

        switch (await healing.HealOwnAsync(snapshot, key, Deadline.After(timeout, time)))
        {
            case HealingEnd.Whole:
                return true;
            case HealingEnd.NobodyHasAny when isOnly:
                Lose(key);
                return false; // until it is written anew, or deleted
            case HealingEnd.NobodyHasAny:
                // The slot has to be refilled, and cannot even be compared while it has a record that cannot be read. The record that takes
                // its place says that it is incomplete.
                var local = await replica.MergeAsync(key, Container.Empty, Durability.Fsync, completes: false);
                return await local.Stored == StoreWrite.Done;
            default:
                return false;
        }
    }
}
