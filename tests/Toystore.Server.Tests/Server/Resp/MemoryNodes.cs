using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Storage;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Server.Resp;

/// <summary>Clusters of real nodes in this process, which talk over loopback and keep their keys in memory.</summary>
internal static class MemoryNodes
{
    /// <summary>Returns a node for each store, not started yet. Reads and writes need all <paramref name="copies"/>.</summary>
    public static List<ToystoreNode> Of(int copies, params IStore[] stores)
    {
        var members = stores
            .Select(static (_, index) => new MemberOptions { Id = $"n{index + 1}", Peer = BrokenNode.Nobody().Authority })
            .ToList();
        return [.. members.Zip(stores, (member, store) => NodeOf(member, members, copies, store))];
    }

    /// <summary>Starts a cluster of one node, and returns once that has stored 0 under <paramref name="key"/>.</summary>
    public static async Task<ToystoreNode> StartAloneAsync(IStore store, string key, Action<ToystoreOptions>? configure = null)
    {
        var cancel = TestContext.Current.CancellationToken;
        var member = new MemberOptions { Id = "n1", Peer = BrokenNode.Nobody().Authority };
        var node = NodeOf(member, [member], copies: 1, store, configure);
        await node.StartAsync(cancel);
        await RedisServer.UntilAsync("the node has started", async () =>
            await node.PutAsync(key, new Value("0"u8.ToArray()), cancellationToken: cancel) is WriteOutcome.Done
        );
        return node;
    }

    /// <summary>True if a running node has a copy of a key.</summary>
    public static bool Owns(this ToystoreNode node, Key key) => node.Running!.Snapshot.Owns(Slot.Of(key));

    /// <summary>Returns one member of a cluster, not started yet.</summary>
    public static ToystoreNode NodeOf(
        MemberOptions self,
        List<MemberOptions> members,
        int copies,
        IStore store,
        Action<ToystoreOptions>? configure = null
    )
    {
        var options = new ToystoreOptions
        {
            ClusterId = "8f0e7a34-52c6-4d2b-9c55-0b9f6f1f2a01",
            NodeId = self.Id,
            N = copies,
            R = copies,
            W = copies,
            Timeout = TimeSpan.FromSeconds(60),
            OpenStore = _ => Task.FromResult(store),
        };
        members.ForEach(options.Members.Add);
        configure?.Invoke(options);
        return new ToystoreNode(Options.Create(options), TimeProvider.System, NullLoggerFactory.Instance);
    }
}
