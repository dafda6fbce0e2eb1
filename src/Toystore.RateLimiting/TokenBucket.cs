using Toystore.Core;

namespace Toystore.RateLimiting;

/// <summary>The script that takes permits from a bucket, by the leader's clock.</summary>
/// <remarks>
/// The key holds the number of permits in use and the time of the last refill, and expires when the bucket is full. A refusal writes
/// nothing. If a new leader's clock is behind, refills wait for it to catch up. If the clock has stepped back further, the
/// period begins again.
/// </remarks>
internal static class TokenBucket
{
    private const string Script = $$"""
        local limit, refill, period, wanted = tonumber(ARGV[1]), tonumber(ARGV[2]), tonumber(ARGV[3]), tonumber(ARGV[4])
        local time = redis.call('TIME')
        local now = time[1] * 1000 + math.floor(time[2] / 1000)
        local used, refilled = string.match(redis.call('GET', KEYS[1]) or '0 0', '^(%d+) (%d+)$')
        if not used then
          return redis.error_reply('WRONGTYPE ' .. KEYS[1] .. ' is not a rate limit. Use another key, or delete this one.')
        end

        local hasSteppedBack = tonumber(refilled) > now + {{ClockSteps.SkewMilliseconds}}
        if hasSteppedBack then refilled = now end
        local periods = math.max(0, math.floor((now - refilled) / period))
        used = used - periods * refill
        refilled = refilled + periods * period
        if used <= 0 then
          used, refilled = 0, now
        end

        local function time_to_refill(permits)
          return refilled + math.ceil(permits / refill) * period - now
        end

        local function save()
          redis.call('SET', KEYS[1], string.format('%d %d', used, refilled), 'PX', time_to_refill(used))
        end

        if hasSteppedBack and used > 0 then save() end
        local missing = used + math.max(wanted, 1) - limit
        if used > limit then -- the limit was lowered, so the key may expire before the new refills add up
          return {0, math.min(time_to_refill(missing), math.max(1, redis.call('PTTL', KEYS[1])))}
        elseif missing > 0 then
          return {limit - used, time_to_refill(missing)}
        end

        if wanted > 0 then
          used = used + wanted
          save()
        end
        return {limit - used, 0}
        """;

    /// <summary>Takes all of the permits or none. Returns how many are left, and after a refusal the time until there are enough.</summary>
    /// <exception cref="ToystoreException">The script failed, or its outcome is unknown.</exception>
    public static async ValueTask<(long Available, TimeSpan? RetryAfter)> TakeAsync(
        IToystore store,
        Key key,
        RateLimit limit,
        int permits,
        CancellationToken cancellationToken
    )
    {
        object[] arguments = [limit.PermitLimit, limit.PermitsPerPeriod, (long)Math.Ceiling(limit.Period.TotalMilliseconds), permits];
        var reply = await store.EvaluateAsync(Script, [key], arguments, cancellationToken);
        return reply is CommandOutcome.Many([CommandOutcome.Number(var available), CommandOutcome.Number(var waitMs)])
            ? (available, waitMs > 0 ? TimeSpan.FromMilliseconds(waitMs) : null)
            : throw new ToystoreException($"The store answered the rate limiter's script with {reply}.");
    }
}
