namespace Toystore.Node.Backup;

/// <summary>Compares a collection in a backup with the one in the cluster, a page at a time, up to the first difference.</summary>
internal static class CollectionComparison
{
    /// <summary>
    /// True if the key holds a collection with the same type, expiry and elements. A collection that cannot be read, or may
    /// lack writes, counts as changed, so that a restore can replace it.
    /// </summary>
    /// <param name="first">The entry with the first part of the collection in the backup.</param>
    /// <param name="rest">The other parts.</param>
    /// <param name="read">The function that reads a page from the cluster.</param>
    public static async Task<bool> IsUnchangedAsync(
        BackupEntry first,
        IAsyncEnumerable<CollectionPart> rest,
        Func<PartQuery, Task<PartPage>> read
    )
    {
        var key = first.Key.Span.ToArray();
        var stored = first.Part!;
        await using var elements = rest.Prepend(stored).SelectMany(static part => part.Elements).GetAsyncEnumerator();
        string? after = null;
        do
        {
            var page = await TryReadAsync(read, new PartQuery(key, after));
            if (
                page is not { Doubt: null, Entries: [{ Part: { } held }] }
                || held.Type != stored.Type
                || held.ExpiresAt != stored.ExpiresAt
            )
            {
                return false;
            }

            foreach (var element in held.Elements)
            {
                if (!await elements.MoveNextAsync() || !AreEqual(element, elements.Current))
                {
                    return false;
                }
            }

            after = page.Next;
        } while (after is not null);

        return !await elements.MoveNextAsync();
    }

    private static async Task<PartPage?> TryReadAsync(Func<PartQuery, Task<PartPage>> read, PartQuery query)
    {
        try
        {
            return await read(query);
        }
        catch (BackupException)
        {
            return null;
        }
    }

    private static bool AreEqual(CollectionElement one, CollectionElement other) =>
        one.Name.Span.SequenceEqual(other.Name.Span)
        && one.Value.Span.SequenceEqual(other.Value.Span)
        && one.Score == other.Score
        && one.ExpiresAt == other.ExpiresAt;
}
