using Microsoft.AspNetCore.OutputCaching;

namespace Toystore.Caching.Output;

/// <summary>The requests of this instance that have missed the cache and have not ended. Safe to call from any thread.</summary>
/// <remarks>
/// The middleware hands a running render to later requests for the same response, without asking the store again. A request that comes
/// after an eviction must not get one from before it.
/// </remarks>
internal sealed class RunningRenders
{
    private readonly Lock _lock = new(); // guards the dictionary and its values

    // By the key of the response, then by the versions that its tags had.
    private readonly Dictionary<string, Dictionary<string, int>> _requests = [];

    /// <summary>Notes a miss until its request has ended, and keeps it from sharing a render that began under other versions.</summary>
    public void Add(OutputCacheContext request, string key, IEnumerable<TagVersion> tags)
    {
        var versions = string.Join(' ', tags.Select(static tag => tag.Version).Order());
        lock (_lock)
        {
            var counts = _requests.GetValueOrDefault(key) ?? (_requests[key] = []);
            counts[versions] = counts.GetValueOrDefault(versions) + 1;
            request.AllowLocking &= counts.Count == 1;
        }

        request.HttpContext.Response.OnCompleted(() =>
        {
            Remove(key, versions);
            return Task.CompletedTask;
        });
    }

    private void Remove(string key, string versions)
    {
        lock (_lock)
        {
            var counts = _requests[key];
            if (--counts[versions] == 0)
            {
                counts.Remove(versions);
            }

            if (counts.Count == 0)
            {
                _requests.Remove(key);
            }
        }
    }
}
