using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Peers;

namespace Toystore.Node.Changes;

/// <remarks>
/// Two processes with one id would count as one owner, with two different copies. The member is the process that the others reach, at its
/// address in the topology. So a node calls that address before it does anything as a member, and again at each gossip until it has reached
/// itself. After that it calls less often, because a host name or a forwarded port can be pointed at another process. If nobody answers
/// there, the node may have moved, or be unable to call itself through a NAT, and goes on.
/// </remarks>
internal sealed partial class TopologyAgreement
{
    private static readonly TimeSpan BetweenOwnCalls = TimeSpan.FromSeconds(5);

    private readonly TaskCompletionSource<NodeId> _idTaken = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Endpoint? _ownAddress; // led to this process at _reachedSelfAt
    private long _reachedSelfAt;
    private volatile bool _wasCalled; // by another node, which found this one at its address in the topology
    private volatile string? _idConflict;
    private volatile string? _displacement;

    /// <summary>
    /// Completes, with a free id, if this node has come to join on a new disk and finds that a member at another address has its id.
    /// </summary>
    public Task<NodeId> IdTaken => _idTaken.Task;

    /// <summary>Raised when a running node finds that another process is the member with its id. See <see cref="Departure"/>.</summary>
    public event Action? Displaced;

    // False if another process has this node's id, or may have it.
    private async ValueTask<bool> HoldsIdAsync()
    {
        _idConflict = await FindIdConflictAsync(_current?.Edition.Topology ?? _setup.Topology);
        if (_idConflict is not { } conflict)
        {
            return true;
        }

        if (_first.Task.IsCompleted)
        {
            _displacement = conflict;
            Displaced?.Invoke();
        }
        else
        {
            Say(conflict);
        }

        return false;
    }

    private async ValueTask<string?> FindIdConflictAsync(Topology topology)
    {
        // A copy of the only member shares no quorum with it.
        if (topology.Members.Length == 1 || topology.Member(Self) is not { PeerEndpoint: var address })
        {
            return null;
        }

        if (address == _ownAddress && _time.GetElapsedTime(_reachedSelfAt) < BetweenOwnCalls)
        {
            return null;
        }

        var holder = await _network.FindHolderAsync(PeerDirectory.EndPointOf(address), Stopping);
        if (holder == IdHolder.ThisProcess)
        {
            _ownAddress = address;
            _reachedSelfAt = _time.GetTimestamp();
            return null;
        }

        var here = _setup.Member.PeerEndpoint;
        var isUnproven = !_first.Task.IsCompleted && !_wasCalled;
        var isNewcomer = isUnproven && _setup.Joins && Acceptor.IsUnused && here != address;
        if (isNewcomer)
        {
            _idTaken.TrySetResult(ClusterTopology.FreeId(topology));
        }

        const string AddNode = "To add a node, let it join with an empty directory and without --id.";
        return holder switch
        {
            IdHolder.AnotherProcess => $"Another process runs as {Self}, at {address}, so this one serves nothing. {AddNode}",
            _ when isNewcomer =>
                $"{Self} is a member at {address}, and may still run there. If it has moved here, run `toystore cluster address {Self} {here}`. {AddNode}",
            IdHolder.Unidentified when isUnproven =>
                $"A process at {address} accepts connections but does not answer. It may be another {Self}, so this one waits. Stop that process, or change the address with `toystore cluster address`.",
            _ => null,
        };
    }
}
