namespace Toystore;

/// <summary>The writes that one node still owes another region: those on their way, its hints, and those that await a repair.</summary>
/// <param name="Region">The name of the other region.</param>
/// <param name="Writes">The number of writes, each counted once for every owner that lacks it.</param>
/// <param name="OldestSeconds">The age of the oldest, in seconds; 0 if there is none.</param>
public sealed record RegionLag(string Region, long Writes, double OldestSeconds);
