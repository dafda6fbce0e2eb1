using System.Diagnostics.CodeAnalysis;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore;

/// <content>The faults that a test can ask for.</content>
public sealed partial class InMemoryToystore
{
    private const string MadeUnavailable = "The test has made the store unavailable.";
    private const string MadeUnknown = "The test has made the outcome unknown.";

    private Faults _faults; // guarded by the lock

    /// <summary>False to refuse every read, write and message, as a cluster does that cannot be reached. True by default.</summary>
    public bool IsAvailable
    {
        get
        {
            lock (_lock)
            {
                return !_faults.IsUnavailable;
            }
        }
        set
        {
            lock (_lock)
            {
                _faults.IsUnavailable = !value;
            }
        }
    }

    /// <summary>
    /// Has the next writes applied but answered as unknown, as when their answers are lost. Code that repeats them blindly then shows it.
    /// </summary>
    /// <param name="writes">The number of writes. <c>UpdateAsync&lt;T&gt;</c> repeats its write once, safely, so it takes two to
    /// fail.</param>
    public void AnswerUnknown(int writes = 1)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(writes);
        lock (_lock)
        {
            _faults.Unknown = writes;
        }
    }

    /// <summary>Adds a value beside those of a key, as a write on the other side of a partition does.</summary>
    /// <exception cref="ToystoreException">The value or the number of values exceeds its limit.</exception>
    public void AddSibling(Key key, Value value)
    {
        lock (_lock)
        {
            var outcome = Write(key, value, new WriteOptions { Policy = ConflictPolicy.Siblings }, default, default);
            if (outcome is not WriteOutcome.Done)
            {
                throw ToystoreException.Of(key, outcome);
            }
        }
    }

    /// <summary>Adds an object beside the values of a key, as a write on the other side of a partition does.</summary>
    [RequiresUnreferencedCode(ObjectFormat.NeedsReflection)]
    [RequiresDynamicCode(ObjectFormat.NeedsReflection)]
    public void AddSibling<T>(Key key, T value) =>
        AddSibling(key, new ObjectFormat<T>(this, ObjectFormat.TypeOf<T>(this), StringsAsJson).ToValue(value));

    private void RequireAvailable()
    {
        if (!IsAvailable)
        {
            throw new ToystoreException(MadeUnavailable) { Reason = ToystoreError.Unavailable };
        }
    }

    // Both require the lock.
    private WriteOutcome Answered(WriteOutcome outcome) =>
        outcome is WriteOutcome.Done && _faults.TakeUnknown() ? new WriteOutcome.Unknown(2, 1, MadeUnknown) : outcome;

    private ElementWriteOutcome Answered(int changed) =>
        _faults.TakeUnknown() ? new ElementWriteOutcome.Unknown(MadeUnknown) : new ElementWriteOutcome.Done(changed);

    private struct Faults
    {
        public bool IsUnavailable;
        public int Unknown;

        public bool TakeUnknown() => Unknown > 0 && --Unknown >= 0;
    }
}
