using Toystore.Simulation.Histories;

namespace Toystore.Simulation.Workloads;

/// <summary>What the clients of counters that merge do in a run. They work as long as the other clients.</summary>
internal sealed record CounterPlan
{
    /// <summary>The prefix with the policy <c>counters</c>.</summary>
    public const string Prefix = "count:";

    /// <summary>The number of counters that are in use at a time.</summary>
    public required int Keys { get; init; }

    /// <summary>The kinds of requests, and how often each is sent.</summary>
    public required IReadOnlyList<(CountKind Kind, int Weight)> Mix { get; init; }

    /// <summary>The number of clients.</summary>
    public required int Clients { get; init; }

    /// <summary>The mean pause of a client between two requests.</summary>
    public required TimeSpan Pause { get; init; }

    /// <summary>The longest time to live that a client gives a counter.</summary>
    public required TimeSpan LifeMax { get; init; }

    /// <summary>The time for which a node adds to one share: seconds where floors rise quickly, so that they pass it in a run.</summary>
    public required TimeSpan ShareTime { get; init; }

    public override string ToString() => $"{Clients} clients on {Keys} counters ({string.Join(" ", Mix.Select(share => share.Kind))})";
}
