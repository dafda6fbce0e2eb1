namespace Toystore.Commands;

/// <summary>
/// The versions (<see cref="OpenKey.Version"/>) that a leader has given to <c>WATCH</c> in the last 30 s. A version is a hash that any
/// write of its key changes. One that is forgotten only costs a needless abort. Safe to call from any thread.
/// </summary>
internal sealed class WatchedVersions
{
    private const int Capacity = 4096;

    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(30);

    private readonly Watch?[] _watches = new Watch?[Capacity];

    /// <summary>Notes a version, in the place of an earlier one.</summary>
    public void Add(long version, DateTimeOffset now) => Volatile.Write(ref PlaceOf(version), new Watch(version, now + Lifetime));

    /// <summary>True if a version was noted, and is not forgotten.</summary>
    public bool Has(long version, DateTimeOffset now) =>
        Volatile.Read(ref PlaceOf(version)) is { } watch && watch.Version == version && now < watch.Until;

    private ref Watch? PlaceOf(long version) => ref _watches[(ulong)version % Capacity];

    private sealed record Watch(long Version, DateTimeOffset Until);
}
