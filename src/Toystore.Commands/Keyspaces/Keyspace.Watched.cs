using Toystore.Core;

namespace Toystore.Commands;

/// <content>
/// Spares keys the writes that change nothing, since any write aborts a <c>WATCH</c>.
/// <para>
/// Such a write still has to outlast an earlier one that the other side of a partition has made. That one is on some owner or stand-in. So
/// a command skips its write only if <see cref="MaySkipWrite"/> finds none. That costs more than the write, so most commands first ask
/// <see cref="IsWatched"/>. Those of several keys do not.
/// </para>
/// </content>
internal sealed partial class Keyspace
{
    /// <summary>The versions that clients watch; null if none can.</summary>
    public WatchedVersions? Watched { get; set; }

    /// <summary>True if a client may be watching a key, and no command has changed it since.</summary>
    public bool IsWatched(Key key) => Watched is { } watched && this[key] is { Changes: 0 } open && watched.Has(open.Version, Now);

    /// <summary>
    /// True if a write that changes nothing can be left out, because no member holds a write that this node lacks.
    /// <paramref name="elements"/>: those that it would write again; null for one that is new, or gets another value.
    /// </summary>
    /// <exception cref="QueryNeededException">The members have to be asked.</exception>
    public bool MaySkipWrite(Key key, params List<Element?> elements) =>
        Watched is not null
        && this[key] is { Changes: 0 } open
        && !elements.Contains(null)
        && Results.IsUpToDate(new Query.UpToDate(open, [.. elements.OfType<Element>()]));
}
