namespace Toystore.Core.Agreement;

/// <summary>
/// The id of an acceptor's disk: 64 random bits, not 0, drawn when the acceptor's state is first written. A disk that was emptied, or went
/// back to an older copy of itself, gets a new id: it has forgotten its promises, and must never be taken for the disk that made them. 0
/// stands for any disk of a node; only a list of seeds may use it.
/// </summary>
internal readonly record struct DiskId(ulong Value)
{
    /// <inheritdoc/>
    public override string ToString() => FormattableString.Invariant($"{Value:x}");
}

/// <summary>An acceptor: a node, and the disk that it had when it was named. With another disk it is another acceptor.</summary>
internal readonly record struct AcceptorName(NodeId Node, DiskId Disk)
{
    /// <inheritdoc/>
    public override string ToString() => $"{Node}@{Disk}";
}
