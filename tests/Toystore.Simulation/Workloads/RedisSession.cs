using Toystore.Commands;
using Toystore.Node;
using Toystore.Node.Jobs;
using Toystore.Node.Routing;
using Toystore.Simulation.Histories;

namespace Toystore.Simulation.Workloads;

/// <summary>The requests of a Redis client at one node, which chooses their path as it does for a connection.</summary>
internal sealed class RedisSession(IClusterUnderTest cluster, int node) : TimeProvider
{
    public override DateTimeOffset GetUtcNow() => cluster.WallClock(node);

    /// <summary>Runs a command or a transaction. An answer without a quorum is marked.</summary>
    public ValueTask<Reply> RunAsync(NodeEngine engine, Job job)
    {
        var keys = KeysOf(engine);
        var request = job.Commands[0];
        return job.IsTransaction || keys.Paths.PathOf(request.Command!, request) != CommandPath.AnyOwner
            ? engine.Commands.RunAsync(job, marksStale: true)
            : request.Command!.RunAnywhereAsync!(keys, request);
    }

    /// <summary>Returns the keys as a new connection uses them.</summary>
    public SessionKeys KeysOf(NodeEngine engine)
    {
        return new SessionKeys(new ClientState(), engine.Store, Find, int.MaxValue, this);

        CommandRouter Find(bool writes, out Reply? problem)
        {
            problem = null;
            return engine.Commands;
        }
    }
}
