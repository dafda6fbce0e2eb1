using Toystore.Commands;
using Toystore.Core.Placement;

namespace Toystore.Node.Running;

/// <summary>
/// Finds the requests that refresh a key of a marked cache. Such a key may be evicted at any time, so it may also expire 1% early: a
/// refresh that adds less is only a read (<see cref="Keyspace.SkipsSmallRefresh"/>). Sliding expiries send one with every read.
/// </summary>
internal static class CacheRefresh
{
    /// <summary>True if a request is an <c>EXPIRE</c> or <c>PEXPIRE</c> of a key that may be evicted.</summary>
    public static bool Is(StoreCommand command, Words request, CacheMarks? caches) =>
        caches is { IsEmpty: false }
        && command.Name is "expire" or "pexpire"
        && command.Takes(request.Count)
        && caches.IndexOf(request.Database, request.Word(1)) >= 0;
}
