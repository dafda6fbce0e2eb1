using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>Reads system records when a node starts.</summary>
internal static class SystemReads
{
    private const int AttemptsMax = 3;
    private static readonly TimeSpan BetweenReads = TimeSpan.FromSeconds(1);

    /// <summary>Reads a record, with some retries if the disk does not return it.</summary>
    /// <exception cref="OperationCanceledException">The node stops, which says nothing about the record.</exception>
    public static async Task<StoreRead> ReadAsync(IStore store, StoreKey key, TimeProvider time, CancellationToken cancellationToken)
    {
        var read = await store.GetAsync(key, cancellationToken);
        for (var attempts = 1; read.Status == StoreReadStatus.Unreadable && attempts < AttemptsMax; attempts++)
        {
            await Task.Delay(BetweenReads, time, cancellationToken);
            read = await store.GetAsync(key, cancellationToken);
        }

        return read;
    }
}
