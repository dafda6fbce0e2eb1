using System.Threading.RateLimiting;

namespace Toystore.RateLimiting;

/// <summary>The decision of a <see cref="ToystoreRateLimiter"/>. Disposing it returns no permits.</summary>
internal sealed class ClusterLease(bool isAcquired) : RateLimitLease
{
    /// <summary>The lease for permits that the cluster has granted.</summary>
    public static readonly ClusterLease Acquired = new(isAcquired: true);

    /// <summary>The answer to a synchronous attempt.</summary>
    public static readonly ClusterLease NotAttempted = new(isAcquired: false)
    {
        Reason = "This limit needs the cluster: call AcquireAsync.",
    };

    /// <inheritdoc/>
    public override bool IsAcquired => isAcquired;

    /// <summary>The time after which a refused request may succeed.</summary>
    public TimeSpan? RetryAfter { get; init; }

    /// <summary>The reason why the cluster did not decide; null if it did.</summary>
    public string? Reason { get; init; }

    /// <inheritdoc/>
    public override IEnumerable<string> MetadataNames =>
        ((string[])[MetadataName.RetryAfter.Name, MetadataName.ReasonPhrase.Name]).Where(name => TryGetMetadata(name, out _));

    /// <inheritdoc/>
    public override bool TryGetMetadata(string metadataName, out object? metadata)
    {
        metadata =
            metadataName == MetadataName.RetryAfter.Name ? RetryAfter
            : metadataName == MetadataName.ReasonPhrase.Name ? Reason
            : null;
        return metadata is not null;
    }
}
