using System.Runtime.InteropServices;
using Toystore.Commands;
using Toystore.Core.Placement;
using Toystore.Node.Jobs;
using Toystore.Storage;

namespace Toystore.Node.Routing;

/// <summary>
/// Cuts the requests of a connection into <em>runs</em>. The requests of a run are under way together, and the next run begins when they
/// have all ended (docs/protocols/order.md). Not thread-safe.
/// </summary>
/// <remarks>
/// Jobs of one chain keep their order by themselves (<see cref="JobQueue"/>), and plain requests for different keys need none. All other
/// requests wait for each other: in any case under <c>order all</c>, if they share a slot under <c>order slot</c>, and if they share a
/// written key for a client with quorums of its own. So <c>SET a; GET b; INCR c; SET d; DEL e</c> is two runs under <c>order all</c>: two
/// plain requests, and then three jobs. Two keys may count as the same, but no key as two.
/// </remarks>
internal sealed class ConnectionRuns(ClientState client)
{
    /// <summary>The number of plain requests in a row that become jobs. The next one waits, since the plain path is much cheaper.</summary>
    public const int PlainAsJobsMax = 32;

    private const int KeysMax = 2048; // a run ends here

    private readonly Dictionary<int, KeyUse> _keys = []; // by the hashes of the keys
    private Dictionary<Slot, Tracks>? _slots; // null until the first job under `order slot`, so that plain pipelines do not pay for it
    private Tracks _tracks;
    private JobOrder _order;
    private bool _hasWrites;
    private bool _isPlainAsJob; // of the next request
    private int _plainAsJobs;
    private int _batchNumber = 1;
    private int _batchOfReads; // the number of the batch that has the run's first packed read

    // The ways in which the requests of a run travel. Requests on different tracks may overtake each other.
    [Flags]
    private enum Tracks : byte
    {
        None = 0,
        Plain = 1,
        SlotChain = 2,
        HubChain = 4,
        Unordered = 8,
        PackedReads = 16,
        Chains = SlotChain | HubChain,
    }

    /// <summary>The order that the cluster asks for; none at an endpoint without a node. A change ends the run.</summary>
    public JobOrder OrderOfCluster { get; set; }

    /// <summary>True if a request of the run may begin later, on another thread, and look at the session then.</summary>
    public bool HasPostponed { get; private set; }

    /// <summary>True if a request that makes others look at the keys, such as <c>PUBLISH</c>, has to wait for the run.</summary>
    public bool HoldsBackMessages => _hasWrites || (_order == JobOrder.All && _tracks != Tracks.None);

    // A client that has set its own R or W is outside the cluster's order.
    private JobOrder NextOrder => client is { R: null, W: null } ? OrderOfCluster : JobOrder.None;

    /// <summary>True if a request cannot join the run.</summary>
    public bool MustWait(in RunRequest request)
    {
        if (_tracks == Tracks.None || AreAllUnorderedReads(request))
        {
            return false;
        }

        var track = TrackOf(request);
        return _order != NextOrder || _keys.Count >= KeysMax || MeetsOtherTrack(request, track) || SharesKey(request, track);
    }

    /// <summary>True if a plain request should be sent as a job, because that spares it the wait for earlier jobs.</summary>
    public bool ShouldFollowJobs(in RunRequest request) =>
        (_tracks & Tracks.Chains) != 0
        && (_order == JobOrder.None ? request.Kind != RunKind.Batched : client.Jobs > 0 && _plainAsJobs < PlainAsJobsMax)
        && MustWait(request)
        && !MustWait(request with { Kind = RunKind.Job });

    /// <summary>Notes that the next request is a job only because it <see cref="ShouldFollowJobs"/>.</summary>
    public void NotePlainAsJob() => _isPlainAsJob = true;

    /// <summary>True if the run and a request have a key in common, which one of them writes.</summary>
    public bool SharesWrittenKey(in RunRequest request) => SharesKey(request, Tracks.Unordered);

    /// <summary>Adds a request to the run. <paramref name="isPostponed"/>: true if it begins when all earlier ones have ended.</summary>
    public void Add(in RunRequest request, bool isPostponed = false)
    {
        if (_tracks == Tracks.None)
        {
            _order = NextOrder;
            client.OrdersAllSlots = _order == JobOrder.All;
        }

        var track = TrackOf(request);
        if (isPostponed && track != Tracks.Plain)
        {
            track = Tracks.Unordered;
        }

        if (_order == JobOrder.Slot && _tracks == Tracks.None && track != Tracks.Plain)
        {
            _slots ??= [];
        }

        if ((_tracks & Tracks.PackedReads) == 0)
        {
            _batchOfReads = _batchNumber;
        }

        _tracks |= track;
        _hasWrites |= request.Writes;
        _plainAsJobs = _isPlainAsJob ? _plainAsJobs + 1 : 0;
        _isPlainAsJob = false;
        HasPostponed |= isPostponed;
        foreach (var index in request.Keys)
        {
            if (_keys.Count < KeysMax)
            {
                AddKey(request.Words.Word(index), request, track);
            }
        }
    }

