using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.RateLimiting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Toystore.RateLimiting;

/// <summary>Adds the registered limits to the middleware's options, after the application has set its own.</summary>
internal sealed class MiddlewareSetup(IToystore store, IEnumerable<RequestLimit> limits, ILogger<ToystoreRateLimiter> logger)
    : IPostConfigureOptions<RateLimiterOptions>
{
    /// <inheritdoc/>
    public void PostConfigure(string? name, RateLimiterOptions options)
    {
        List<PartitionedRateLimiter<HttpContext>> global = options.GlobalLimiter is { } own ? [own] : [];
        foreach (var limit in limits)
        {
            if (limit.IsGlobal)
            {
                global.Add(PartitionedRateLimiter.Create(limit.Partitioner(store, logger)));
            }
            else
            {
                options.AddPolicy(limit.Name, limit.Partitioner(store, logger));
            }
        }

        if (global.Count > 0)
        {
            options.GlobalLimiter = new AsyncOnlyLimiter(PartitionedRateLimiter.CreateChained([.. global]));
        }

        var onRejected = options.OnRejected;
        options.OnRejected = async (context, cancellationToken) =>
        {
            await ToystoreRateLimiter.OnRejected(context, cancellationToken);
            await (onRejected?.Invoke(context, cancellationToken) ?? default);
        };
    }

    // The middleware tries the global and the endpoint's limiter synchronously, and asks both again if either fails. A cluster limiter
    // always fails the first try, so an in-memory global limiter would count each request twice.
    private sealed class AsyncOnlyLimiter(PartitionedRateLimiter<HttpContext> inner) : PartitionedRateLimiter<HttpContext>
    {
        public override RateLimiterStatistics? GetStatistics(HttpContext resource) => inner.GetStatistics(resource);

        protected override RateLimitLease AttemptAcquireCore(HttpContext resource, int permitCount) => ClusterLease.NotAttempted;

        protected override ValueTask<RateLimitLease> AcquireAsyncCore(
            HttpContext resource,
            int permitCount,
            CancellationToken cancellationToken
        ) => inner.AcquireAsync(resource, permitCount, cancellationToken);
    }
}
