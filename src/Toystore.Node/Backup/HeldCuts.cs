using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Placement;
using Toystore.Node.Clients;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;

namespace Toystore.Node.Backup;

/// <summary>The snapshots that this node keeps for the cuts of backups (docs/protocols/backup.md). Safe to call from any thread.</summary>
internal sealed class HeldCuts(
    CurrentCluster current,
    IStore store,
    SlotKnowledge knowledge,
    HintStore hints,
    Positions positions,
    QuorumWriteGate gate,
    Func<Action, Task> runAside,
    TimeProvider time
) : IDisposable
{
    /// <summary>The time after its last use at which a cut is dropped, since its snapshots keep the disk from freeing space.</summary>
    public static readonly TimeSpan UnusedMax = TimeSpan.FromMinutes(2);

    private const int CutsMax = 4; // for backups that overlap, and for cuts whose id has never reached their backup

    private static readonly PeerReply Gone = new PeerReply.Failed("it has no snapshots of that cut");

    private readonly Lock _lock = new(); // guards the list
    private readonly List<HeldCut> _cuts = []; // the one that was used last comes last

    /// <summary>Returns a cut whose snapshots are both taken, and keeps it for longer; null if it is gone.</summary>
    public HeldCut? Use(long id) => Find(id) is { Copies: not null } cut ? cut : null;

    /// <summary>Takes a step. <paramref name="epoch"/>: the topology of the node that asks.</summary>
    public async ValueTask<PeerReply> AnswerAsync(Epoch epoch, PeerRequest.OfCut request)
    {
        try
        {
            return request.Step switch
            {
                CutStep.TakeHints => await TakeHintsAsync(epoch, request.Id),
                CutStep.CloseGate => CloseGate(request.Id),
                CutStep.TakeCopies => await TakeCopiesAsync(request),
                CutStep.OpenGate => gate.TryOpen(request.Id) ? PeerReply.Here.Instance : Gone,
                CutStep.Keep => Use(request.Id) is null ? Gone : PeerReply.Here.Instance,
                _ => End(request.Id),
            };
        }
        catch (Exception problem) when (problem is StoreException or ObjectDisposedException)
        {
            return new PeerReply.Failed(problem.Message);
        }
    }

    /// <summary>Drops all cuts.</summary>
    public void Dispose() => Drop(static _ => true);

    private async Task<PeerReply> TakeHintsAsync(Epoch epoch, long id)
    {
        var cluster = current.Now;
        if (cluster.Epoch != epoch || !knowledge.IsLoaded || !hints.IsLoaded)
        {
            return new PeerReply.Failed("it has another topology, or has not read its disk yet");
        }

        // A hint may be delivered and dropped before the snapshot, but then its owners have it before theirs.
        NodeId[] targets = [.. hints.Tallies().Select(static tally => tally.Target)];
        var cut = new HeldCut(id, cluster, targets, await TakeSnapshotAsync())
        {
            Expiry = time.CreateTimer(_ => Drop(each => each.Id == id), null, UnusedMax, Timeout.InfiniteTimeSpan),
        };
        lock (_lock)
        {
            _cuts.Add(cut);
            Drop(each => _cuts.Count > CutsMax && each == _cuts[0]);
        }

        return PeerReply.Here.Instance;
    }

    private PeerReply.Here CloseGate(long id)
    {
        gate.Close(id);
        return PeerReply.Here.Instance;
    }

    private PeerReply.Here End(long id)
    {
        gate.TryOpen(id);
        return Drop(cut => cut.Id == id);
    }

    // Floors, roots and positions are read before the snapshot, which therefore has all that they vouch for.
    private async Task<PeerReply> TakeCopiesAsync(PeerRequest.OfCut request)
    {
        if (Find(request.Id) is not { Copies: null } cut)
        {
            return Gone;
        }

        var from = new ByteReader(request.Positions);
        var needed = SlotNumbers.Read(ref from);
        var behind = from.IsWhole ? SlotNumbers.Of(slot => positions[slot]).Below(needed) : SlotSet.All();
        var losses = positions.Losses;
        var known = knowledge.Before(cut.Cluster, SlotSet.All().Slots());
        var snapshot = await TakeSnapshotAsync();
        lock (_lock)
        {
            if (!_cuts.Contains(cut) || cut.Copies is not null || current.Now.Epoch != cut.Cluster.Epoch || positions.Losses != losses)
            {
                snapshot.Dispose();
                return Gone;
            }

            cut.Known = knowledge
                .After(known)
                .ToDictionary(static each => each.Slot, each => each with { IsBehind = behind.Contains(each.Slot) });
            cut.Copies = snapshot;
        }

        return PeerReply.Here.Instance;
    }

    // The store first saves what it has only in memory.
    private async Task<IStoreSnapshot> TakeSnapshotAsync()
    {
        IStoreSnapshot? snapshot = null;
        await runAside(() => snapshot = store.TakeSnapshot());
        return snapshot!;
    }

    private HeldCut? Find(long id)
    {
        lock (_lock)
        {
            if (_cuts.Find(each => each.Id == id) is not { } cut)
            {
                return null;
            }

            _cuts.Remove(cut);
            _cuts.Add(cut);
            cut.Expiry.Change(UnusedMax, Timeout.InfiniteTimeSpan);
            return cut;
        }
    }

    private PeerReply.Here Drop(Predicate<HeldCut> isDropped)
    {
        lock (_lock)
        {
            foreach (var cut in _cuts.FindAll(isDropped))
            {
                _cuts.Remove(cut);
                cut.Dispose();
            }
        }

        return PeerReply.Here.Instance;
    }
}

/// <summary>A member's part of a cut.</summary>
/// <param name="id">The id of the cut.</param>
/// <param name="cluster">The topology at the cut. The snapshots stay whole when slots move later.</param>
/// <param name="targets">The members for which there are hints.</param>
/// <param name="hints">The snapshot of the hints.</param>
internal sealed class HeldCut(long id, ClusterSnapshot cluster, NodeId[] targets, IStoreSnapshot hints) : IDisposable
{
    private const int CollectionsMax = 4; // a backup reads one in each of three rows

    private readonly OrderedDictionary<Key, CutCollection> _collections = []; // guards itself

    public long Id => id;

    public ClusterSnapshot Cluster => cluster;

    public NodeId[] Targets => targets;

    public IStoreSnapshot Hints => hints;

    /// <summary>The snapshot of the copies; null until it is taken.</summary>
    public IStoreSnapshot? Copies { get; set; }

    /// <summary>The slots of which that snapshot has all data.</summary>
    public Dictionary<Slot, KnownSlot> Known { get; set; } = [];

    /// <summary>The timer that drops the cut.</summary>
    public required ITimer Expiry { get; init; }

    /// <summary>Returns a collection that this node is handing out, and begins to load it if it is new.</summary>
    public CutCollection Begin(Key key, Func<CutCollection, Task> load)
    {
        lock (_collections)
        {
            if (!_collections.TryGetValue(key, out var collection) || collection.Loading.IsFaulted)
            {
                // A backup that goes on through another node leaves its collections behind.
                if (_collections.Count >= CollectionsMax)
                {
                    _collections.RemoveAt(0);
                }

                collection = _collections[key] = new CutCollection(key);
                collection.Loading = load(collection);
            }

            return collection;
        }
    }

    /// <summary>Drops a collection whose last page has been read.</summary>
    public void End(Key key)
    {
        lock (_collections)
        {
            _collections.Remove(key);
        }
    }

    public void Dispose()
    {
        Expiry.Dispose();
        hints.Dispose();
        Copies?.Dispose();
    }
}
