using System.Collections;
using Toystore.Core;
using Toystore.Core.Versions;

namespace Toystore.Node.Quorum;

/// <summary>
/// The keys of a page that this node has listed. A caller on the same node also finds here what the owners reported of each key, and need
/// not read the key for that.
/// </summary>
internal sealed class ListedKeys(IReadOnlyList<ListedKey> listed) : IReadOnlyList<Key>
{
    /// <summary>The keys in the same order, with what their owners reported.</summary>
    public IReadOnlyList<ListedKey> Listed => listed;

    /// <inheritdoc/>
    public int Count => listed.Count;

    /// <inheritdoc/>
    public Key this[int index] => listed[index].Key;

    /// <inheritdoc/>
    public IEnumerator<Key> GetEnumerator() => listed.Select(static each => each.Key).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}

/// <summary>A key of a listing, with the merged content of its owners, but without the bytes of the values.</summary>
/// <param name="Key">The key.</param>
/// <param name="Container">The versions of the key; empty if no owner that answered can read its record.</param>
/// <param name="Values">The number of values that the key shows; 0 if only a read can tell.</param>
internal readonly record struct ListedKey(Key Key, Container Container, int Values);