    /// <summary>Notes a request without keys, for <see cref="HasPostponed"/> and <see cref="HoldsBackMessages"/>.</summary>
    public void AddKeyless(bool writes, bool isPostponed)
    {
        _hasWrites |= writes;
        HasPostponed |= isPostponed;
    }

    /// <summary>Notes that the next <see cref="RunKind.Batched"/> requests are in another batch.</summary>
    public void EndBatch() => _batchNumber = (_batchNumber % int.MaxValue) + 1;

    /// <summary>Ends the run, when no request is under way any more.</summary>
    public void EndRun()
    {
        _keys.Clear();
        _slots?.Clear();
        _tracks = Tracks.None;
        _hasWrites = false;
        HasPostponed = false;
    }

    private static bool SpansSlots(in RunRequest request)
    {
        Slot? first = null;
        foreach (var index in request.Keys)
        {
            // A script may name a word that cannot be a key, such as an empty one. Its job is routed by the others.
            if (request.Kind == RunKind.Script && !request.Words.TryKeyInPlace(index, out _))
            {
                continue;
            }

            var slot = Slot.Of(request.Words.Word(index));
            first ??= slot;
            if (slot != first)
            {
                return true;
            }
        }

        return false;
    }

    private bool AreAllUnorderedReads(in RunRequest request) =>
        _order == JobOrder.None && NextOrder == _order && !_hasWrites && !request.Writes;

    // Under `order slot`, a script across slots goes straight to the hub. Any other such job may take several steps.
    private Tracks TrackOf(in RunRequest request) =>
        request.Kind switch
        {
            RunKind.Batched => Tracks.Plain,
            RunKind.PackedRead => Tracks.PackedReads,
            RunKind.Direct => request.Writes && SpansSlots(request) ? Tracks.Unordered : Tracks.Plain,
            _ when _order == JobOrder.All => Tracks.HubChain,
            RunKind.InWideTransaction => Tracks.Unordered,
            _ when !SpansSlots(request) => Tracks.SlotChain,
            RunKind.Script => Tracks.HubChain,
            _ => Tracks.Unordered,
        };

    private bool MeetsOtherTrack(in RunRequest request, Tracks track)
    {
        var others = ~track | Tracks.Unordered;
        if (_batchOfReads != _batchNumber)
        {
            others |= Tracks.PackedReads; // those of an earlier batch may have to run again
        }

        if (_order == JobOrder.None || (_tracks & others) == 0)
        {
            return false;
        }

        if (_order == JobOrder.All || _slots is null)
        {
            return true;
        }

        foreach (var index in request.Keys)
        {
            if ((_slots.GetValueOrDefault(Slot.Of(request.Words.Word(index))) & others) != 0)
            {
                return true;
            }
        }

        return false;
    }

    private bool SharesKey(in RunRequest request, Tracks track)
    {
        var ordered = request.NeedsOwnRound ? Tracks.None : track & Tracks.Chains;
        var ordersReads = track == Tracks.Plain && _order != JobOrder.None;
        foreach (var index in request.Keys)
        {
            if (!_keys.TryGetValue(SecretHash.Of(request.Words.Word(index)), out var use))
            {
                continue;
            }

            // A second read of a key must not show an older value than the first. A batch sees to that for its own reads.
            var followsRead = ordersReads && !(request.Kind == RunKind.Batched && use.Batch == _batchNumber);
            var earlier = request.Writes || followsRead ? use.Written | use.Read : use.Written;
            if ((earlier & ~ordered) != 0)
            {
                return true;
            }
        }

        return false;
    }

    private void AddKey(ReadOnlySpan<byte> key, in RunRequest request, Tracks track)
    {
        ref var use = ref CollectionsMarshal.GetValueRefOrAddDefault(_keys, SecretHash.Of(key), out _);
        ref var tracks = ref request.Writes ? ref use.Written : ref use.Read;
        tracks |= request.NeedsOwnRound ? Tracks.Unordered : track;
        use.Batch = request.Kind == RunKind.Batched ? _batchNumber : 0;
        if (_order == JobOrder.Slot && _slots is not null)
        {
            CollectionsMarshal.GetValueRefOrAddDefault(_slots, Slot.Of(key), out _) |= track;
        }
    }

    private struct KeyUse
    {
        public Tracks Read;
        public Tracks Written;
        public int Batch; // of its last request; 0 if that was in none
    }
}
