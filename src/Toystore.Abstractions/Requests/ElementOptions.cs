namespace Toystore;

/// <summary>Options of one read of a collection's elements.</summary>
public sealed record ElementReadOptions
{
    /// <summary>The largest number of elements on one page, and in one write.</summary>
    public const int LimitMax = 5000;

    /// <summary>
    /// The position after which the page begins: <see cref="ElementReadOutcome.Page.Next"/> of the previous page. Null for the first.
    /// </summary>
    public string? After { get; init; }

    /// <summary>
    /// The largest number of elements to return, 1..<see cref="LimitMax"/>; 1000 by default. A page also ends before it exceeds 1 MiB,
    /// unless its first element does.
    /// </summary>
    public int Limit { get; init; } = 1000;

    /// <summary>The name of the one element to return; the page is empty if there is no such element. Null for all elements.</summary>
    public ReadOnlyMemory<byte>? Name { get; init; }

    /// <summary>
    /// True to return a stream as it is stored, with its groups, consumers and pending entries: names and values that are only useful for
    /// making a copy (<see cref="ElementWriteOptions.IsRaw"/>). Other types are the same either way.
    /// </summary>
    public bool IsRaw { get; init; }

    /// <inheritdoc cref="ReadOptions.IsNoTouch"/>
    internal bool IsNoTouch { get; init; }

    /// <summary>True if the page is to have its <see cref="ElementReadOutcome.Page.Version"/>. That needs a majority.</summary>
    internal bool WantsVersion { get; init; }
}

/// <summary>Options of one write of elements to a collection.</summary>
public sealed record ElementWriteOptions
{
    /// <summary>True to replace whatever the key holds, and its expiry, with a collection of these elements.</summary>
    public bool Replaces { get; init; }

    /// <summary>The time at which the whole collection expires, to the millisecond; null to leave that as it is.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }

    /// <summary>True if the elements are those of a stream, read with <see cref="ElementReadOptions.IsRaw"/>.</summary>
    public bool IsRaw { get; init; }
}
