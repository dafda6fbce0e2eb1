using System.Security.Cryptography;
using System.Text;
using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Toystore.Core;

namespace Toystore.RateLimiting;

/// <summary>A registered limit on HTTP requests, which has a key and a limiter for each partition.</summary>
internal sealed class RequestLimit(string name, RateLimit limit, Func<HttpContext, string?>? partitionBy, string keyPrefix, bool isGlobal)
{
    private const int PartitionLengthMax = 256;

    private long _nextWarningTicks;

    /// <summary>The name, which is also that of the policy.</summary>
    public string Name => name;

    /// <summary>True if the limit applies to all requests; false if endpoints ask for it by name.</summary>
    public bool IsGlobal => isGlobal;

    /// <summary>Returns the function that finds a request's partition.</summary>
    public Func<HttpContext, RateLimitPartition<string>> Partitioner(IToystore store, ILogger logger)
    {
        Func<string, RateLimiter> create = partition => new ToystoreRateLimiter(store, KeyOf(partition), limit)
        {
            OnFailure = failure => WarnOnceAMinute(logger, failure, IHasClock.Of(store).GetUtcNow()),
        };
        return context => RateLimitPartition.Get(Shorten(partitionBy?.Invoke(context) ?? ""), create);
    }

    // A partition often comes from a header, which can be longer than a key.
    private static string Shorten(string partition) =>
        partition.Length <= PartitionLengthMax ? partition : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(partition)));

    // The name is escaped, so that a partition with a colon cannot reach the key of another limit.
    private Key KeyOf(string partition) => $"{keyPrefix}{Uri.EscapeDataString(name)}:{partition}";

    private void WarnOnceAMinute(ILogger logger, ToystoreException failure, DateTimeOffset now)
    {
        if (Volatile.Read(ref _nextWarningTicks) - now.UtcTicks is <= 0 or > TimeSpan.TicksPerMinute) // the clock may have stepped back
        {
            Volatile.Write(ref _nextWarningTicks, now.UtcTicks + TimeSpan.TicksPerMinute);
            logger.CannotCount(name, limit.AllowWithoutMajority ? "allowed" : "refused", failure);
        }
    }
}
