using Toystore.Simulation.Linearizability;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Workloads;

/// <summary>The work of the clients whose histories must be linearizable.</summary>
/// <param name="Mix">Their requests.</param>
/// <param name="Clients">Their number.</param>
/// <param name="Beat">The time between two beats. All clients send shortly after a beat, so that their requests overlap.</param>
internal sealed record OrderPlan(RequestMix Mix, int Clients, TimeSpan Beat)
{
    /// <summary>A part of all keys that these clients write.</summary>
    public const string Prefix = "ord:";

    /// <summary>True if each beat has a <see cref="Race"/>, with clients and requests of its own.</summary>
    public bool HasRaces { get; init; }

    /// <summary>True if <see cref="LateElements"/> takes the place of the random races.</summary>
    public bool HasLateElements { get; init; }

    /// <summary>The time within which every request must succeed, unless it is a plain write; null if requests may fail.</summary>
    public TimeSpan? WaitMax { get; init; }

    /// <summary>The index of a node that races never ask, because it may lack a majority; null for none.</summary>
    public int? Avoided { get; init; }

    public bool MayAsk(SimulatedNode node) => node.ServesRedis && node.Index != Avoided;

    public override string ToString() =>
        HasLateElements ? "late elements"
        : HasRaces ? $"races {(Mix.KeepsToSlots ? "within" : "across")} slots"
        : $"{Clients} clients with {Mix}";
}
