using Medallion.Threading;

namespace Toystore.Locks;

/// <summary>
/// A lock that is held. It is renewed in the background until the handle is disposed of, which releases it. If the handle is garbage
/// collected instead, the lock expires with its lease.
/// </summary>
public sealed class ToystoreLockHandle : IDistributedSynchronizationHandle
{
    private readonly LockLease _lease;

    internal ToystoreLockHandle(LockCommands commands, string id, long token, long renewedAt)
    {
        FencingToken = token;
        _lease = new LockLease(this, commands, id, renewedAt);
    }

    /// <summary>
    /// A number that is higher than that of every earlier holder. Send it with each write to the resource that the lock protects, and have
    /// the resource refuse numbers below the highest that it has seen. That stops a holder that was paused beyond its lease.
    /// </summary>
    /// <remarks>A token is at least the cluster's time in microseconds, so it also grows after a restore, and needs 64 bits.</remarks>
    public long FencingToken { get; }

    /// <summary>A token that is cancelled when the lock is lost, or when four fifths of a lease have passed without a renewal.</summary>
    /// <exception cref="ObjectDisposedException">The lock has been released.</exception>
    /// <remarks>Exceptions from the token's callbacks are ignored.</remarks>
    public CancellationToken HandleLostToken => _lease.LostToken;

    /// <summary>Releases the lock. If the cluster cannot be reached, the lock expires with its lease.</summary>
    public ValueTask DisposeAsync() => _lease.DisposeAsync();

    /// <inheritdoc cref="DisposeAsync"/>
    public void Dispose() => Blocking.Wait(() => DisposeAsync().AsTask());
}
