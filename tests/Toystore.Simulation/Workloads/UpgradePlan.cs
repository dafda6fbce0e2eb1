namespace Toystore.Simulation.Workloads;

/// <summary>The way in which one member holds up the raise of its cluster.</summary>
internal enum Holdup
{
    /// <summary>All members start together.</summary>
    None,

    /// <summary>The member founds the cluster with the others, is killed at once, and returns while clients work.</summary>
    Interrupted,

    /// <summary>The member first starts while clients work.</summary>
    Late,

    /// <summary>The member stays away until an operator has finished the upgrade without it, and all faults have ended.</summary>
    LeftOutByOperator,

    /// <summary>The member stays away until all faults have ended. The option <c>UpgradeWithout</c> of all nodes names it.</summary>
    LeftOutByOption,
}

/// <summary>The upgrade of a cluster.</summary>
/// <param name="From">The level at which the cluster is founded.</param>
/// <param name="Holdup">What the victim of the run does.</param>
internal sealed record UpgradePlan(int From, Holdup Holdup)
{
    public override string ToString() => $"raised from level {From} ({Holdup})";
}
