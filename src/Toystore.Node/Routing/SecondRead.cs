using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Jobs;
using Toystore.Node.Requests;

namespace Toystore.Node.Routing;

/// <summary>
/// The rule by which <c>MGET</c> and <c>EXISTS</c> show several keys at one moment without a leader: they read each key twice. If every
/// second read finds what the first has found, all keys had these values between the two passes. Otherwise the request runs again.
/// </summary>
internal static class SecondRead
{
    /// <summary>True if a request has keys that must agree with each other.</summary>
    public static bool AppliesTo(Words request) => request.Count > 2;

    /// <summary>
    /// Returns the first reads that need a second one. A read needs none if nothing has to agree with it, or if it had no majority.
    /// </summary>
    public static List<(Key Key, Sighting First)> NeededBy(IEnumerable<(Key Key, Sighting First)> reads, JobOrder order) =>
        [
            .. reads
                .GroupBy(read => order == JobOrder.All ? default : Slot.Of(read.Key))
                .Select(static together => together.Where(static read => read.First.Kind != SightingKind.Fallback).ToList())
                .Where(static together => together.Count > 1)
                .SelectMany(static together => together),
        ];

    /// <summary>True if a key has not changed between two reads. A value that expires keeps its version, so both are compared.</summary>
    public static bool Confirms(Sighting first, Sighting second) => first.Kind == SightingKind.Ordered && second == first;
}

/// <summary>The result of one read of a key, without its value.</summary>
internal readonly record struct Sighting(SightingKind Kind, ulong Version = 0, bool IsFound = false)
{
    /// <summary>Returns the result of a read that has run by itself.</summary>
    public static Sighting Of(ReadOutcome outcome) =>
        outcome switch
        {
            { MayBeStale: true } or { StandIns: > 0 } => new(SightingKind.Fallback),
            ReadOutcome.Found or ReadOutcome.Invalid { IsCollection: true } => new(SightingKind.Ordered, outcome.Version, IsFound: true),
            ReadOutcome.NotFound => new(SightingKind.Ordered, outcome.Version),
            _ => new(SightingKind.Failed),
        };

    /// <summary>Returns the result of the read with this number, in a batch that has ended.</summary>
    public static Sighting Of(RequestBatch batch, int number, bool isFound) =>
        batch.IsConfirmed(number) ? new(SightingKind.Ordered, batch.VersionOf(number), isFound) : new(SightingKind.Failed);
}

/// <summary>The kinds of <see cref="Sighting"/>.</summary>
internal enum SightingKind : byte
{
    /// <summary>The key could not be read.</summary>
    Failed,

    /// <summary>The key was read without a majority, so the read has no place in the order of commands.</summary>
    Fallback,

    /// <summary>The key was read in order with all writes.</summary>
    Ordered,
}
