namespace Toystore.Node.Runtime;

/// <summary>Limits and defaults of the requests that a node accepts.</summary>
/// <param name="ValueBytesMax">The maximum length of a value, in bytes.</param>
/// <param name="RequestsMax">The maximum number of clients' requests under way at once; beyond that, requests are refused as
/// overloaded.</param>
/// <param name="Timeout">The default timeout of a request; see also <see cref="TimeoutOf"/>.</param>
/// <param name="Durability">The default durability at which a write counts as stored.</param>
internal sealed record NodeLimits(long ValueBytesMax, int RequestsMax, TimeSpan Timeout, WriteDurability Durability)
{
    private const int BytesPerSecond = 2 << 20; // the speed at which a busy machine with a slow disk copies, sends and writes
    private static readonly TimeSpan TimeoutMax = TimeSpan.FromSeconds(60);

    /// <inheritdoc cref="ToystoreOptions.StaleReads"/>
    public bool StaleReads { get; init; }

    /// <summary>
    /// Returns the default timeout of a read or a write of so many bytes: a second more for every 2 MiB, and 60 s at most.
    /// </summary>
    public TimeSpan TimeoutOf(long bytes)
    {
        if (bytes < BytesPerSecond)
        {
            return Timeout;
        }

        var longer = Timeout + TimeSpan.FromSeconds(bytes / BytesPerSecond);
        return longer < TimeoutMax ? longer : TimeoutMax;
    }
}
