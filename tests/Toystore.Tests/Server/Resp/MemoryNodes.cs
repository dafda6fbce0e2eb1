using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Toystore.Node;
using Toystore.Storage;
using Toystore.Tests.Client;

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
        return [.. members.Zip(stores, NodeOf)];

        ToystoreNode NodeOf(MemberOptions member, IStore store)
        {
            var options = new ToystoreOptions
            {
                ClusterId = "8f0e7a34-52c6-4d2b-9c55-0b9f6f1f2a01",
                NodeId = member.Id,
                N = copies,
                R = copies,
                W = copies,
                Timeout = TimeSpan.FromSeconds(30),
                OpenStore = _ => Task.FromResult(store),
            };
            members.ForEach(options.Members.Add);
            return new ToystoreNode(Options.Create(options), TimeProvider.System, NullLoggerFactory.Instance);
        }
    }
}
