namespace Toystore.Commands;

/// <summary>Estimates for <see cref="StoreCommand.Cost"/>, in the steps of a script. Keys that are not open count as empty.</summary>
internal static class CommandCosts
{
    private const int ElementSteps = 10;

    /// <summary>Returns the cost of looking at the whole content of each key.</summary>
    public static long WholeKeys(Keyspace keys, Words request) =>
        ContentsOf(keys, request).Sum(static content => (ElementSteps * CountOf(content)) + (BytesOf(content) / 4));

    /// <summary>Returns the cost of comparing each byte of one string with each byte of the other.</summary>
    public static long BytePairs(Keyspace keys, Words request) =>
        ContentsOf(keys, request).Aggregate(1L, static (pairs, content) => pairs * BytesOf(content));

    /// <summary>Returns the cost of one page of a collection. The largest number after the cursor is taken for its size.</summary>
    public static long OnePage(Keyspace keys, Words request)
    {
        var size = 0L;
        for (var index = 3; index < request.Count; index++)
        {
            if (request.TryInteger(index, out var number))
            {
                size = Math.Max(size, number);
            }
        }

        return ElementSteps * Math.Min(size, ContentsOf(keys, request).Sum(CountOf));
    }

    private static IEnumerable<KeyContent> ContentsOf(Keyspace keys, Words request)
    {
        foreach (var index in request.Command!.KeysOf(request))
        {
            yield return request.TryKey(index, out var key) ? keys.IfOpen(key)?.Content ?? default : default;
        }
    }

    private static long CountOf(KeyContent content) => content.Collection?.Count ?? 0;

    private static long BytesOf(KeyContent content) => content.String?.Bytes.Length ?? 0;
}
