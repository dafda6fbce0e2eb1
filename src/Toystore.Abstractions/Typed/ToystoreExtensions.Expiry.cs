using Toystore.Core;

namespace Toystore;

/// <content>The time to live of a key.</content>
public static partial class ToystoreExtensions
{
    /// <summary>
    /// Returns the time until a key of any type expires: <see cref="Timeout.InfiniteTimeSpan"/> if it never does, and null if there is no
    /// such key.
    /// </summary>
    /// <exception cref="ToystoreException">The key could not be read.</exception>
    public static async ValueTask<TimeSpan?> GetTimeToLiveAsync(
        this IToystore store,
        Key key,
        CancellationToken cancellationToken = default
    )
    {
        var reply = (CommandOutcome.Number)await store.ReplyAsync(KeyCommand.Of("PTTL", key), cancellationToken);
        return reply.Value switch
        {
            -2 => null,
            -1 => Timeout.InfiniteTimeSpan,
            var milliseconds => TimeSpan.FromMilliseconds(milliseconds),
        };
    }

    /// <summary>Sets the time to live of a key of any type. Returns false if there is no such key.</summary>
    /// <remarks><see cref="Timeout.InfiniteTimeSpan"/> removes the expiry. Zero or another negative time deletes the key.</remarks>
    /// <exception cref="ToystoreException">The expiry was not changed, or the outcome is unknown
    /// (<see cref="ToystoreException.MayBeDone"/>).</exception>
    public static async ValueTask<bool> ExpireAsync(
        this IToystore store,
        Key key,
        TimeSpan expiry,
        CancellationToken cancellationToken = default
    )
    {
        if (TimeToLive.MillisecondsOf(store, expiry) is { } milliseconds)
        {
            return await store.ReplyAsync(KeyCommand.Of("PEXPIRE", key, milliseconds), cancellationToken) is CommandOutcome.Number(1);
        }

        // PERSIST also answers 0 for a key that had no expiry.
        return await store.ReplyAsync(KeyCommand.Of("PERSIST", key), cancellationToken) is CommandOutcome.Number(1)
            || await store.GetTimeToLiveAsync(key, cancellationToken) == Timeout.InfiniteTimeSpan;
    }
}
