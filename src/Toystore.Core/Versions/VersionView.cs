namespace Toystore.Core.Versions;

/// <summary>
/// The context and the live dots of a <see cref="Container"/> or a <see cref="PlainContainer"/>, so that one rule can judge both. A
/// <see cref="VersionVector"/> is seen as a context without live dots.
/// </summary>
internal readonly ref struct VersionView
{
    private readonly ReadOnlySpan<Sibling> _siblings;
    private readonly ReadOnlySpan<Dot> _dots;
    private readonly PackedElements? _packed;

    public VersionView(HybridTime floor, ReadOnlySpan<Dot> entries, ReadOnlySpan<Dot> live)
    {
        Floor = floor;
        Entries = entries;
        _dots = live;
    }

    private VersionView(VersionVector context, ReadOnlySpan<Sibling> siblings, PackedElements? packed)
    {
        Floor = context.Floor;
        Entries = context.Entries;
        _siblings = siblings;
        _packed = packed;
    }

    /// <summary>The floor of the context (<see cref="VersionVector.Floor"/>).</summary>
    public HybridTime Floor { get; }

    /// <summary>The entries of the context (<see cref="VersionVector.Entries"/>).</summary>
    public ReadOnlySpan<Dot> Entries { get; }

    /// <summary>The packed elements. The view of a plain container has none.</summary>
    public PackedElements Packed => _packed ?? PackedElements.None;

    /// <summary>The number of live dots, without those of packed elements.</summary>
    public int LiveCount => _siblings.Length + _dots.Length;

    /// <summary>The highest reading that the context lists or covers.</summary>
    public HybridTime Listed
    {
        get
        {
            var listed = Floor;
            foreach (ref readonly var entry in Entries)
            {
                if (entry.Time > listed)
                {
                    listed = entry.Time;
                }
            }

            return listed;
        }
    }

    /// <summary>The reading up to which the context covers every dot of an actor: at least the floor.</summary>
    public HybridTime this[ActorId actor] => VersionVector.IndexOf(Entries, actor) is >= 0 and var at ? Entries[at].Time : Floor;

    public static implicit operator VersionView(Container container) => new(container.Context, container.Siblings, container.Packed);

    public static implicit operator VersionView(VersionVector context) => new(context, default, null);

    /// <summary>Returns a live dot, in ascending order.</summary>
    public Dot LiveAt(int index) => _dots.IsEmpty ? _siblings[index].Dot : _dots[index];

    /// <summary>True if the context covers a write.</summary>
    public bool Covers(in Dot dot) => dot.Time <= Floor || this[dot.Actor] >= dot.Time;

    /// <summary>True if a write is live.</summary>
    public bool Holds(in Dot dot)
    {
        for (var index = 0; index < LiveCount; index++)
        {
            if (LiveAt(index) == dot)
            {
                return true;
            }
        }

        return false;
    }
}
