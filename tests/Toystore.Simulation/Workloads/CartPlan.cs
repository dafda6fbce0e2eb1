namespace Toystore.Simulation.Workloads;

/// <summary>What the clients of shopping carts do in a run. They work as long as the other clients.</summary>
internal sealed record CartPlan
{
    /// <summary>The prefix of all keys that these clients write.</summary>
    public const string Prefix = "cart:";

    /// <summary>The number of carts that clients share.</summary>
    public required int Carts { get; init; }

    /// <summary>The number of clients.</summary>
    public required int Clients { get; init; }

    /// <summary>The mean pause of a client between two updates.</summary>
    public required TimeSpan Pause { get; init; }

    /// <summary>One side of the <see cref="CleanCut"/> that comes before all faults, as a mask of nodes; 0 if there is none.</summary>
    public int Cut { get; init; }

    public override string ToString() => $"{Clients} clients on {Carts} carts{(Cut == 0 ? "" : $", after a cut of side {Cut:b}")}";
}
