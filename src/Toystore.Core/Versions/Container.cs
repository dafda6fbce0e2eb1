namespace Toystore.Core.Versions;

/// <summary>All that is known about one key: a dotted causal container (Gonçalves et al., DottedDB).</summary>
/// <remarks>
/// <para>
/// A container has the live values, each with the dot of its write, and a context: every write that it has seen, whether the value is still
/// live or was replaced. A value is dropped when, and only when, a client that had seen it writes or deletes:
/// </para>
/// <code>
/// A: {x@a1} ctx{a1}         a client reads x, writes y with that context through A:  {y@a5}       ctx{a5}
///                           another writes z without having read, through B:         {x@a1, z@b3} ctx{a1,b3}
/// merge                     x is in the context of the left and not alive there, so it goes; y and z had not seen each other:  {y@a5,
/// z@b3} ctx{a5,b3}
/// </code>
/// <para>
/// A delete is a write, too: it replaces what it has seen with a <see cref="ValueKind.Tombstone"/>, whose dot takes part in the order of
/// writes and in digests. Dots of one key are not contiguous, since an actor has one clock for all its keys, so they are listed explicitly:
/// the compact DVVSet, which counts backwards from a length, would be wrong here. Also rejected: version vectors with client ids (they grow
/// forever), and with server ids alone (two writers through one server look ordered).
/// </para>
/// <para>
/// The context's floor covers all writes up to a reading without listing them: each is live here or was replaced. Once the floor has passed
/// all that a container lists, tombstones carry no more information, and are swept.
/// </para>
/// <para>The elements of a small collection are live versions too, but are kept apart from the siblings, in <see cref="Packed"/>.</para>
/// <para>Invariant: the context covers every live dot. Siblings are sorted by dot, ascending. Immutable.</para>
/// </remarks>
internal sealed class Container
{
    /// <summary>The container of a key of which nothing is known.</summary>
    public static readonly Container Empty = new([], default, PackedElements.None);

    private readonly Sibling[] _siblings;

    private Container(Sibling[] siblings, VersionVector context, PackedElements packed)
    {
        _siblings = siblings;
        Context = context;
        Packed = packed;
    }

    /// <summary>The live values, ascending by dot: the last one wins where one must.</summary>
    public ReadOnlySpan<Sibling> Siblings => _siblings;

    /// <summary>Every write that this container has seen.</summary>
    public VersionVector Context { get; }

    /// <summary>The live elements of a small collection.</summary>
    internal PackedElements Packed { get; }

    /// <summary>True if every version is a string or a tombstone, and none belongs to a collection or to a counter that merges.</summary>
    public bool HasOnlyStrings => Packed.IsEmpty && Array.TrueForAll(_siblings, static sibling => sibling.Kind <= ValueKind.Tombstone);

    /// <summary>True if the container is empty: it knows of no write above the floor, and no write below it is live.</summary>
    public bool IsEmpty => _siblings.Length == 0 && Context.Entries.IsEmpty && Packed.IsEmpty;

    /// <summary>True if something was written, and all of it was deleted.</summary>
    public bool IsTombstone
    {
        get
        {
            foreach (var sibling in _siblings)
            {
                if (sibling.Kind != ValueKind.Tombstone)
                {
                    return false;
                }
            }

            return !IsEmpty;
        }
    }

    /// <summary>
    /// A hash of the live dots, tombstones included, in no order: equal for two containers that hold the same versions (to 2^-64), whatever
    /// their contexts. 0 without live dots, so that a deleted key differs from one that was never written.
    /// </summary>
    public ulong Digest
    {
        get
        {
            var digest = Packed.Digest;
            foreach (var sibling in _siblings)
            {
                digest ^= DotHash.Of(sibling.Dot);
            }

            return digest;
        }
    }

    /// <summary>Returns the container of a key without a record, in a slot with this floor.</summary>
    public static Container Absent(HybridTime floor) =>
        floor.Value == 0 ? Empty : new Container([], VersionVector.UpTo(floor), PackedElements.None);

    /// <summary>Creates a container from these parts, without copying them. False if they break the invariant.</summary>
    internal static bool TryCreate(Sibling[] siblings, VersionVector context, out Container container) =>
        TryCreate(siblings, context, PackedElements.None, out container);

    /// <summary>Creates a container with packed elements, whose dots the context has to cover. False as for one without.</summary>
    internal static bool TryCreate(Sibling[] siblings, VersionVector context, PackedElements packed, out Container container)
    {
        container = Empty;
        for (var i = 0; i < siblings.Length; i++)
        {
            if (
                siblings[i].Dot.Time.Value == 0
                || !context.Covers(siblings[i].Dot)
                || (i > 0 && siblings[i - 1].Dot.CompareTo(siblings[i].Dot) >= 0)
            )
            {
                return false;
            }
        }

        container = context.IsEmpty ? Empty : new Container(siblings, context, packed);
        return true;
    }

