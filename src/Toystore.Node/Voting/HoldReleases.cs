using Toystore.Core;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Voting;

/// <summary>
/// A round holds its keys at their owners, which keeps plain requests out until the round is stored. If a round stores nothing, this class
/// tells the other owners to end its holds. One message to each owner is under way at a time, for at most a timeout, and the releases that
/// come meanwhile share the next message. A lost message costs an empty proposal (<see cref="VoteUpkeep"/>). Safe to call from any thread.
/// </summary>
internal sealed class HoldReleases(CurrentCluster current, IPeers peers, ServingState serving, NodeLimits limits, TimeProvider time)
{
    private readonly Lock _lock = new(); // guards the field below
    private readonly Dictionary<NodeId, List<SlotQuestion>> _waiting = []; // for each owner to which a message is under way

    /// <summary>Sends releases to an owner as soon as possible.</summary>
    public void Send(NodeId owner, List<SlotQuestion> releases)
    {
        lock (_lock)
        {
            if (!_waiting.TryAdd(owner, releases))
            {
                _waiting[owner].AddRange(releases);
                return;
            }
        }

        _ = SendAllAsync(owner);
    }

    private async Unawaited SendAllAsync(NodeId owner)
    {
        while (Take(owner) is { Length: > 0 } releases)
        {
            var cluster = current.Now;
            if (cluster.IsMember(owner) && !serving.IsClosed)
            {
                var request = new PeerRequest.Votes(VoteKind.Release, cluster.Self, releases);
                var deadline = Deadline.After(limits.Timeout, time);
                await peers.CallAsync(owner, cluster.NoEarlierThanLevel(default), request, deadline, CancellationToken.None);
            }
        }
    }

    private SlotQuestion[] Take(NodeId owner)
    {
        lock (_lock)
        {
            SlotQuestion[] taken = [.. _waiting[owner]];
            _waiting[owner].Clear();
            if (taken.Length == 0)
            {
                _waiting.Remove(owner);
            }

            return taken;
        }
    }
}
