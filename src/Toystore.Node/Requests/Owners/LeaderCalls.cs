using System.Collections.Concurrent;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Requests;

/// <summary>
/// Calls to slot leaders, and the known routes to them. A leader that keeps calls waiting is watched (<see cref="LeaderWatch"/>). Safe to
/// call from any thread.
/// </summary>
internal sealed class LeaderCalls(CurrentCluster cluster, IPeers peers, TimeProvider time)
{
    private static readonly TimeSpan RelayedPingTimeout = TimeSpan.FromSeconds(1.5); // a relay answers for a silent node before that

    private readonly ConcurrentDictionary<NodeId, LeaderWatch> _watches = new();
    private NodeId[]? _hubs; // by slot; the hub that was last reported to lead it in place of its usual leader

    /// <summary>The routes that bypass this node's broken links; null unless it needs them for some slot's quorum.</summary>
    public Detours? Detours
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>The function that gives a search the state of each member. One that a relay reaches is up.</summary>
    public Func<NodeId, CandidateState> States => field ??= node => RelayTo(node) is null ? StateOf(node) : CandidateState.Up;

    /// <summary>The function that returns true if all owners of a slot are likely to answer.</summary>
    public Func<Slot, bool> AreOwnersUp => field ??= CanReachOwners;

    /// <summary>Returns the member through which a node has to be asked; null if none is needed or known.</summary>
    public NodeId? RelayTo(NodeId node) =>
        Detours is { } detours && detours.Relays.TryGetValue(node, out var relay) && !CanReach(node) && CanReach(relay) ? relay : null;

    /// <inheritdoc cref="ClusterSnapshot.IsNear"/>
    public bool IsNear(NodeId node) => cluster.Now.IsNear(node);

    /// <summary>Returns the other members.</summary>
    public List<NodeId> Others() =>
        [.. cluster.Now.Topology.Members.ToArray().Select(static member => member.Id).Where(id => id != cluster.Now.Self)];

    /// <summary>
    /// Returns the hub that was last reported to have borrowed a slot, which means that it leads the slot for the time being;
    /// <c>default</c> if there is none.
    /// </summary>
    public NodeId HubOf(Slot slot) => _hubs?[slot.Index] ?? default;

    /// <summary>Notes the hub that has borrowed a slot; <c>default</c> if none has.</summary>
    public void NoteHub(Slot slot, NodeId hub)
    {
        if (hub != HubOf(slot))
        {
            (_hubs ??= new NodeId[Slot.Count])[slot.Index] = hub;
        }
    }

    /// <summary>
    /// Returns what is known of a member. One that refuses connections counts as up: it may be back, and otherwise its refusal comes at
    /// once, and says why.
    /// </summary>
    public CandidateState StateOf(NodeId node) =>
        node != cluster.Now.Self && (IsSilent(node) || peers.Health(node).IsSuspect()) ? CandidateState.Silent : CandidateState.Up;

    /// <summary>True if a node was found silent as a leader. It is then pinged, until it answers again.</summary>
    public bool IsSilent(NodeId node)
    {
        if (!_watches.TryGetValue(node, out var watch) || !watch.IsSilent)
        {
            return false;
        }

        watch.Ping();
        return true;
    }

    /// <summary>True if a member is likely to answer.</summary>
    public bool CanReach(NodeId node) =>
        cluster.Now.Ring.Member(node) is not null
        && (node == cluster.Now.Self || (!IsSilent(node) && peers.Health(node).Is(Up.Unsuspected)));

    /// <summary>True if a ping to a node has gone unanswered for a moment. The node may only be slow.</summary>
    public bool IsQuiet(NodeId node) => WatchOf(node).IsPingLate;

    /// <summary>Notes that a node has not answered a request that should be instant.</summary>
    public void NoteSilent(NodeId node) => WatchOf(node).NoteSilent();

    /// <summary>Notes that a request has arrived from a node, which proves that it is alive.</summary>
    public void NoteRequestFrom(NodeId node)
    {
        if (_watches.TryGetValue(node, out var watch))
        {
            watch.NoteRequest();
        }
    }

    /// <summary>Pings a node in the background.</summary>
    public void Ping(NodeId node) => WatchOf(node).Ping();

    /// <summary>Returns true if a node answers through a relay.</summary>
    public async Task<bool> PingThroughAsync(NodeId relay, NodeId node)
    {
        // Only requests for leaders are relayed, so the ping is a request to yield an empty list of slots.
        var ping = new PeerRequest.Votes(VoteKind.Yield, cluster.Now.Self, []);
        var way = new LeaderChoice { Node = node, Via = relay };
        return await CallAsync(way, cluster.Now.Epoch, ping, Deadline.After(RelayedPingTimeout, time), givesUp: false) is PeerReply.Votes;
    }

    /// <summary>
    /// Sends a request to the chosen node. <paramref name="givesUp"/>: true to end the call if that node stops answering.
    /// <paramref name="canBeRepeated"/>: false if that would leave the outcome of a write unknown.
    /// </summary>
    public ValueTask<PeerReply> CallAsync(
        in LeaderChoice choice,
        Epoch epoch,
        PeerRequest request,
        Deadline deadline,
        bool givesUp,
        bool canBeRepeated = true
    )
    {
        var leader = choice.Node!.Value;
        var first = choice.Via == default ? choice.Node.Value : choice.Via;
        if (choice.Role != LeaderRole.Owner || first != leader)
        {
            request = new PeerRequest.ToLeader(leader, choice.Role, request);
            epoch = cluster.Now.NoEarlierThanLevel(epoch);
        }

        return givesUp
            ? WatchOf(first).CallAsync(epoch, request, deadline, canBeRepeated)
            : peers.CallAsync(first, epoch, request, deadline, CancellationToken.None);
    }

    /// <summary>Passes a request on to a leader that its sender cannot reach.</summary>
    public async ValueTask<PeerReply> RelayAsync(PeerRequest.ToLeader request, Epoch epoch, Deadline deadline)
    {
        var reply = CanReach(request.Leader)
            ? await WatchOf(request.Leader).CallAsync(epoch, request, deadline, canBeRepeated: request.Request is PeerRequest.Votes)
            : null;
        return reply switch
        {
            null or PeerReply.Unreachable or PeerReply.StaleEpoch => PeerReply.Overloaded.Instance, // nothing was done
            PeerReply.Lost(var detail) => new PeerReply.Failed(detail),
            _ => reply,
        };
    }

    private bool CanReachOwners(Slot slot)
    {
        foreach (var owner in cluster.Now.Ring.Owners(slot))
        {
            if (!CanReach(owner))
            {
                return false;
            }
        }

        return true;
    }

    private LeaderWatch WatchOf(NodeId node) => _watches.GetOrAdd(node, static (node, calls) => calls.NewWatch(node), this);

    private LeaderWatch NewWatch(NodeId node) => new(node, cluster, peers, time, AlertOthers);

    // Has the other members watch a node too. Its successor then need not wait for it a second time.
    private void AlertOthers(NodeId quiet)
    {
        foreach (var member in Others().Where(member => member != quiet && CanReach(member)))
        {
            _ = PingThroughAsync(member, quiet);
        }
    }
}