    /// <summary>
    /// Returns this container with the knowledge that a slot's floor adds: every write up to <paramref name="floor"/> is live here or was
    /// replaced. Returns itself if it knows that already.
    /// </summary>
    public Container Under(HybridTime floor) => floor <= Context.Floor ? this : new Container(_siblings, Context.Under(floor), Packed);

    /// <summary>
    /// Returns the smallest container that knows what both know: commutative, associative, idempotent. A value stays live if both hold it,
    /// or if the container that lacks it has not seen it. Returns one of the two, without allocating, if that one already knows everything.
    /// </summary>
    public Container Merge(Container other)
    {
        if (ReferenceEquals(this, other))
        {
            return this;
        }

        var (shared, onlyHere, onlyThere) = Unite(other, default);
        if (shared + onlyHere == _siblings.Length && onlyThere == 0 && Context.Covers(other.Context) && KeepsPackedWith(other))
        {
            return this;
        }

        if (shared + onlyThere == other._siblings.Length && onlyHere == 0 && other.Context.Covers(Context) && other.KeepsPackedWith(this))
        {
            return other;
        }

        var count = shared + onlyHere + onlyThere;
        Sibling[] merged = count == 0 ? [] : new Sibling[count];
        Unite(other, merged);
        return new Container(merged, Context.Join(other.Context), Packed.Merge(Context, other.Packed, other.Context));
    }

    /// <summary>
    /// Returns this container after a write by a client that had seen <paramref name="seen"/>: the write replaces what that covers, and is
    /// concurrent with the rest. The dot must be new to both, or the write would be acknowledged but never live.
    /// </summary>
    public Container Put(Sibling sibling, VersionVector seen) => Put(sibling, seen, packed: null);

    /// <summary>
    /// Returns this container after a write that may keep some of the packed elements that it has seen, and add others. Elements that it
    /// has not seen stay, and those that were removed here meanwhile do not come back.
    /// </summary>
    internal Container Put(Sibling sibling, VersionVector seen, PackedWrite? packed)
    {
        Invariant.Require(!Context.Covers(sibling.Dot) && !seen.Covers(sibling.Dot), "a dot is minted once, and above every floor");

        // Not a merge with ({sibling}, seen + dot): a vector covers all earlier dots of an actor, so that would claim that the writer had
        // seen this actor's earlier writes, and drop them.
        var replaced = 0;
        foreach (var live in _siblings)
        {
            replaced += seen.Covers(live.Dot) ? 1 : 0;
        }

        var siblings = new Sibling[_siblings.Length - replaced + 1];
        var count = 0;
        foreach (var live in _siblings)
        {
            if (!seen.Covers(live.Dot))
            {
                siblings[count++] = live;
            }
        }

        for (; count > 0 && siblings[count - 1].Dot.CompareTo(sibling.Dot) > 0; count--)
        {
            siblings[count] = siblings[count - 1];
        }

        siblings[count] = sibling;
        var written = packed?.At(sibling.Dot) ?? PackedElements.None;
        return new Container(siblings, Context.Join(seen).With(sibling.Dot), written.Merge(seen, Packed, Context));
    }

    /// <summary>
    /// Returns this container without versions that no client will see again: tombstones, values that expired before
    /// <paramref name="expired"/> and, where the last write wins, the versions that lost. Sweeps nothing before the floor has passed all
    /// writes listed here: then every owner has them, and no dot is needed to say that they are gone. Returns itself if there is nothing to
    /// sweep. Packed elements go with the last head.
    /// </summary>
    /// <remarks>
    /// A tombstone or an expired value stays as long as there is an earlier value: last-write-wins would show that value again. Nor is a
    /// tombstone swept while any write is listed above the floor: a delete by a node whose clock is behind may have a lower dot than the
    /// write it deletes, and the record would look absent while it still knows something that others do not (docs/protocols/floors.md).
    /// </remarks>
    public Container Swept(UnixTime expired, bool lastWriteWins)
    {
        var swept = WithSiblingsSwept(expired, lastWriteWins);
        return Packed.IsEmpty || !Context.Entries.IsEmpty || swept.Has(ValueKind.Collection)
            ? swept
            : new Container(swept._siblings, Context, PackedElements.None).WithSiblingsSwept(expired, lastWriteWins);
    }

