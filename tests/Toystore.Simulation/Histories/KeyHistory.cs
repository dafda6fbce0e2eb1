using System.Runtime.InteropServices;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;

namespace Toystore.Simulation.Histories;

/// <summary>What happened to one key.</summary>
internal sealed class KeyHistory(Key key, Func<Quorums> quorums, ConflictPolicy policy)
{
    public Key Key => key;

    /// <summary>How many copies it has, and how many owners answer unless a request says otherwise. With regions, of the voters.</summary>
    public Quorums Quorums => quorums();

    /// <summary>True if its last write wins; otherwise concurrent values stand side by side.</summary>
    public bool IsLastWrite => policy == ConflictPolicy.LastWriteWins;

    /// <summary>True if a write without a context replaces what is there.</summary>
    public bool Replaces => policy == ConflictPolicy.Replace;

    /// <summary>All writes, in the order in which they began.</summary>
    public List<WriteOp> Writes { get; } = [];

    /// <summary>The writes whose clients are still waiting.</summary>
    public List<WriteOp> Pending { get; } = [];

    /// <summary>The writes that at least one owner is proved to know.</summary>
    public List<WriteOp> Settled { get; } = [];

    /// <summary>For each write's name, the writes whose clients may have seen it. Most have none.</summary>
    public Dictionary<string, List<WriteOp>> Successors { get; } = [];

    /// <summary>What reads have shown to be gone.</summary>
    public List<Absence> Absences { get; } = [];

    /// <summary>A client is about to write.</summary>
    public void Add(WriteOp write)
    {
        Writes.Add(write);
        Pending.Add(write);
        foreach (var name in write.Seen?.Perhaps ?? new HashSet<string>())
        {
            (CollectionsMarshal.GetValueRefOrAddDefault(Successors, name, out _) ??= []).Add(write);
        }
    }
}

/// <summary>A read did not show what its context covers: whatever that is, it was replaced.</summary>
/// <param name="Context">What the read had seen.</param>
/// <param name="Shown">The values that it showed.</param>
/// <param name="Fact">How many owners know.</param>
internal sealed record Absence(VersionVector Context, IReadOnlySet<string> Shown, Fact Fact);
