namespace Toystore;

/// <summary>
/// A read-modify-write operation on a value. One owner of the key reads, changes and writes the value atomically, with
/// strict R and W, so that a healthy cluster loses no update. After a timeout the outcome is unknown, as for any write; an update that is
/// sent again may be applied twice.
/// </summary>
public abstract partial record Update
{
    private Update() { }

    /// <summary>
    /// Adds to a whole number in decimal digits, from -2^63 to 2^63 - 1. A key without a value counts as 0.
    /// <see cref="UpdateResult.Value"/> is the sum.
    /// </summary>
    public sealed record Add(long Amount) : Update;

    /// <summary>
    /// Adds to a number with a fraction in decimal digits: 28 digits in all. A key without a value counts as 0.
    /// <see cref="UpdateResult.Value"/> is the sum.
    /// </summary>
    public sealed record AddFraction(decimal Amount) : Update;

    /// <summary>Appends bytes to the value. A key without a value counts as empty.</summary>
    public sealed record Append(ReadOnlyMemory<byte> Bytes) : Update;

    /// <summary>
    /// Replaces the bytes from <paramref name="Offset"/> on, and fills a gap before them with zeros. Changes nothing if there are no bytes
    /// to write.
    /// </summary>
    public sealed record Overwrite(int Offset, ReadOnlyMemory<byte> Bytes) : Update;

    /// <summary>Replaces the value, or deletes it, and returns the previous one (<see cref="UpdateResult.Value"/>).</summary>
    public sealed record Swap(Value? By) : Update
    {
        /// <summary>True if the new value keeps the expiry of the old one.</summary>
        public bool KeepsExpiry { get; init; }
    }

    /// <summary>
    /// Sets the time at which the value expires, or removes it (null), and returns the value (<see cref="UpdateResult.Value"/>). A time in
    /// the past deletes the value.
    /// </summary>
    public sealed record Expire(DateTimeOffset? At) : Update
    {
        /// <summary>The condition under which the expiry changes.</summary>
        public ExpireRule Rule { get; init; }

        /// <summary>True if the caller does not need the value, which then stays where it is.</summary>
        internal bool OmitsValue { get; init; }
    }
}

/// <summary>A condition on the present expiry of a value: <c>Update.Expire</c> changes only values that meet it.</summary>
public enum ExpireRule
{
    /// <summary>Any value.</summary>
    Always,

    /// <summary>Values that never expire.</summary>
    IfNever,

    /// <summary>Values that expire.</summary>
    IfEver,

    /// <summary>Values that expire before the new time.</summary>
    IfLater,

    /// <summary>Values that expire after the new time, or never.</summary>
    IfSooner,

    /// <summary>Values that expire after the new time.</summary>
    IfEverAndSooner,
}

/// <summary>The result of an update.</summary>
/// <param name="IsChanged">False if there was nothing to change, so that nothing was written.</param>
/// <param name="Value">The value that this kind of update returns, such as a sum; null if there is none.</param>
/// <param name="Length">The length of the present value, in bytes; 0 if there is none.</param>
public sealed record UpdateResult(bool IsChanged, Value? Value, int Length);
