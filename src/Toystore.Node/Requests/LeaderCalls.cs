using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Tasks;

namespace Toystore.Node.Requests;

/// <summary>
/// Calls to the leaders of slots. A leader that keeps calls waiting is pinged. If it answers no ping either, it is <em>silent</em>: the
/// calls end as lost, and the next owner is asked from then on. That takes about a second, where membership takes five or more. Safe to
/// call from any thread.
/// </summary>
internal sealed class LeaderCalls(CurrentCluster cluster, IPeers peers, TimeProvider time)
{
    private const int PingsMissedMax = 2; // one may be missed because this process has stood still
    private static readonly TimeSpan UntilPing = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan PingTimeout = TimeSpan.FromMilliseconds(400);

    private readonly ConcurrentDictionary<NodeId, Watch> _watches = new();
    private NodeId[]? _hubs; // by slot; the node that was last said to have borrowed it

    /// <summary>The function that gives a search the state of each member.</summary>
    public Func<NodeId, CandidateState> States => field ??= StateOf;

    /// <summary>Returns the hub that was last said to have borrowed a slot; <c>default</c> if there is none.</summary>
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
    public CandidateState StateOf(NodeId node)
    {
        if (node == cluster.Now.Self)
        {
            return CandidateState.Up;
        }

        if (_watches.TryGetValue(node, out var watch) && watch.IsSilent)
        {
            Follow(node, watch); // until it answers again
            return CandidateState.Silent;
        }

        return peers.Health(node).State == PeerState.Suspect ? CandidateState.Silent : CandidateState.Up;
    }

    /// <summary>True if a member is likely to answer.</summary>
    public bool CanReach(NodeId node) =>
        cluster.Now.Ring.Member(node) is not null
        && StateOf(node) == CandidateState.Up
        && (node == cluster.Now.Self || peers.Health(node).State != PeerState.Refusing);

    /// <summary>
    /// True if this node can reach neither a node that has reached it, nor a majority of the members. It must not lead for that node then:
    /// it could only refuse, and since it answers pings, nobody would pass over it.
    /// </summary>
    public bool IsCutOffFrom(NodeId sender)
    {
        if (CanReach(sender) || !cluster.Now.HasBallots)
        {
            return false;
        }

        var members = cluster.Now.Topology.Members.ToArray();
        return 2 * members.Count(member => CanReach(member.Id)) <= members.Length;
    }

    /// <summary>Notes that a node has not answered a question that takes no time.</summary>
    public void NoteSilent(NodeId node) => WatchOf(node).IsSilent = true;

    /// <summary>
    /// Sends a request to the node of a choice. <paramref name="givesUp"/>: true to end the call as soon as that node is silent.
    /// </summary>
    public ValueTask<PeerReply> CallAsync(in LeaderChoice choice, Epoch epoch, PeerRequest request, Deadline deadline, bool givesUp)
    {
        var (leader, first) = (choice.Node!.Value, choice.Via == default ? choice.Node.Value : choice.Via);
        if (choice.Role != LeaderRole.Owner || first != leader)
        {
            (request, epoch) = (
                new PeerRequest.ToLeader(leader, choice.Role, request),
                cluster.Now.EpochFor(epoch, ClusterLevel.OfBallots)
            );
        }

        return givesUp
            ? WatchAsync(first, epoch, request, deadline)
            : peers.CallAsync(first, epoch, request, deadline, CancellationToken.None);
    }

    /// <summary>Passes a request on to a leader that its sender cannot reach.</summary>
    public async ValueTask<PeerReply> RelayAsync(PeerRequest.ToLeader request, Epoch epoch, Deadline deadline) =>
        (cluster.Now.Ring.Member(request.Leader) is null ? null : await WatchAsync(request.Leader, epoch, request, deadline)) switch
        {
            null or PeerReply.Unreachable or PeerReply.StaleEpoch => PeerReply.Overloaded.Instance, // nothing was done
            PeerReply.Lost(var detail) => new PeerReply.Failed(detail),
            var reply => reply,
        };

    private Watch WatchOf(NodeId node) => _watches.GetOrAdd(node, static _ => new Watch());

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<PeerReply> WatchAsync(NodeId node, Epoch epoch, PeerRequest request, Deadline deadline)
    {
        var watch = WatchOf(node);
        var silence = watch.Silence.Token;
        Interlocked.Increment(ref watch.Calls);
        Follow(node, watch);
        var reply = await peers.CallAsync(node, epoch, request, deadline, silence);
        Interlocked.Decrement(ref watch.Calls);
        watch.HasAnswered |= reply is not PeerReply.Lost;
        return reply is PeerReply.Lost && silence.IsCancellationRequested ? new PeerReply.Lost($"{node} has stopped answering.") : reply;
    }

    private void Follow(NodeId node, Watch watch)
    {
        if (Volatile.Read(ref watch.IsFollowed) == 0 && Interlocked.Exchange(ref watch.IsFollowed, 1) == 0)
        {
            _ = FollowAsync(node, watch);
        }
    }

    private async Unawaited FollowAsync(NodeId node, Watch watch)
    {
        do
        {
            watch.HasAnswered = false;
            await (watch.IsSilent ? Task.CompletedTask : Task.Delay(UntilPing, time));
            if (watch.IsSilent || (!watch.HasAnswered && Volatile.Read(ref watch.Calls) > 0))
            {
                watch.IsSilent = await MissesPingsAsync(node, watch);
                if (watch.IsSilent)
                {
                    Interlocked.Exchange(ref watch.Silence, new CancellationTokenSource()).Cancel();
                }
            }

            Interlocked.Exchange(ref watch.IsFollowed, 0);
        } while (Volatile.Read(ref watch.Calls) > 0 && Interlocked.Exchange(ref watch.IsFollowed, 1) == 0);
    }

    // A node that cannot be reached at all needs no watching: calls to it fail at once.
    private async Task<bool> MissesPingsAsync(NodeId node, Watch watch)
    {
        for (var missed = 0; missed < PingsMissedMax; missed++)
        {
            var (now, deadline) = (cluster.Now, Deadline.After(PingTimeout, time));
            var reply = now.Ring.Member(node) is null
                ? null
                : await peers.CallAsync(node, now.Epoch, PeerRequest.Probe.Instance, deadline, CancellationToken.None);
            if (watch.HasAnswered || (reply is not PeerReply.Lost && !(reply is PeerReply.Unreachable && deadline.HasPassed(time))))
            {
                return false;
            }

            await (deadline.HasPassed(time) ? Task.CompletedTask : Task.Delay(UntilPing, time)); // its connection has broken
        }

        return true;
    }

#pragma warning disable CA1001 // a source without a timer needs no disposing
    private sealed class Watch
#pragma warning restore CA1001
    {
        public CancellationTokenSource Silence = new(); // cancelled, and replaced, when the node is found silent
        public int Calls;
        public int IsFollowed;
        public volatile bool HasAnswered;
        public volatile bool IsSilent;
    }
}
