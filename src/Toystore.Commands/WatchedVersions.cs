namespace Toystore.Commands;

/// <summary>
/// The versions (<see cref="OpenKey.Version"/>) that a leader has recently given to <c>WATCH</c>. A version is a hash that any write of its
/// key changes, so none has to be removed. One that is forgotten only costs a needless abort. Safe to call from any thread.
/// </summary>
internal sealed class WatchedVersions
{
    private const int Capacity = 4096;

    private readonly long[] _versions = new long[Capacity];

    /// <summary>Notes a version, in the place of an earlier one.</summary>
    public void Add(long version) => Volatile.Write(ref PlaceOf(version), version);

    /// <summary>True if a version was noted, and is not forgotten.</summary>
    public bool Has(long version) => Volatile.Read(ref PlaceOf(version)) == version;

    private ref long PlaceOf(long version) => ref _versions[(ulong)version % Capacity];
}
