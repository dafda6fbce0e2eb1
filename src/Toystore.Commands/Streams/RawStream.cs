using System.Text;

namespace Toystore.Commands.Streams;

/// <summary>
/// Translates between the pages of a stream and its stored form (docs/redis/streams.md), which is the only one that HTTP can write. An
/// instance reads one stream.
/// </summary>
internal sealed class RawStream
{
    private readonly List<CollectionElement> _others = []; // all but the entries, in the order of their names
    private StreamId _topId;
    private long _entries;

    /// <summary>Returns the stored form of an entry. Its index stands where <c>XADD</c> puts random bytes, so twins stay apart.</summary>
    public static CollectionElement StoredEntry(CollectionElement entry, long index) =>
        Stored(
            [StoredBytes.Entry, .. StreamState.IdOf(entry).Stored, .. StoredBytes.Of(index)],
            StoredBytes.Counted([.. entry.Fields.SelectMany(static field => (ReadOnlyMemory<byte>[])[field.Name, field.Value])])
        );

    /// <summary>Returns the stored form of the figures and groups of a stream that has so many entries.</summary>
    public static IEnumerable<CollectionElement> StoredState(StreamState stream, long entries)
    {
        var removed = Math.Max(0, stream.EntriesAdded - entries);
        yield return Stored([StoredBytes.Figures], [.. stream.LastId.Stored, .. stream.MaxDeletedId.Stored, .. StoredBytes.Of(removed)]);
        foreach (var group in stream.Groups)
        {
            var counted = StoredBytes.Counted(group.Name);
            yield return Stored(
                [StoredBytes.Group, .. group.Name.Span],
                [.. group.LastDeliveredId.Stored, .. StoredBytes.Of(group.EntriesRead)]
            );
            foreach (var consumer in group.Consumers)
            {
                yield return Stored([StoredBytes.Consumer, .. counted, .. consumer.Name.Span], StoredBytes.Of(consumer.SeenAtMs));
            }

            foreach (var pending in group.Pending)
            {
                var element = pending.ToElement([StoredBytes.Pending, .. counted]);
                yield return new CollectionElement(element.Name, element.Value);
            }
        }
    }

    /// <summary>Returns the entries among the next stored elements, and keeps the others for <see cref="State"/>.</summary>
    public List<CollectionElement> Take(IReadOnlyList<CollectionElement> stored)
    {
        var entries = new List<CollectionElement>();
        foreach (var element in stored)
        {
            if (element.Name.Span is not [StoredBytes.Entry, ..])
            {
                _others.Add(element);
                continue;
            }

            var fields = new List<CollectionElement>();
            for (var offset = 0; offset < element.Value.Length; )
            {
                fields.Add(new(StoredBytes.TakeCounted(element.Value, ref offset), StoredBytes.TakeCounted(element.Value, ref offset)));
            }

            _topId = StreamId.At(element.Name.Span, 1);
            entries.Add(StreamState.EntryOf(_topId, fields));
        }

        _entries += entries.Count;
        return entries;
    }

    /// <summary>Returns the figures and groups, once all elements are taken.</summary>
    public StreamState State()
    {
        var figures = OfKind(StoredBytes.Figures).FirstOrDefault()?.Value ?? default;
        var consumers = OfKind(StoredBytes.Consumer).ToLookup(static element => Split(element).Group);
        var pending = OfKind(StoredBytes.Pending).ToLookup(static element => Split(element).Group);
        var groups =
            from element in OfKind(StoredBytes.Group)
            let name = Encoding.Latin1.GetString(element.Name.Span[1..])
            select new StreamGroup(
                element.Name[1..],
                StreamId.At(element.Value.Span, 0),
                Math.Max(ConsumerGroup.Unknown, StoredBytes.NumberAt(element.Value.Span, StreamId.Bytes)),
                [.. consumers[name].Select(static each => new GroupConsumer(Split(each).Tail, StoredBytes.NumberAt(each.Value.Span, 0)))],
                [.. pending[name].Select(static each => PendingEntry.Of(Element.Of(each.Name.Span, each.Value.Span)))]
            );
        return new StreamState(
            StreamId.Higher(_topId, StreamId.At(figures.Span, 0)),
            StreamId.At(figures.Span, StreamId.Bytes),
            _entries + Math.Max(0, StoredBytes.NumberAt(figures.Span, 2 * StreamId.Bytes)),
            [.. groups]
        );
    }

    private static CollectionElement Stored(byte[] name, byte[] value) => new(name, value);

    private IEnumerable<CollectionElement> OfKind(byte kind) => _others.Where(element => element.Name.Span.StartsWith(kind));

    private static (string Group, ReadOnlyMemory<byte> Tail) Split(CollectionElement element)
    {
        var offset = 1;
        return (Encoding.Latin1.GetString(StoredBytes.TakeCounted(element.Name, ref offset).Span), element.Name[offset..]);
    }
}
