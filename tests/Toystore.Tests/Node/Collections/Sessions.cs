using Toystore.Commands;
using Toystore.Node.Clients;
using Toystore.Node.Running;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Collections;

/// <summary>Redis clients of a test's cluster. Their commands take the paths that a connection would choose.</summary>
internal static class Sessions
{
    /// <summary>Returns a new client of a node.</summary>
    public static SessionKeys SessionAt(this TestCluster cluster, int node, IToystore? store = null)
    {
        return new SessionKeys(new ClientState(), store ?? cluster[node], Find, int.MaxValue, cluster.Time);

        CommandRouter Find(bool writes, out Reply? problem)
        {
            problem = null;
            return cluster.Nodes[node].Engine.Commands;
        }
    }

    /// <summary>Runs a command, and returns its reply as <see cref="Asking.Text"/> shows it.</summary>
    public static async Task<string> CallAsync(this SessionKeys session, string request) =>
        Asking.Text(await session.DispatchAsync(Asking.WordsOf(request)));

    /// <summary>Runs a command as a new client of a node.</summary>
    public static Task<string> CallAsync(this TestCluster cluster, int node, string request) => cluster.SessionAt(node).CallAsync(request);
}
