namespace Toystore;

/// <summary>
/// Reports the health of a node at once, without asking other nodes. Servers read it with every request, so all answers must be cheap. Safe
/// to call from any thread.
/// </summary>
public interface INodeHealth
{
    /// <summary>The reason why the node cannot serve requests now, or should get none, in one sentence; null if all is well.</summary>
    string? Problem { get; }

    /// <summary>
    /// The reason why the node cannot write: it is not running, or reaches fewer than W members. Null if it can. Atomic operations also
    /// need a majority of the voters.
    /// </summary>
    string? WriteProblem { get; }

    /// <summary>True if the node is no longer a member of its cluster, as <see cref="Problem"/> says: it will not serve again.</summary>
    bool IsGone { get; }

    /// <summary>True if clients are asked to go elsewhere because the node is about to be stopped (<see cref="INodeDrain"/>).</summary>
    bool IsDraining { get; }

    /// <summary>The number of copies that the cluster keeps of each value, and the number it should keep.</summary>
    CopyCount Copies { get; }
}

/// <summary>The number of copies of each value, according to the topology in force.</summary>
/// <param name="Kept">The number of members that own each slot, 1..<paramref name="Wanted"/>: fewer than configured while the cluster has
/// fewer members.</param>
/// <param name="Wanted">The configured number of copies, N.</param>
public readonly record struct CopyCount(int Kept, int Wanted);
