using Microsoft.Extensions.Logging.Abstractions;
using Toystore.Core.Membership;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Membership;
using Toystore.Node.Peers;
using Toystore.Settings;
using Toystore.Storage;

namespace Toystore.Node;

/// <summary>Finds the cluster keys with which a node starts, and refuses a start that would leave a cluster open to strangers.</summary>
internal static class StartingKeys
{
    private const string Remedy =
        "Give all nodes the same key in ClusterKeys (TOYSTORE_CLUSTER_KEYS); `openssl rand -base64 32` makes one.";

    /// <summary>Returns the keys from the options or the disk. A joining node that has none gets and stores those of its cluster.</summary>
    /// <param name="options">The options of the node.</param>
    /// <param name="setup">The setup of the node.</param>
    /// <param name="topology">The topology that the node starts with.</param>
    /// <param name="store">The node's store.</param>
    /// <param name="cancellationToken">Stops the wait for the disk or the cluster.</param>
    /// <exception cref="SettingsException">The node needs a key, and has none.</exception>
    /// <exception cref="StoreException">The disk did not take the cluster's keys.</exception>
    public static async Task<PeerKeys> FindAsync(
        ToystoreOptions options,
        NodeSetup setup,
        Topology topology,
        IStore store,
        CancellationToken cancellationToken
    )
    {
        var records = new MembershipRecords(store, topology.ClusterId, NullLogger.Instance); // membership reads them again, and logs
        var ring = await KeyDistribution.ReadInForceAsync(setup.Keys, records, cancellationToken);
        if (ring.Keys.IsEmpty && options.FetchKeys is { } fetch)
        {
            ring = await KeepAsync(await fetch(cancellationToken), records, cancellationToken);
        }

        var exposed = AddressOffLoopback(setup, topology);
        if (ring.TakesOpen && exposed is not null && topology.Members.Length > 1)
        {
            throw Refusal(
                $"The cluster has several members and no cluster key in use, so anybody who reaches {exposed} could join it and read or change everything. {Remedy}"
            );
        }

        if (options.PeerTlsInUse == PeerTlsMode.Require && !ring.Seals)
        {
            throw Refusal($"PeerTls (--peer-tls) is require, but gossip would be unencrypted. {Remedy}");
        }

        return new PeerKeys(ring) { IsExposed = exposed is not null };
    }

    private static async Task<KeyRing> KeepAsync(string[] given, MembershipRecords records, CancellationToken cancellationToken)
    {
        var problems = new List<string>();
        var ring = OptionsReader.ReadKeys(given, problems);
        if (problems.Count > 0)
        {
            throw Refusal("The member's answer holds no valid cluster keys: check the address to join.");
        }

        return ring.Keys.IsEmpty || await KeyDistribution.StoreGivenAsync(ring, records, cancellationToken)
            ? ring
            : throw new StoreException("The disk did not take the cluster's keys. Fix the disk, and start the node again.");
    }

    // A node that listens on loopback is exposed too if it announces another address, or has a member there: something forwards to it.
    private static Endpoint? AddressOffLoopback(NodeSetup setup, Topology topology)
    {
        Endpoint?[] addresses =
        [
            setup.ListenPeer,
            setup.Member.PeerEndpoint,
            .. topology.Members.ToArray().Where(member => member.Id != setup.Self).Select(static member => member.PeerEndpoint),
        ];
        return Array.Find(addresses, static address => address is { IsLoopback: false });
    }

    private static SettingsException Refusal(string problem) => new(typeof(ToystoreOptions), [problem]);
}
