using System.Globalization;
using System.Runtime.CompilerServices;
using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.RateLimiting;
using Toystore.Core;

namespace Toystore.RateLimiting;

/// <summary>A rate limiter that shares its permits with all limiters of the same key, in any process. Thread-safe.</summary>
/// <remarks>
/// Call <see cref="RateLimiter.AcquireAsync"/>, which asks the cluster and never queues. <see cref="RateLimiter.AttemptAcquire"/> must not
/// block, so it always fails. The state is in the cluster, so disposing a limiter changes nothing.
/// </remarks>
public sealed class ToystoreRateLimiter : RateLimiter
{
    private static readonly TimeSpan RetryAfterFailure = TimeSpan.FromSeconds(1);

    // A refusal is repeated without asking for up to this long, so that a flood of requests does not reach the cluster.
    private static readonly TimeSpan RefusalAgeMax = TimeSpan.FromSeconds(1);

    // A partitioned limiter has one of these for each caller, and all of them have to learn of an outage together.
    private static readonly ConditionalWeakTable<IToystore, OutageProbe> Outages = [];

    private readonly IToystore _store;
    private readonly OutageProbe? _outage; // null unless requests are allowed in an outage
    private readonly Key _key;
    private readonly RateLimit _limit;
    private readonly TimeProvider _time;

    private volatile Refusal? _lastRefusal;
    private long _lastUsed;
    private long _available;
    private long _acquired;
    private long _refused;

    /// <summary>Creates a limiter that counts under <paramref name="key"/>. The key expires whenever all permits are back.</summary>
    public ToystoreRateLimiter(IToystore store, Key key, RateLimit limit)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(limit);
        _store = store;
        _key = key.Length > 0 ? key : throw new ArgumentException("A rate limiter needs a key.", nameof(key));
        _limit = limit;
        _time = IHasClock.Of(store);
        _outage = limit.AllowWithoutMajority ? Outages.GetValue(store, _ => new OutageProbe(_time)) : null;
        _lastUsed = _time.GetTimestamp();
        _available = limit.PermitLimit;
    }

    /// <summary>
    /// The handler that gives a request which this kind of limiter has refused its status and <c>Retry-After</c>. Return it from the
    /// <c>OnRejected</c> of a policy class: the middleware calls no other handler for a policy that is passed as an object.
    /// </summary>
    public static Func<OnRejectedContext, CancellationToken, ValueTask> OnRejected { get; } =
        static (context, _) =>
        {
            DescribeRefusal(context.Lease, context.HttpContext.Response);
            return default;
        };

    /// <summary>The time since the last request. A partitioned limiter may drop this one at any time without resetting the limit.</summary>
    public override TimeSpan? IdleDuration => _time.GetElapsedTime(Volatile.Read(ref _lastUsed));

    /// <summary>Called for each request that the cluster could not count.</summary>
    internal Action<ToystoreException>? OnFailure { get; init; }

    /// <summary>Returns this limiter's own counts, and the permits that were available when it last asked the cluster.</summary>
    public override RateLimiterStatistics GetStatistics() =>
        new()
        {
            CurrentAvailablePermits = Volatile.Read(ref _available),
            TotalSuccessfulLeases = Volatile.Read(ref _acquired),
            TotalFailedLeases = Volatile.Read(ref _refused),
        };

    /// <inheritdoc/>
    protected override RateLimitLease AttemptAcquireCore(int permitCount) => ClusterLease.NotAttempted;

    /// <inheritdoc/>
    /// <exception cref="ToystoreException">The user lacks a right, the key holds something else, or the store runs no scripts.</exception>
    protected override async ValueTask<RateLimitLease> AcquireAsyncCore(int permitCount, CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(permitCount, _limit.PermitLimit);
        Volatile.Write(ref _lastUsed, _time.GetTimestamp());
        var lease = RepeatRefusal(permitCount) ?? await AskClusterAsync(permitCount, cancellationToken);
        Interlocked.Increment(ref lease.IsAcquired ? ref _acquired : ref _refused);
        return lease;
    }

    private static void DescribeRefusal(RateLimitLease lease, HttpResponse response)
    {
        if (lease is not ClusterLease { RetryAfter: { } retryAfter } refusal)
        {
            return;
        }

        response.Headers.RetryAfter = Math.Ceiling(retryAfter.TotalSeconds).ToString(CultureInfo.InvariantCulture);
        if (refusal.Reason is not null)
        {
            response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        }
        else if (response.StatusCode == StatusCodes.Status503ServiceUnavailable) // the middleware's default
        {
            response.StatusCode = StatusCodes.Status429TooManyRequests;
        }
    }

    private ClusterLease? RepeatRefusal(int permits)
    {
        if (_lastRefusal is not { } refusal || refusal.Permits != permits)
        {
            return null;
        }

        var age = _time.GetElapsedTime(refusal.Timestamp);
        return age < refusal.RetryAfter && age < RefusalAgeMax ? new(isAcquired: false) { RetryAfter = refusal.RetryAfter - age } : null;
    }

    private async ValueTask<ClusterLease> AskClusterAsync(int permits, CancellationToken cancellationToken)
    {
        if (_outage?.IsHung() == true)
        {
            return LeaseWithoutCount(new ToystoreException("The cluster does not answer.") { Reason = ToystoreError.Unavailable });
        }

        if (_limit.AllowWithoutMajority)
        {
            FailFast.Begin();
        }

        var began = _time.GetTimestamp();
        try
        {
            var (available, retryAfter) = await TokenBucket.TakeAsync(_store, _key, _limit, permits, cancellationToken);
            Volatile.Write(ref _available, available);
            if (retryAfter is not { } wait)
            {
                return ClusterLease.Acquired;
            }

            _lastRefusal = new(permits, wait, _time.GetTimestamp());
            return new(isAcquired: false) { RetryAfter = wait };
        }
        catch (ToystoreException failure)
            when (failure.Reason is not (ToystoreError.Invalid or ToystoreError.AccessDenied or ToystoreError.WrongType))
        {
            _outage?.NoteFailure(began, async () => await TokenBucket.TakeAsync(_store, _key, _limit, permits: 0, CancellationToken.None));
            return LeaseWithoutCount(failure);
        }
    }

    private ClusterLease LeaseWithoutCount(ToystoreException failure)
    {
        OnFailure?.Invoke(failure);
        var isAllowed = _limit.AllowWithoutMajority;
        return new(isAllowed) { Reason = failure.Message, RetryAfter = isAllowed ? null : RetryAfterFailure };
    }

    private sealed record Refusal(int Permits, TimeSpan RetryAfter, long Timestamp);
}
