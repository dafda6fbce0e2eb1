using System.Buffers.Binary;
using System.Buffers.Text;
using System.Text;
using Toystore.Core;

namespace Toystore.Node.Commands;

/// <summary>
/// A page of a collection, bounded in elements and in bytes. Its cursor is the place of its last element, not a rank, so it stays good
/// while elements come and go. A cursor has to fit into a URL, so it has only the beginning of a long name, and a hash of the whole.
/// <code>base64url of:  u64 hash of the name | f64 score, or 0 | up to 512 bytes of the name</code>
/// </summary>
/// <param name="Count">The number of elements, or of a stream's entries, in the whole collection.</param>
/// <param name="Items">Names and values in turn, or entries as <c>XRANGE</c> gives them.</param>
/// <param name="Next">The cursor of the next page; null on the last.</param>
internal sealed record ElementPage(long Count, IReadOnlyList<Reply> Items, string? Next)
{
    private const int ScoreAt = sizeof(ulong);
    private const int NameAt = ScoreAt + sizeof(double);
    private const int NameBytesMax = 512;

    /// <summary>Returns a page of one element, or of none.</summary>
    public static ElementPage Of(Collection collection, Element? element) =>
        new(collection.Count, HashCommands.NamesAndValues(element is null ? [] : [element]), null);

    /// <summary>Returns the page after a cursor; the first page if that is empty.</summary>
    /// <exception cref="CommandException">The cursor is none.</exception>
    public static ElementPage After(Collection collection, ReadOnlySpan<byte> cursor, int limit)
    {
        var isScored = collection.Type == KeyType.SortedSet;
        var order = isScored ? collection.ByScore : collection.ByName;
        var first = cursor.IsEmpty ? 0 : RankAfter(order, cursor);
        var end = first + Fitting(Math.Min(limit, order.Count - first), index => order[first + index].Length);
        var next = end < order.Count ? CursorOf(order[end - 1], isScored) : null;
        return new(collection.Count, HashCommands.NamesAndValues(order.Range(first, end)), next);
    }

    /// <summary>Returns the entries of a stream after an ID, or those that have it. Entries with the same ID stay on one page.</summary>
    /// <exception cref="CommandException">The cursor is none.</exception>
    public static ElementPage OfEntries(Keyspace keys, Key key, ReadOnlyMemory<byte> id, int limit, bool isOne)
    {
        var count = ((Reply.Integer)keys.Run(Words.Of("xlen", key))).Value;
        var text = Encoding.Latin1.GetString(id.Span);
        if (isOne)
        {
            return new(count, [.. Range(text, text, 1)?.Where(entry => IdOf(entry) == text) ?? []], null);
        }

        var entries = Range(id.IsEmpty ? "-" : $"({text}", "+", limit) ?? throw NoCursor();
        var end = Fitting(entries.Count, index => BytesOf(entries[index]));
        while (end < entries.Count && IdOf(entries[end]) == IdOf(entries[end - 1]))
        {
            end++;
        }

        var last = end > 0 ? IdOf(entries[end - 1]) : null;
        return new(count, [.. entries.Take(end)], last is not null && Range($"({last}", "+", 1) is { Count: > 0 } ? last : null);

        IReadOnlyList<Reply>? Range(string from, string to, int most) =>
            (keys.Run(Words.Of("xrange", key, from, to, "COUNT", most)) as Reply.Array)?.Items;
    }

    private static int Fitting(int most, Func<int, long> bytesAt)
    {
        var (count, bytes) = (0, 0L);
        while (count < most && ((bytes += bytesAt(count)) <= ElementRules.PageBytes || count == 0))
        {
            count++;
        }

        return count;
    }

    private static string CursorOf(Element last, bool isScored)
    {
        var name = last.Name.Span[..Math.Min(last.Name.Length, NameBytesMax)];
        byte[] bytes = [.. new byte[ScoreAt], .. Element.ValueOf(isScored ? last.Score : 0), .. name];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, last.Cursor);
        return Base64Url.EncodeToString(bytes);
    }

    // If an element with a long name is gone, those that begin like it are returned again: better twice than not at all.
    private static int RankAfter(ElementOrder order, ReadOnlySpan<byte> cursor)
    {
        if (!Base64Url.IsValid(cursor) || Base64Url.DecodeFromUtf8(cursor) is not { Length: >= NameAt } bytes)
        {
            throw NoCursor();
        }

        var place = new Element(bytes.AsSpan(NameAt), bytes.AsSpan(ScoreAt, sizeof(double)));
        var (hash, first) = (BinaryPrimitives.ReadUInt64LittleEndian(bytes), order.RankOf(place));
        for (var rank = first; rank < order.Count && order.Comparer.Compare(Cut(order[rank]), place) == 0; rank++)
        {
            if (order[rank].Cursor == hash)
            {
                return rank + 1;
            }
        }

        return first;

        static Element Cut(Element element) =>
            element.Name.Length <= NameBytesMax
                ? element
                : new(element.Name.Span[..NameBytesMax], element.Value.Span[..Math.Min(element.Value.Length, sizeof(double))]);
    }

    private static string IdOf(Reply entry) => Encoding.ASCII.GetString(((Reply.Bulk)((Reply.Array)entry).Items[0]).Bytes.Span);

    private static long BytesOf(Reply reply) => reply is Reply.Array(var items) ? items.Sum(BytesOf) : ((Reply.Bulk)reply).Bytes.Length;

    private static CommandException NoCursor() => new($"ERR {ElementRules.NoCursor}");
}
