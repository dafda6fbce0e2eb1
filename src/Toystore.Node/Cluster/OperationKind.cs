namespace Toystore.Node.Cluster;

/// <summary>The kinds of operations that a leader runs.</summary>
internal enum OperationKind : byte
{
    /// <summary>A read, or a write that merges with concurrent ones, such as <c>HSET</c>.</summary>
    Merging,

    /// <summary>A write that depends on what it reads: <c>INCR</c>, a pop, a conditional write or an update.</summary>
    Atomic,
}
