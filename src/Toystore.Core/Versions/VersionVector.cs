namespace Toystore.Core.Versions;

/// <summary>
/// The writes that a holder has seen: a set of dots that, for each actor, includes all earlier ones. Stored as a floor, up to which it has
/// every dot of every actor, and the highest dot of each actor that has one above the floor. Sorted by actor, immutable; <c>default</c> is
/// empty.
/// </summary>
/// <remarks>
/// Without the floor, the vector would gain an entry with every process that ever wrote the key. docs/protocols/floors.md explains where a
/// floor comes from.
/// </remarks>
internal readonly struct VersionVector : IEquatable<VersionVector>
{
    private const int LinearMax = 8; // healthy vectors have a handful of entries; the binary search is for hostile ones

    private readonly Dot[]? _entries;

    private VersionVector(HybridTime floor, Dot[]? entries)
    {
        Floor = floor;
        _entries = entries;
    }

    /// <summary>The reading up to which, itself included, every dot is covered, whichever actor minted it.</summary>
    public HybridTime Floor { get; }

    /// <summary>The highest dot of each actor that has one above the floor, sorted by actor.</summary>
    public ReadOnlySpan<Dot> Entries => _entries;

    /// <summary>True if the vector covers nothing.</summary>
    public bool IsEmpty => Floor.Value == 0 && Entries.IsEmpty;

    /// <summary>The highest dot above the floor, by <see cref="Dot.CompareTo"/>; <c>default</c> if there is none.</summary>
    public Dot Highest
    {
        get
        {
            var highest = default(Dot);
            foreach (var entry in Entries)
            {
                if (entry.CompareTo(highest) > 0)
                {
                    highest = entry;
                }
            }

            return highest;
        }
    }

    /// <summary>Returns a vector that covers exactly one actor, up to <paramref name="dot"/>.</summary>
    public static VersionVector Of(Dot dot) => new(default, [dot]);

    /// <summary>Returns a vector that covers every dot up to and including <paramref name="floor"/>.</summary>
    public static VersionVector UpTo(HybridTime floor) => new(floor, null);

    /// <summary>
    /// Creates a vector from these entries, without copying them. False unless they ascend strictly by actor and are all above the floor.
    /// </summary>
    internal static bool TryFromSorted(HybridTime floor, Dot[] entries, out VersionVector vector)
    {
        vector = default;
        for (var i = 0; i < entries.Length; i++)
        {
            if (entries[i].Time <= floor || (i > 0 && entries[i - 1].Actor.CompareTo(entries[i].Actor) >= 0))
            {
                return false;
            }
        }

        vector = new VersionVector(floor, entries.Length == 0 ? null : entries);
        return true;
    }

    /// <summary>The reading up to which every dot of <paramref name="actor"/> is covered: at least the floor.</summary>
    public HybridTime this[ActorId actor] => IndexOf(actor) is >= 0 and var at ? _entries![at].Time : Floor;

    /// <summary>True if the vector covers the write named <paramref name="dot"/>.</summary>
    public bool Covers(Dot dot) => dot.Time <= Floor || this[dot.Actor] >= dot.Time;

    /// <summary>True if the vector covers everything that <paramref name="other"/> covers.</summary>
    public bool Covers(VersionVector other) => Floor >= other.Floor && CoversEntriesOf(other);

    /// <summary>True if the vector covers every entry that <paramref name="other"/> has above its floor.</summary>
    public bool CoversEntriesOf(VersionVector other)
    {
        foreach (var entry in other.Entries)
        {
            if (!Covers(entry))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Returns this vector, extended by <paramref name="dot"/>; itself if that is already covered.</summary>
    public VersionVector With(Dot dot)
    {
        if (Covers(dot))
        {
            return this;
        }

        if (IndexOf(dot.Actor) is not (>= 0 and var at))
        {
            return Join(Of(dot));
        }

        Dot[] entries = [.. Entries];
        entries[at] = dot;
        return new VersionVector(Floor, entries);
    }

    /// <summary>Returns a vector that covers what either covers; one of the two, without allocating, if it covers the other.</summary>
    public VersionVector Join(VersionVector other)
    {
        if (Covers(other))
        {
            return this;
        }

        if (other.Covers(this))
        {
            return other;
        }

        if (Floor != other.Floor)
        {
            return Floor > other.Floor ? Join(other.Under(Floor)) : Under(other.Floor).Join(other);
        }

        ReadOnlySpan<Dot> left = Entries,
            right = other.Entries;
        var joined = new Dot[CountDistinctActors(left, right)];
        int l = 0,
            r = 0;
        for (var i = 0; i < joined.Length; i++)
        {
            var order =
                l == left.Length ? 1
                : r == right.Length ? -1
                : left[l].Actor.CompareTo(right[r].Actor);
            joined[i] =
                order < 0 ? left[l]
                : order > 0 ? right[r]
                : left[l].Time >= right[r].Time ? left[l]
                : right[r];
            l += order <= 0 ? 1 : 0;
            r += order >= 0 ? 1 : 0;
        }

        return new VersionVector(Floor, joined);
    }

    // A separate method, so that the lambda's closure is allocated only if there are entries to leave out.
    private static Dot[] Above(Dot[] entries, HybridTime floor) => Array.FindAll(entries, entry => entry.Time > floor);

    /// <summary>
    /// Returns this vector, extended by every dot up to and including <paramref name="floor"/>; itself if the floor is already that high.
    /// </summary>
    public VersionVector Under(HybridTime floor)
    {
        if (floor <= Floor)
        {
            return this;
        }

        var above = 0;
        foreach (var entry in Entries)
        {
            above += entry.Time > floor ? 1 : 0;
        }

        return new VersionVector(
            floor,
            above == 0 ? null
                : above == Entries.Length ? _entries
                : Above(_entries!, floor)
        );
    }

    /// <inheritdoc/>
    public bool Equals(VersionVector other) => Floor == other.Floor && Entries.SequenceEqual(other.Entries);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is VersionVector other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Floor, Highest);

    /// <summary>True if floor and entries are equal.</summary>
    public static bool operator ==(VersionVector left, VersionVector right) => left.Equals(right);

    /// <summary>True if the floors or the entries differ.</summary>
    public static bool operator !=(VersionVector left, VersionVector right) => !left.Equals(right);

    /// <inheritdoc/>
    public override string ToString() =>
        "{" + (Floor.Value == 0 ? "" : $"all to {Floor}{(Entries.IsEmpty ? "" : ", ")}") + string.Join(", ", _entries ?? []) + "}";

    /// <summary>Returns the position of the actor in <see cref="Entries"/>; negative if it has none.</summary>
    internal int IndexOf(ActorId actor) => IndexOf(Entries, actor);

    /// <summary>Returns the position of an actor among entries that are sorted by actor; negative if it has none.</summary>
    internal static int IndexOf(ReadOnlySpan<Dot> entries, ActorId actor)
    {
        int low = 0,
            high = entries.Length - 1;
        while (high - low >= LinearMax)
        {
            var middle = (low + high) >>> 1;
            var order = entries[middle].Actor.CompareTo(actor);
            if (order < 0)
            {
                low = middle + 1;
            }

            if (order >= 0)
            {
                high = middle;
            }
        }

        for (var i = low; i <= high; i++)
        {
            if (entries[i].Actor == actor)
            {
                return i;
            }
        }

        return -1;
    }

    private static int CountDistinctActors(ReadOnlySpan<Dot> left, ReadOnlySpan<Dot> right)
    {
        int l = 0,
            r = 0,
            count = 0;
        while (l < left.Length && r < right.Length)
        {
            var order = left[l].Actor.CompareTo(right[r].Actor);
            l += order <= 0 ? 1 : 0;
            r += order >= 0 ? 1 : 0;
            count++;
        }

        return count + (left.Length - l) + (right.Length - r);
    }
}
