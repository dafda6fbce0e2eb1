namespace Toystore.Node.Copies;

/// <summary>Waits for many small reads of the store at once. Waking a thread for each of them would cost more than the read.</summary>
internal static class StoreReads
{
    /// <summary>
    /// Completes when all reads have ended, and leaves their results and failures to the caller. The store answers them in order as a rule,
    /// so this waits for the last one first, and is resumed only once.
    /// </summary>
    public static async ValueTask UntilEndedAsync<T>(IReadOnlyList<Task<T>> reads)
    {
        for (var index = reads.Count - 1; index >= 0; index--)
        {
            if (!reads[index].IsCompleted)
            {
                await Task.WhenAny(reads[index]);
            }
        }
    }
}
