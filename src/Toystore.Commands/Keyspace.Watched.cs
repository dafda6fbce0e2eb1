namespace Toystore.Commands;

/// <content>
/// Spares watched keys the writes that change nothing, since any write aborts a <c>WATCH</c>.
/// <para>
/// <c>SADD</c> and <c>ZADD</c> write a member again although it is there, so that it outlasts a removal that the other side of a partition
/// has made. Such a removal is on some owner. So if all owners have the member, the write is needless. Asking them costs more than the
/// write, which is why only watched keys get that.
/// </para>
/// </content>
internal sealed partial class Keyspace
{
    /// <summary>The versions that clients watch; null if none can.</summary>
    public WatchedVersions? Watched { get; set; }

    /// <summary>True if a client may be watching a collection, and no command has changed it since.</summary>
    public bool IsWatched(Collection collection) => collection.OpenAs is { Changes: 0 } key && Watched?.Has(key.Version) == true;

    /// <summary>
    /// True if a merging write need not write its members. <paramref name="unchanged"/>: the element of each; null for one that is new, or
    /// gets another value.
    /// </summary>
    /// <exception cref="QueryNeededException">The owners have to be asked.</exception>
    public bool MaySkipWrite(Collection collection, List<Element?> unchanged) =>
        !unchanged.Contains(null) && Results.AreOnAllOwners(new Query.Owners(collection.OpenAs!, [.. unchanged.OfType<Element>()]));
}
