using System.Security.Cryptography;
using Medallion.Threading;

namespace Toystore.Locks;

/// <summary>
/// A lock with at most one holder in the whole cluster, also in a partition. It is not reentrant, and waiters are not served in order.
/// </summary>
public sealed class ToystoreLock : IDistributedLock
{
    private const int PauseMinMs = 10;
    private const int PauseMaxMs = 250;

    private readonly LockCommands _commands;

    internal ToystoreLock(string name, LockCommands commands)
    {
        Name = name;
        _commands = commands;
    }

    /// <inheritdoc/>
    public string Name { get; }

    /// <summary>
    /// Takes the lock, and waits up to <paramref name="timeout"/> for it. Returns null if somebody else still holds it then.
    /// </summary>
    /// <exception cref="ToystoreException">The cluster refuses the request, or still cannot serve it when the time is up.</exception>
    public ValueTask<ToystoreLockHandle?> TryAcquireAsync(TimeSpan timeout = default, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(timeout, Timeout.InfiniteTimeSpan);
        return WaitAsync(timeout, cancellationToken);
    }

    /// <summary>Takes the lock, and waits for it. <paramref name="timeout"/>: null to wait without a limit.</summary>
    /// <exception cref="TimeoutException">Somebody else still holds the lock when the time is up.</exception>
    /// <exception cref="ToystoreException">The cluster refuses the request, or still cannot serve it when the time is up.</exception>
    public ValueTask<ToystoreLockHandle> AcquireAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        OrTimeOutAsync(TryAcquireAsync(timeout ?? Timeout.InfiniteTimeSpan, cancellationToken), timeout);

    /// <inheritdoc cref="TryAcquireAsync"/>
    public ToystoreLockHandle? TryAcquire(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        Blocking.Run(() => TryAcquireAsync(timeout, cancellationToken).AsTask());

    /// <inheritdoc cref="AcquireAsync"/>
    public ToystoreLockHandle Acquire(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        Blocking.Run(() => AcquireAsync(timeout, cancellationToken).AsTask());

    /// <inheritdoc/>
    IDistributedSynchronizationHandle? IDistributedLock.TryAcquire(TimeSpan timeout, CancellationToken cancellationToken) =>
        TryAcquire(timeout, cancellationToken);

    /// <inheritdoc/>
    IDistributedSynchronizationHandle IDistributedLock.Acquire(TimeSpan? timeout, CancellationToken cancellationToken) =>
        Acquire(timeout, cancellationToken);

    /// <inheritdoc/>
    ValueTask<IDistributedSynchronizationHandle?> IDistributedLock.TryAcquireAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        AsInterfaceAsync(TryAcquireAsync(timeout, cancellationToken));

    /// <inheritdoc/>
    ValueTask<IDistributedSynchronizationHandle> IDistributedLock.AcquireAsync(TimeSpan? timeout, CancellationToken cancellationToken) =>
        AsInterfaceAsync(AcquireAsync(timeout, cancellationToken)!)!;

    // The public methods are not async themselves: in DistributedLock, the call throws for an invalid argument, and not its task.
    private static async ValueTask<IDistributedSynchronizationHandle?> AsInterfaceAsync(ValueTask<ToystoreLockHandle?> acquiring) =>
        await acquiring;

    private async ValueTask<ToystoreLockHandle> OrTimeOutAsync(ValueTask<ToystoreLockHandle?> acquiring, TimeSpan? timeout) =>
        await acquiring ?? throw new TimeoutException($"The lock {Name} was not free within {timeout}.");

    private async ValueTask<ToystoreLockHandle?> WaitAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        var claim = new LockClaim(_commands);
        var time = _commands.Time;
        var began = time.GetTimestamp();
        try
        {
            for (var pauseMs = PauseMinMs; ; pauseMs = Math.Min(2 * pauseMs, PauseMaxMs))
            {
                cancellationToken.ThrowIfCancellationRequested();
                if (await claim.TryAsync() is { } handle)
                {
                    return handle;
                }

                var pause = TimeSpan.FromMilliseconds(RandomNumberGenerator.GetInt32(pauseMs / 2, pauseMs));
                var left = timeout == Timeout.InfiniteTimeSpan ? pause : timeout - time.GetElapsedTime(began);
                if (left <= TimeSpan.Zero)
                {
                    return claim.Failure is { } failure
                        ? throw new ToystoreException($"The lock {Name} could not be taken. {failure}")
                        {
                            Reason = ToystoreError.Unavailable,
                            Key = _commands.Key,
                        }
                        : null;
                }

                await Task.Delay(pause < left ? pause : left, time, cancellationToken);
            }
        }
        finally
        {
            await claim.GiveUpAsync();
        }
    }
}
