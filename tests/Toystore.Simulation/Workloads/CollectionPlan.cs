using Toystore.Core;
using Toystore.Node.Collections;
using Toystore.Simulation.Histories;

namespace Toystore.Simulation.Workloads;

/// <summary>What the clients of collections do in a run. They work as long as the other clients.</summary>
internal sealed record CollectionPlan
{
    /// <summary>A cache size that holds all collections of a run, in bytes.</summary>
    public const long AmpleCacheBytes = 64 << 20;

    /// <summary>The list that items are moved from.</summary>
    public static readonly Key MovedFrom = (Key)"{a}queue";

    /// <summary>The list that items are moved to, in the same slot.</summary>
    public static readonly Key MovedTo = (Key)"{a}taken";

    /// <summary>The collections.</summary>
    public required IReadOnlyList<SharedCollection> Keys { get; init; }

    /// <summary>The kinds of commands, and how often each is sent.</summary>
    public required IReadOnlyList<(CommandKind Kind, int Weight)> Mix { get; init; }

    /// <summary>The number of clients.</summary>
    public required int Clients { get; init; }

    /// <summary>The mean pause of a client between two commands.</summary>
    public required TimeSpan Pause { get; init; }

    /// <summary>The time that nodes give a request.</summary>
    public required TimeSpan Timeout { get; init; }

    /// <summary>The memory that a node has for collections, in bytes.</summary>
    public required long CacheBytes { get; init; }

    /// <summary>True if no disk of the run ever fails, hangs or loses anything.</summary>
    public required bool HasSoundDisks { get; init; }

    /// <summary>The limits up to which nodes pack elements into the record of their key.</summary>
    public required PackingLimits Packing { get; init; }

    /// <summary>The share of added items that are too long to be packed: 0..1.</summary>
    public double LongItems { get; init; }

    /// <summary>The share of deletes that create their key again with another type: 0..1.</summary>
    public double TypeChanges { get; init; }

    public override string ToString() =>
        $"{Clients} clients on {string.Join(" ", Keys.Select(collection => collection.Key))} ({string.Join(" ", Mix.Select(share => share.Kind))}){(CacheBytes < 1 << 20 ? $", {CacheBytes} bytes for them" : "")}, packing {Packing.ElementsMax} elements in {Packing.BytesMax} bytes";
}
