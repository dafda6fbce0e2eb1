namespace Toystore;

/// <summary>The result of the function that <c>UpdateAsync</c> applies to an object, if that may set an expiry or delete the key.</summary>
public sealed class ObjectChange<T>
{
    internal ObjectChange() { }

    internal T? Value { get; init; }

    internal TimeSpan? Expiry { get; init; }

    internal bool Deletes { get; init; }

    internal bool LeavesNoValue => Deletes || TimeToLive.IsOver(Expiry);
}

/// <summary>Creates an <see cref="ObjectChange{T}"/>.</summary>
public static class ObjectChange
{
    /// <summary>Stores an object.</summary>
    /// <param name="value">The new object.</param>
    /// <param name="expiry">Its time to live; null to keep the present expiry, <see cref="Timeout.InfiniteTimeSpan"/> to remove it.</param>
    public static ObjectChange<T> Set<T>(T value, TimeSpan? expiry = null) => new() { Value = value, Expiry = expiry };

    /// <summary>Deletes the values that the update has read. Fails in a partition if no copy of the key can be reached.</summary>
    public static ObjectChange<T> Delete<T>() => new() { Deletes = true };
}
