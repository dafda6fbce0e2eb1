using Toystore.Simulation.Linearizability;

namespace Toystore.Simulation.Workloads;

/// <summary>The work of the clients whose histories must be linearizable.</summary>
/// <param name="Mix">Their requests.</param>
/// <param name="Clients">Their number.</param>
/// <param name="Beat">The time between two beats. All clients send shortly after a beat, so that their requests overlap.</param>
internal sealed record OrderPlan(RequestMix Mix, int Clients, TimeSpan Beat)
{
    /// <summary>A part of all keys that these clients write.</summary>
    public const string Prefix = "ord:";

    /// <summary>True if the cluster is founded at the level before the one order, and raised while the clients work.</summary>
    public bool RaisesLevel { get; init; }

    public override string ToString() => $"{Clients} clients with {Mix}{(RaisesLevel ? ", after a raise of the level" : "")}";
}
