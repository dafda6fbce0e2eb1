using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;

namespace Toystore.Node.Changes;

/// <summary>Finds out whether another process runs with this node's id.</summary>
/// <remarks>
/// Two processes with one id would count as one owner, with two different copies. The member is the process that the others reach, at its
/// address in the topology. So a node calls that address before it does anything as a member, and again at each gossip until it has reached
/// itself. After that it calls less often, because a host name or a forwarded port can be pointed at another process. If nobody answers
/// there, the node may have moved, or be unable to call itself through a NAT, and goes on.
/// </remarks>
internal sealed class IdCheck(
    NodeSetup setup,
    KnownTopology known,
    HostedAcceptor acceptor,
    TopologyWait wait,
    SoleFounderCheck founder,
    IPeerNetwork network,
    TimeProvider time,
    CancellationToken stopping
)
{
    private static readonly TimeSpan BetweenOwnCalls = TimeSpan.FromSeconds(5);

    private readonly TaskCompletionSource<NodeId> _idTaken = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Endpoint? _verifiedAddress; // a call to it reached this process, at _reachedSelfAt
    private long _reachedSelfAt;
    private volatile bool _wasCalled; // by another node, which found this one at its address in the topology
    private volatile string? _idConflict;
    private volatile string? _displacement;

    /// <summary>
    /// Completes, with a free id, if this node has come to join on a new disk and finds that a member at another address has its id.
    /// </summary>
    public Task<NodeId> IdTaken => _idTaken.Task;

    /// <summary>True if the last check found that another process has this node's id, or may have it.</summary>
    public bool HasConflict => _idConflict is not null;

    /// <summary>The conflict that has displaced this node while it was running, in sentences; null if there was none.</summary>
    public string? Displacement => _displacement;

    /// <summary>Raised when a running node finds that another process is the member with its id. See <see cref="Displacement"/>.</summary>
    public event Action? Displaced;

    /// <summary>Notes that another node has called this one.</summary>
    public void NoteCalled() => _wasCalled = true;

    /// <summary>Runs the check. Returns false if another process has this node's id, or may have it.</summary>
    public async ValueTask<bool> HoldsIdAsync()
    {
        _idConflict = await FindIdConflictAsync(known.TopologyOrOptions);
        if (_idConflict is not { } conflict)
        {
            return true;
        }

        if (wait.IsOver)
        {
            _displacement = conflict;
            Displaced?.Invoke();
        }
        else
        {
            wait.Say(conflict);
        }

        return false;
    }

    private async ValueTask<string?> FindIdConflictAsync(Topology topology)
    {
        // In a cluster of one, a second process with this id would share no quorum with this one. But another cluster may know the id.
        if (topology.Members.Length == 1)
        {
            return await founder.FindProblemAsync(stopping);
        }

        if (topology.Member(setup.Self) is not { PeerEndpoint: var address })
        {
            return null;
        }

        if (address == _verifiedAddress && time.GetElapsedTime(_reachedSelfAt) < BetweenOwnCalls)
        {
            return null;
        }

        var holder = await network.FindHolderAsync(PeerDirectory.EndPointOf(address), stopping);
        if (holder == IdHolder.ThisProcess)
        {
            _verifiedAddress = address;
            _reachedSelfAt = time.GetTimestamp();
            return null;
        }

        var here = setup.Member.PeerEndpoint;
        var isUnproven = !wait.IsOver && !_wasCalled;
        var isNewcomer = isUnproven && setup.Joins && acceptor.IsUnused && here != address;
        if (isNewcomer)
        {
            _idTaken.TrySetResult(ClusterTopology.FreeId(topology));
        }

        const string AddNode = "To add a node, let it join with an empty directory and without --id.";
        return holder switch
        {
            IdHolder.AnotherProcess => $"Another process runs as {setup.Self}, at {address}, so this one serves nothing. {AddNode}",
            _ when isNewcomer =>
                $"{setup.Self} is a member at {address}, and may still run there. If it has moved here, run `toystore cluster address {setup.Self} {here}`. {AddNode}",
            IdHolder.Unidentified when isUnproven =>
                $"A process at {address} accepts connections but does not answer. It may be another {setup.Self}, so this one waits. Stop that process, or change the address with `toystore cluster address`.",
            _ => null,
        };
    }
}
