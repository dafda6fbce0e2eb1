using System.Text;
using Medallion.Threading;
using Toystore.Core.Placement;

namespace Toystore.Locks;

/// <summary>Creates locks that a cluster holds. Safe to call from any thread.</summary>
public sealed class ToystoreLockProvider : IDistributedLockProvider
{
    private readonly IToystore _store;
    private readonly TimeSpan _lease;
    private readonly string _prefix;

    /// <summary>Creates a provider of locks in a store.</summary>
    /// <exception cref="ArgumentException">The options are invalid.</exception>
    public ToystoreLockProvider(IToystore store, ToystoreLockOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(store);
        options ??= new ToystoreLockOptions();
        if (options.Lease < TimeSpan.FromSeconds(1) || options.Lease > TimeSpan.FromDays(1))
        {
            throw new ArgumentException($"The lease of a lock must be 1 s to 1 day; it is {options.Lease}.", nameof(options));
        }

        _store = store;
        _lease = options.Lease;
        _prefix = options.Prefix;
    }

    /// <summary>Returns the lock with a name. This makes no request.</summary>
    /// <exception cref="ArgumentException">The name is empty, or too long for a key.</exception>
    public ToystoreLock CreateLock(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);

        // The hash tag puts a lock and its counter into one slot, so that the same nodes serve both.
        var counter = FencingCounter.NameOf(_prefix, Slot.Of(Encoding.UTF8.GetBytes(name)).Index % FencingCounter.Count);
        return new ToystoreLock(name, new LockCommands(_store, $"{counter}:{name}", counter, _lease));
    }

    /// <inheritdoc/>
    IDistributedLock IDistributedLockProvider.CreateLock(string name) => CreateLock(name);
}
