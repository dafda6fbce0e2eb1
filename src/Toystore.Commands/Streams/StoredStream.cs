using Toystore.Core;

namespace Toystore.Commands.Streams;

/// <summary>
/// A stream, as a view of its collection. Adding writes the entry and nothing else: the last ID and the number of entries ever added
/// follow from the entries that are there, and from figures about those that are gone. So the additions of two sides of a partition never
/// compete for an element, and no figure can be behind the entries.
/// </summary>
/// <remarks>
/// Both sides may give out one ID. Random bytes after the ID in an entry's name keep both entries. Such <em>twins</em> are read, delivered
/// and deleted together, because a reader that goes on after an ID could not ask for the other one.
/// </remarks>
internal sealed class StoredStream(Collection elements, ReplyLimit replies)
{
    /// <summary>The collection.</summary>
    public Collection Elements => elements;

    /// <summary>The entries, oldest first.</summary>
    public ElementRange Entries => ElementRange.Named(elements, [StoredBytes.Entry]);

    /// <summary>The ID of the oldest entry; 0-0 if there is none.</summary>
    public StreamId FirstId => Entries is { Count: > 0 } entries ? IdOf(entries[0]) : StreamId.Min;

    /// <summary>The ID of the newest entry; 0-0 if there is none.</summary>
    public StreamId TopId => Entries is { Count: > 0 } entries ? IdOf(entries[^1]) : StreamId.Min;

    /// <summary>The ID that new entries have to exceed. Deleting entries does not lower it.</summary>
    public StreamId LastId => StreamId.Higher(TopId, StreamId.At(Figures, 0));

    /// <summary>The highest ID that <c>XDEL</c> has deleted; 0-0 if there is none.</summary>
    public StreamId MaxDeletedId => StreamId.At(Figures, StreamId.Bytes);

    /// <summary>The number of entries that were deleted or trimmed.</summary>
    public long Removed => Math.Max(0, StoredBytes.NumberAt(Figures, 2 * StreamId.Bytes));

    /// <summary>The number of entries that were ever added.</summary>
    public long Added => long.CreateSaturating((Int128)Removed + Entries.Count);

    private ReadOnlySpan<byte> Figures => elements.Find([StoredBytes.Figures]) is { } figures ? figures.Value.Span : default;

    /// <summary>Returns the stream of a key; null if the key does not exist.</summary>
    /// <exception cref="CommandException">The key has another type.</exception>
    public static StoredStream? Find(Keyspace keys, Key key) =>
        keys.Find(key, KeyType.Stream) is { } found ? new StoredStream(found, keys.ReplyLimit) : null;

    /// <summary>Returns a stream for a key that does not exist. The key exists once something is written to it.</summary>
    public static StoredStream Create(Keyspace keys, Key key) => new(keys.FindOrCreate(key, KeyType.Stream), keys.ReplyLimit);

    /// <summary>Returns the ID of an entry.</summary>
    public static StreamId IdOf(Element entry) => StreamId.At(entry.Name.Span, 1);

    /// <summary>Returns an entry as a reply: its ID, and its fields and values in turn.</summary>
    /// <exception cref="CommandException">The reply of the command grows too large.</exception>
    public Reply ReplyOf(Element entry)
    {
        replies.Reserve(items: 4); // two arrays, and an ID with its text
        var strings = new List<Reply>();
        for (var offset = 0; offset < entry.Value.Length || strings.Count % 2 == 1; )
        {
            replies.Reserve(items: 1);
            strings.Add(new Reply.Bulk(StoredBytes.TakeCounted(entry.Value, ref offset)));
        }

        return new Reply.Array([IdOf(entry).ToReply(), new Reply.Array(strings)]);
    }

    /// <summary>Returns the entries from one ID to another, both included.</summary>
    public ElementRange Between(StreamId first, StreamId last) =>
        ElementRange.Named(elements, [StoredBytes.Entry, .. first.Stored], [StoredBytes.Entry, .. last.Stored]);

    /// <summary>Returns so many entries between two IDs, from the lower end or the upper, and the twins of the last of them.</summary>
    public List<Element> Page(StreamId first, StreamId last, long count, bool isReversed = false)
    {
        var page = new List<Element>();
        foreach (var entry in Between(first, last).Walk(isReversed))
        {
            if (page.Count >= count && (page.Count == 0 || IdOf(entry) != IdOf(page[^1])))
            {
                break;
            }

            page.Add(entry);
        }

        return page;
    }

    /// <summary>Returns a <see cref="Page"/> of the entries after an ID.</summary>
    public List<Element> After(StreamId id, long count) => id < StreamId.Max ? Page(id.Next, StreamId.Max, count) : [];

    /// <summary>Adds an entry.</summary>
    /// <param name="id">The ID, above <see cref="LastId"/>.</param>
    /// <param name="chance">A random number.</param>
    /// <param name="strings">The fields and their values, in turn.</param>
    public void Add(StreamId id, ulong chance, ReadOnlySpan<ReadOnlyMemory<byte>> strings) =>
        elements.Put([StoredBytes.Entry, .. id.Stored, .. StoredBytes.Of((long)chance)], StoredBytes.Counted(strings));

    /// <summary>Removes entries, given in ascending order. Unless they are trimmed, they count for <see cref="MaxDeletedId"/>.</summary>
    public void Remove(List<Element> entries, bool isTrimmed)
    {
        if (entries.Count == 0)
        {
            return;
        }

        // The figures come last, so that a collection which is full has room for them.
        var last = LastId;
        var added = Added;
        entries.ForEach(entry => elements.Remove(entry.Name.Span));
        SetFigures(last, isTrimmed ? MaxDeletedId : StreamId.Higher(MaxDeletedId, IdOf(entries[^1])), added);
    }

    /// <summary>Writes the stream's own figures, which also keep a stream without entries in existence.</summary>
    public void SetFigures(StreamId lastId, StreamId maxDeletedId, long added) =>
        elements.Put([StoredBytes.Figures], [.. lastId.Stored, .. maxDeletedId.Stored, .. StoredBytes.Of(added - Entries.Count)]);
}
