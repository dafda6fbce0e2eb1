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

    public override string ToString() => $"{Clients} clients with {Mix}";
}
