using Toystore.Core;
using Toystore.Node.Cluster;
using Toystore.Node.Membership;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node;

/// <content>The state by which Sentinels and load balancers move clients to a node that can write.</content>
public sealed partial class ToystoreNode
{
    private const string WitnessRefusal =
        "This node is in a witness region, which only votes and serves no keys. Use a node of another region.";

    private volatile QuorumMonitor? _quorum;

    /// <inheritdoc/>
    public string? WriteProblem =>
        _node is not { Up.IsCompletedSuccessfully: true, Departure: null } ? WhyNotRunning
        : IsWitness ? WitnessRefusal
        : _quorum?.Problem;

    /// <summary>True while this node takes no writes for a moment: it is starting, or its process was just suspended.</summary>
    internal bool RefusesWrites => IsStarting || WasJustSuspended;

    /// <summary>The number of members that this node reaches, including itself.</summary>
    internal int ReachableMembers => _quorum?.Reachable ?? 1;

    /// <summary>The clients that Sentinels have sent to this node.</summary>
    internal SentinelClients SentinelClients { get; } = new();

    /// <summary>The Sentinel's listening port minus the Redis listening port; null without a Sentinel.</summary>
    internal int? SentinelPortOffset { get; set; }

    /// <summary>True if the slots have several leaders, under <c>order slot</c>.</summary>
    internal bool HasSetLogs => _node?.Engine is { Snapshot.HasSetLogs: true };

    private bool IsWitness => _node?.Engine is { Snapshot.IsWitness: true };

    // The engine, if it takes clients' requests for keys.
    private NodeEngine? Serving => Running is { Snapshot.IsWitness: false } engine ? engine : null;

    private string WhyNotServing => Problem ?? (IsWitness ? WitnessRefusal : "The node is starting.");

    /// <summary>Returns the status of only the members in this node's region; null without regions, or until the node is up.</summary>
    internal async ValueTask<ClusterStatus?> RegionStatusAsync() =>
        Running is { Snapshot.Region: not null } engine
            ? await engine.View.StatusAsync(onlyNear: true, CancellationToken.None).ThenOnPool()
            : null;

    /// <summary>Returns the id of the log's leader; null if none is known, or until the node is up.</summary>
    internal async ValueTask<string?> FindLeaderAsync() =>
        Running is { } engine ? (await engine.View.Log.FindLeaderAsync().ThenOnPool())?.ToString() : null;

    // A container may publish other ports than it listens on. The Sentinel's port is assumed to be shifted as far as the announced Redis
    // port.
    private string? SentinelAddress()
    {
        if (_node?.Engine?.Snapshot is not { } now || now.Ring.Member(now.Self)?.RedisEndpoint is not { } redis)
        {
            return null;
        }

        var port = redis.Port + SentinelPortOffset;
        return port is > 0 and <= ushort.MaxValue ? new Core.Placement.Endpoint(redis.Host, port.Value).ToString() : null;
    }

    /// <summary>Waits for a member to answer a ping, for the request timeout at most.</summary>
    internal async Task PingAsync(string member)
    {
        if (_node?.Engine is { } engine && NodeId.TryParse(member, out var id) && id != engine.Snapshot.Self)
        {
            var deadline = Deadline.After(_options.Timeout, _time);
            await engine.Peers.CallAsync(id, engine.Snapshot.Epoch, PeerRequest.Probe.Instance, deadline, CancellationToken.None);
        }
    }

    /// <summary>Tells a member that this node's Sentinel is sending a client to it. Ends with the request timeout at the latest.</summary>
    internal async Task ReferAsync(string client, string member, string master)
    {
        if (_node?.Engine is not { } engine || !NodeId.TryParse(member, out var id))
        {
            return;
        }

        if (id == engine.Snapshot.Self)
        {
            SentinelClients.Add(client, master);
            return;
        }

        var request = new PeerRequest.SentinelClient(client, master);
        await engine.Peers.CallAsync(id, engine.Snapshot.Epoch, request, Deadline.After(_options.Timeout, _time), CancellationToken.None);
    }
}
