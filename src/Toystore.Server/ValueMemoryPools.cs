using Microsoft.Extensions.Logging;
using Toystore.Server.Resp;

namespace Toystore.Server;

/// <summary>
/// The memory for large values, shared by all endpoints. Reads have room of their own: a value holds it until the client has received the
/// value, and writes need not wait for that.
/// </summary>
/// <param name="Writes">The room for values from clients, until they are written.</param>
/// <param name="Reads">The room for values that are sent to clients.</param>
/// <param name="Operations">The room for large writes to collections, transactions and scripts, while they run.</param>
/// <param name="Watched">The room for values that are sent to watchers, who wait for it as long as it takes.</param>
internal sealed record ValueMemoryPools(ValueMemory Writes, ValueMemory Reads, ValueMemory Operations, ValueMemory Watched)
{
    private Backlogs? _backlogs;

    /// <summary>Creates room for this many bytes of values that are written, and for half as many of those that are read.</summary>
    public ValueMemoryPools(long writesBytesMax, TimeProvider time)
        : this(
            new ValueMemory(writesBytesMax, time),
            new ValueMemory(writesBytesMax / 2, time),
            new ValueMemory(MemoryBudgets.OfProcess.Operations, time),
            new ValueMemory(writesBytesMax / 8, time) { WaitTimeout = Timeout.InfiniteTimeSpan }
        ) { }

    /// <summary>Returns the limit for what clients of all protocols hold at their own pace. The first caller's logger is used.</summary>
    public Backlogs BacklogsWith(ILogger logger) =>
        LazyInitializer.EnsureInitialized(ref _backlogs, () => new Backlogs(MemoryBudgets.OfProcess.Backlogs, logger));
}
