using Toystore.Core.Versions;

namespace Toystore.Core.Healing;

/// <summary>
/// A summary of a record for scans, read from the bytes of its container without creating one: the hash of its versions, and the floor from
/// which on something of it may be swept.
/// </summary>
internal ref struct RecordGlance : IContainerVisitor
{
    private const int EntriesMax = 64;

    private readonly KeyHash _key;
    private ulong _hash;
    private ulong _unnamed; // a bit for each entry of the context for which no version has been seen yet
    private int _entries;
    private int _versions;
    private bool _endsOrLost;
    private UnixTime? _shownUntil; // the latest expiry of those values that expire
    private bool _showsForEver;
    private bool _hasHead;
    private bool _hasValue;
    private PackedRange _packed;

    private RecordGlance(KeyHash key) => _key = key;

    /// <summary>The hash of the record's versions, as in <see cref="VersionsHash.Of(KeyHash, Container)"/>.</summary>
    public readonly VersionsHash Versions => VersionsHash.End(_hash, _versions + _packed.Count, _packed.Digest);

    /// <summary>The highest reading that the record's context lists or covers.</summary>
    public HybridTime Listed { get; private set; }

    /// <summary>The condition under which something of the record may be swept.</summary>
    public readonly GlanceSweep Sweep =>
        _entries > EntriesMax ? GlanceSweep.Unclear
        : _versions == 0 || _unnamed != 0 || (_packed.Count > 0 && !_hasHead) ? GlanceSweep.WhenListed
        : _versions == 1 && !_endsOrLost ? GlanceSweep.Never
        : GlanceSweep.Unclear;

    /// <summary>True if the record has several versions.</summary>
    public readonly bool IsSplit => _versions > 1;

    /// <summary>True if the record has versions, and all of them are tombstones.</summary>
    internal readonly bool IsTombstone => _versions > 0 && !_hasValue;

    /// <summary>The moment until which the last write shows a value, as in <see cref="TreeChange.Shows"/>.</summary>
    public UnixTime Shows { get; private set; }

    /// <summary>True if any version shows a value at <paramref name="now"/>, whatever the conflict policy.</summary>
    public readonly bool ShowsAt(UnixTime now) => _showsForEver || _shownUntil > now;

    /// <summary>
    /// Reads a container that takes up all of <paramref name="bytes"/>. False for bytes that <see cref="ContainerCodec.TryRead"/> would
    /// refuse.
    /// </summary>
    public static bool TryRead(KeyHash key, ReadOnlySpan<byte> bytes, out RecordGlance glance)
    {
        glance = new RecordGlance(key);
        var isSound = ContainerCodec.TryWalkAll(bytes, ref glance, out var packed);
        glance._packed = packed;
        return isSound;
    }

    void IContainerVisitor.Begin(HybridTime floor, int entries, int versions)
    {
        Listed = floor;
        _entries = entries;
        _versions = versions;
        _unnamed = entries == EntriesMax ? ulong.MaxValue : (1UL << entries) - 1;
        _hash = VersionsHash.Begin(_key);
    }

    void IContainerVisitor.See(int entry, Dot seen)
    {
        if (seen.Time > Listed)
        {
            Listed = seen.Time;
        }
    }

    void IContainerVisitor.Live(in WalkedVersion version)
    {
        _hash = VersionsHash.Next(_hash, version.Dot);
        _unnamed &= version.Entry < _entries ? ~(1UL << version.Entry) : ulong.MaxValue;
        _hasHead |= version.Kind == ValueKind.Collection;
        _hasValue |= version.Kind != ValueKind.Tombstone;
        _endsOrLost |= version.Kind == ValueKind.Tombstone || version.ExpiresAt is not null;
        Shows = TreeChange.UntilOf(version.Kind, version.ExpiresAt); // the last version is the last write
        if (version.Kind is not (ValueKind.Tombstone or ValueKind.Element))
        {
            _showsForEver |= version.ExpiresAt is null;
            if (version.ExpiresAt > _shownUntil || _shownUntil is null)
            {
                _shownUntil = version.ExpiresAt;
            }
        }
    }
}

/// <summary>The condition under which something of a record may be swept, as far as a glance tells.</summary>
internal enum GlanceSweep
{
    /// <summary>Never, unless the record changes.</summary>
    Never = 0,

    /// <summary>Possible once the floor has reached the highest reading that the record lists.</summary>
    WhenListed = 1,

    /// <summary>Unclear without a look at the whole container.</summary>
    Unclear = 2,
}
