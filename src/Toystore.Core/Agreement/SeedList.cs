using System.Buffers.Binary;
using Toystore.Core.Bytes;

namespace Toystore.Core.Agreement;

/// <summary>
/// The nodes that found a cluster: a majority of them decides on the first decree. All must be given the same list; a seed that was given
/// another is refused, whichever nodes are on that list.
/// </summary>
/// <remarks>
/// A seed is named by its node alone, since its disk is not known yet. So a seed that loses its disk after it voted, and before all other
/// seeds know the decision, could vote again. Together with seeds that have heard nothing, and while those that know the decision are cut
/// off, it could found a second cluster. A host that has reason to believe that its disk is not its first therefore does not act as a seed.
/// </remarks>
internal sealed class SeedList
{
    /// <summary>The largest number of seeds of a list.</summary>
    public const int SeedsMax = 255;

    private readonly NodeId[] _nodes;

    /// <summary>
    /// Creates a list of these nodes, in any order. <paramref name="terms"/>: other settings that all seeds must share; the fingerprint
    /// covers them, too.
    /// </summary>
    /// <exception cref="ArgumentException">There are no nodes, more than <see cref="SeedsMax"/>, the same one twice, or one with the
    /// default id.</exception>
    public SeedList(IEnumerable<NodeId> nodes, ReadOnlySpan<byte> terms = default)
    {
        _nodes = [.. nodes.Order()];
        if (_nodes.Length is 0 or > SeedsMax || _nodes[0] == default || _nodes.Distinct().Count() < _nodes.Length)
        {
            throw new ArgumentException($"A list of seeds has 1 to {SeedsMax} nodes, each once.", nameof(nodes));
        }

        Span<byte> bytes = stackalloc byte[(_nodes.Length + 1) * sizeof(ulong)];
        for (var i = 0; i < _nodes.Length; i++)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(bytes[(i * sizeof(ulong))..], _nodes[i].Value);
        }

        BinaryPrimitives.WriteUInt64LittleEndian(bytes[^sizeof(ulong)..], Fnv1a.Hash(terms));
        Fingerprint = Fnv1a.Hash(bytes);
    }

    /// <summary>The nodes, ascending.</summary>
    public ReadOnlySpan<NodeId> Nodes => _nodes;

    /// <summary>A hash of the nodes and the terms: equal for equal lists, and practically never equal for others.</summary>
    public ulong Fingerprint { get; }

    /// <summary>The first decision of the cluster, which these seeds make.</summary>
    public Instance Instance => new(default, Fingerprint);

    /// <summary>True if the node is on the list.</summary>
    public bool Contains(NodeId node) => Array.BinarySearch(_nodes, node) >= 0;
}
