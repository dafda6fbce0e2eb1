namespace Toystore.Cli.Moving;

/// <summary>Reads several keys of a server at a time, and yields their parts key by key.</summary>
internal static class ReadAhead
{
    /// <summary>
    /// Returns the parts of all keys, in order. Up to <paramref name="keysMax"/> keys are read as far as their first part. A key that
    /// yields null puts off the rest until its turn has come, which keeps large values from being in memory together.
    /// </summary>
    public static async IAsyncEnumerable<KeyPart> Of(IAsyncEnumerable<IAsyncEnumerable<KeyPart?>> keys, int keysMax)
    {
        var begun = new Queue<(IAsyncEnumerator<KeyPart?> Parts, Task<bool> First)>();
        await using var next = keys.GetAsyncEnumerator();
        for (var hasMore = true; ; )
        {
            while (hasMore && begun.Count < keysMax && (hasMore = await next.MoveNextAsync()))
            {
                var parts = next.Current.GetAsyncEnumerator();
                begun.Enqueue((parts, parts.MoveNextAsync().AsTask()));
            }

            // After a failure the reads in the queue are left to end with their connection, which the command closes.
            if (!begun.TryDequeue(out var key))
            {
                yield break;
            }

            await using (key.Parts)
            {
                for (var hasPart = await key.First; hasPart; hasPart = await key.Parts.MoveNextAsync())
                {
                    if (key.Parts.Current is { } part)
                    {
                        yield return part;
                    }
                }
            }
        }
    }
}
