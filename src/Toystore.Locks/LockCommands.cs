using System.Globalization;
using Toystore.Core;

namespace Toystore.Locks;

/// <summary>The atomic operations on a lock: a key that holds the id of its holder until the lease expires.</summary>
/// <param name="Store">The store.</param>
/// <param name="Key">The key of the lock.</param>
/// <param name="Counter">The key from which fencing tokens are drawn.</param>
/// <param name="Lease">The time to live of the key.</param>
internal sealed record LockCommands(IToystore Store, Key Key, Key Counter, TimeSpan Lease)
{
    private static readonly TimeSpan ReleaseTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ReleasePause = TimeSpan.FromMilliseconds(250);

    /// <summary>The clock of the store.</summary>
    public TimeProvider Time => IHasClock.Of(Store);

    /// <summary>The part of a lease that a holder relies on. The rest is for differences between the nodes' clocks.</summary>
    public TimeSpan Trusted => Lease * 0.8;

    private long LeaseMs => (long)Lease.TotalMilliseconds;

    /// <summary>Takes the lock if it is free. The reply is the id of its holder, or nothing if it was free.</summary>
    public ValueTask<CommandOutcome> TakeAsync(string id) => RunAsync("SET", Key, id, "NX", "PX", LeaseMs, "GET");

    /// <summary>Draws a fencing token.</summary>
    public ValueTask<CommandOutcome> DrawTokenAsync() =>
        Store.RunAsync(new CommandRequest([FencingCounter.ToDraw(Counter)]), CancellationToken.None);

    /// <summary>Starts a new lease if the holder is still the same. The reply is a text if so, and nothing otherwise.</summary>
    public ValueTask<CommandOutcome> RenewAsync(string id) => RunAsync("SET", Key, id, "IFEQ", id, "PX", LeaseMs);

    /// <summary>Returns an id for an attempt. It ends with the lease, so that others can tell if the lock expires too late.</summary>
    public string IdOf(string caller, int attempt) => FormattableString.Invariant($"{caller}:{attempt}:{LeaseMs}");

    /// <summary>
    /// Starts another holder's lease again if it began before the clock stepped back. That is a renewal, so it does the holder no harm.
    /// </summary>
    public async Task CorrectLeaseAsync(string holder)
    {
        if (
            holder.Split(':') is [_, _, var lease]
            && long.TryParse(lease, CultureInfo.InvariantCulture, out var leaseMs)
            && await RunAsync("PTTL", Key) is CommandOutcome.Number(var leftMs)
            && leftMs > leaseMs + ClockSteps.Skew.TotalMilliseconds
        )
        {
            await RunAsync("SET", Key, holder, "IFEQ", holder, "PX", leaseMs);
        }
    }

    /// <summary>
    /// Frees the lock if the holder is still the same. Returns after a second and two tries at the latest, since the first may have gone to
    /// a node that hangs. The tries go on in the background until the lock expires with its lease.
    /// </summary>
    public async Task ReleaseAsync(string id)
    {
        FailFast.Begin();
        var began = Time.GetTimestamp();
        for (var tries = 1; !await TryReleaseAsync(id); tries++)
        {
            if (tries > 1 && Time.GetElapsedTime(began) >= ReleaseTimeout)
            {
                _ = KeepReleasingAsync(id, began);
                return;
            }

            await Task.Delay(ReleasePause, Time, CancellationToken.None);
        }
    }

    private async Task KeepReleasingAsync(string id, long began)
    {
        Untraced.Begin();
        try
        {
            do
            {
                await Task.Delay(ReleaseTimeout, Time, CancellationToken.None);
            } while (Time.GetElapsedTime(began) < Lease && !await TryReleaseAsync(id));
        }
        catch (ObjectDisposedException)
        {
            // The application has stopped, and the lock expires.
        }
    }

    private async Task<bool> TryReleaseAsync(string id) =>
        await RunAsync("DELEX", Key, "IFEQ", id) is not (CommandOutcome.NotDone or CommandOutcome.Unknown);

    private ValueTask<CommandOutcome> RunAsync(string name, Key key, params object[] arguments) =>
        Store.ExecuteAsync(KeyCommand.Of(name, key, arguments), CancellationToken.None);
}
