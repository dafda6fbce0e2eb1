using System.Buffers.Binary;
using System.Buffers.Text;
using System.Text;
using Toystore.Commands.Streams;
using Toystore.Core;

namespace Toystore.Commands;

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

    /// <summary>The expiries of the fields, as <see cref="HashCommands.ExpiriesOf"/> returns them.</summary>
    public Reply[] Expiries { get; private init; } = [];

    /// <summary>Returns a page of one element, or of none.</summary>
    public static ElementPage Of(Collection collection, Element? element) => Of(collection.Count, element is null ? [] : [element], null);

    /// <summary>Returns the order in which the pages of a collection have its elements.</summary>
    public static IComparer<Element> ComparerOf(KeyType type) => type == KeyType.SortedSet ? Element.ByScore : Element.ByName;

    /// <summary>Returns the page after a cursor; the first page if that is empty.</summary>
    /// <exception cref="CommandException">The cursor is none.</exception>
    public static ElementPage After(ElementOrder order, ReadOnlySpan<byte> cursor, int limit)
    {
        var isScored = order.Comparer == Element.ByScore;
        var first = cursor.IsEmpty ? 0 : RankAfter(order, cursor);
        var end = first + Fitting(Math.Min(limit, order.Count - first), index => order[first + index].Length);
        var next = end < order.Count ? CursorOf(order[end - 1], isScored) : null;
        return Of(order.Count, order.Range(first, end), next);
    }

    /// <summary>Returns the entries of a stream after an ID, or those that have it. Entries with the same ID stay on one page.</summary>
    /// <exception cref="CommandException">The cursor is none.</exception>
    public static ElementPage OfEntries(Keyspace keys, Key key, ReadOnlyMemory<byte> id, int limit, bool isOne)
    {
        var stream = StoredStream.Find(keys, key)!;
        var isId = StreamId.TryParse(id.Span, out var given);
        if (isOne)
        {
            var isExact = isId && Ascii.Equals(id.Span, given.ToString());
            return new(stream.Entries.Count, [.. (isExact ? stream.Page(given, given, 1) : []).Select(stream.ReplyOf)], null);
        }

        var entries =
            id.IsEmpty ? stream.Page(StreamId.Min, StreamId.Max, limit)
            : isId ? stream.After(given, limit)
            : throw NoCursor();
        var end = Fitting(entries.Count, index => entries[index].Length);
        while (end < entries.Count && StoredStream.IdOf(entries[end]) == StoredStream.IdOf(entries[end - 1]))
        {
            end++;
        }

        var last = end > 0 ? StoredStream.IdOf(entries[end - 1]) : stream.TopId;
        return new(stream.Entries.Count, [.. entries.Take(end).Select(stream.ReplyOf)], last < stream.TopId ? last.ToString() : null);
    }

    private static ElementPage Of(long count, List<Element> elements, string? next) =>
        new(count, HashCommands.NamesAndValues(elements), next) { Expiries = HashCommands.ExpiriesOf(elements) };

    private static int Fitting(int most, Func<int, long> bytesAt)
    {
        var count = 0;
        var bytes = 0L;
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

        var place = Element.Of(bytes.AsSpan(NameAt), bytes.AsSpan(ScoreAt, sizeof(double)));
        var hash = BinaryPrimitives.ReadUInt64LittleEndian(bytes);
        var first = order.RankOf(place);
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
                : Element.Of(element.Name.Span[..NameBytesMax], element.Value.Span[..Math.Min(element.Value.Length, sizeof(double))]);
    }

    private static CommandException NoCursor() => new($"ERR {ElementRules.NoCursor}");
}
