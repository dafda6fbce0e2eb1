namespace Toystore.Node.Cluster;

/// <summary>The kinds of operations that a leader runs.</summary>
internal enum OperationKind : byte
{
    /// <summary>A read, or a write that merges with concurrent ones, such as <c>HSET</c>.</summary>
    Merging,

    /// <summary>A Redis command whose write depends on what it reads, such as <c>INCR</c> or a pop.</summary>
    Atomic,

    /// <summary>A conditional write or an update over HTTP or <see cref="IToystore"/>.</summary>
    Conditional,
}