    private Container WithSiblingsSwept(UnixTime expired, bool lastWriteWins)
    {
        // A tombstone or an expired value beside a counter says that the counter's own value has gone, whichever has the later dot.
        if (!Context.Entries.IsEmpty || HasVisibleCounter(expired))
        {
            return this;
        }

        // The expiry of one head may count for a concurrent one that has none, so they go together.
        if (HasHead(expired, isVisible: true) && HasHead(expired, isVisible: false))
        {
            return this;
        }

        // Heads and elements of collections merge by rules of their own, whatever the policy of their prefix.
        lastWriteWins &= HasOnlyStrings;
        var kept = new List<Sibling>(_siblings.Length);
        foreach (var sibling in _siblings)
        {
            if (lastWriteWins)
            {
                kept.Clear();
            }

            if (sibling.IsVisible(expired) || kept.Count > 0)
            {
                kept.Add(sibling);
            }
        }

        return kept.Count == _siblings.Length ? this : new Container([.. kept], Context, Packed);
    }

    private bool KeepsPackedWith(Container other) => Packed.Survives(Context, other.Packed, other.Context);

    private bool HasHead(UnixTime now, bool isVisible) =>
        Has(ValueKind.Collection)
        && Array.Exists(_siblings, sibling => sibling.Kind == ValueKind.Collection && sibling.IsVisible(now) == isVisible);

    private bool HasVisibleCounter(UnixTime now) =>
        Array.Exists(_siblings, sibling => sibling.Kind == ValueKind.Counter && sibling.IsVisible(now));

    /// <summary>Returns this container without some versions, which the floor has passed and which no owner will show again.</summary>
    internal Container Without(Predicate<Sibling> isGone) =>
        new(Array.FindAll(_siblings, sibling => sibling.Dot.Time > Context.Floor || !isGone(sibling)), Context, Packed);

    /// <summary>Returns this container without the versions after one of its own. A merge with it removes them from any copy.</summary>
    internal Container UpTo(Sibling last) => new(_siblings[..(Array.IndexOf(_siblings, last) + 1)], Context, Packed);

    /// <summary>True if a live version is of this kind.</summary>
    internal bool Has(ValueKind kind)
    {
        foreach (var sibling in _siblings)
        {
            if (sibling.Kind == kind)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// The version that last-write-wins shows: the live sibling with the highest dot, which may be a tombstone or expired. Null if there is
    /// none.
    /// </summary>
    public Sibling? LastWrite => _siblings.Length > 0 ? _siblings[^1] : null;

    /// <summary>
    /// Returns the same knowledge without the values' bytes: to compare and merge with others of this kind, never to store.
    /// </summary>
    public Container WithoutValues()
    {
        var bare = new Sibling[_siblings.Length];
        for (var i = 0; i < bare.Length; i++)
        {
            bare[i] = new Sibling(_siblings[i].Dot, default, null, _siblings[i].ExpiresAt, null, _siblings[i].Kind);
        }

        return new Container(bare, Context, PackedElements.WithoutValues(Packed.Bytes.Span));
    }

    /// <summary>Returns this container with other bytes for the values, one for each sibling in order; a tombstone has none.</summary>
    public Container WithValues(ReadOnlySpan<ReadOnlyMemory<byte>> values)
    {
        Invariant.Require(values.Length == _siblings.Length, "every sibling has a value");
        var siblings = new Sibling[values.Length];
        for (var i = 0; i < siblings.Length; i++)
        {
            siblings[i] = _siblings[i].WithValue(values[i]);
        }

        return new Container(siblings, Context, Packed);
    }

    /// <inheritdoc/>
    public override string ToString() =>
        "[" + string.Join(", ", _siblings.Select(s => s.Dot)) + "] " + Context + (Packed.IsEmpty ? "" : $" and {Packed.Count} packed");

    /// <summary>
    /// Merges the two sorted lists of siblings: counts the siblings that stay live, and writes them to <paramref name="merged"/> unless
    /// that is empty.
    /// </summary>
    private (int Shared, int OnlyHere, int OnlyThere) Unite(Container other, Span<Sibling> merged)
    {
        int shared = 0,
            onlyHere = 0,
            onlyThere = 0,
            l = 0,
            r = 0;
        while (l < _siblings.Length || r < other._siblings.Length)
        {
            var order =
                l == _siblings.Length ? 1
                : r == other._siblings.Length ? -1
                : _siblings[l].Dot.CompareTo(other._siblings[r].Dot);
            var sibling = order <= 0 ? _siblings[l] : other._siblings[r];
            l += order <= 0 ? 1 : 0;
            r += order >= 0 ? 1 : 0;
            if ((order < 0 && other.Context.Covers(sibling.Dot)) || (order > 0 && Context.Covers(sibling.Dot)))
            {
                continue;
            }

            if (!merged.IsEmpty)
            {
                merged[shared + onlyHere + onlyThere] = sibling;
            }

            shared += order == 0 ? 1 : 0;
            onlyHere += order < 0 ? 1 : 0;
            onlyThere += order > 0 ? 1 : 0;
        }

        return (shared, onlyHere, onlyThere);
    }
}
