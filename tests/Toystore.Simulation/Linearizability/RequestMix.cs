namespace Toystore.Simulation.Linearizability;

/// <summary>The requests that clients send.</summary>
internal sealed record RequestMix
{
    /// <summary>The hash tag of each key. Keys with the same tag share a slot.</summary>
    public required IReadOnlyList<string> Tags { get; init; }

    /// <summary>True if only atomic operations have keys in several slots.</summary>
    public bool KeepsToSlots { get; init; }

    /// <summary>True if every request is an atomic operation. Other commands then occur only in scripts and transactions.</summary>
    public bool IsAtomicOnly { get; init; }

    /// <summary>The most requests that a client sends together.</summary>
    public int PipelineMax { get; init; } = 1;

    /// <summary>The longest time to live of keys that expire during the run; null for none. It needs clocks that agree.</summary>
    public TimeSpan? TimeToLiveMax { get; init; }

    public override string ToString() =>
        $"{(IsAtomicOnly ? "atomic" : "all")} commands on {Tags.Count} keys in {Tags.Distinct().Count()} slots, "
        + $"pipelines of {PipelineMax}{(TimeToLiveMax is null ? "" : ", short expiries")}";
}
