using System.Globalization;
using System.Text;
using Toystore.Commands.Streams;

namespace Toystore.Commands.Rdb;

/// <summary>
/// Reads and writes the parts of a stream in an RDB file: its nodes, and then its figures and groups. A node is an ID and a listpack, whose
/// entries have their IDs as differences from that one, and may share the names of their fields with it.
/// <code>
/// node:   live entries, deleted entries, number of names, names..., 0, entries...
/// entry:  flags, milliseconds, sequence, (values... | number of fields, name, value...), number of its items before this one
/// </code>
/// </summary>
internal static class RdbStreams
{
    /// <summary>The largest number of entries in a node that is written, as in Redis.</summary>
    public const int NodeEntriesMax = 100;

    private const int Deleted = 1;
    private const int SharesNames = 2;

    /// <summary>Reads the live entries of a node.</summary>
    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    public static IEnumerable<CollectionElement> ReadNode(RdbInput input)
    {
        var start = input.Offset;
        var idBytes = input.String();
        var first =
            idBytes.Length == StreamId.Bytes ? StreamId.At(idBytes, 0) : throw RdbInput.Damage(start, "An ID of a stream is damaged.");
        var pack = new Packs(input);
        using var items = pack.Listpack().GetEnumerator();
        var count = Number() + Number();
        var names = Many(Number(), Text);
        for (Number(); count > 0; count--)
        {
            var flags = Number();
            var id = new StreamId(first.Milliseconds + (ulong)Number(), first.Sequence + (ulong)Number());
            var fields =
                (flags & SharesNames) != 0
                    ? names.ConvertAll(name => new CollectionElement(name, Text()))
                    : Many(Number(), () => new CollectionElement(Text(), Text()));
            Number();
            if ((flags & Deleted) == 0)
            {
                yield return StreamState.EntryOf(id, fields);
            }
        }

        if (items.MoveNext())
        {
            throw pack.Damage();
        }

        ReadOnlyMemory<byte> Text() => items.MoveNext() ? items.Current : throw pack.Damage();

        long Number() =>
            long.TryParse(Text().Span, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
                ? number
                : throw pack.Damage();
    }

    /// <summary>Reads what follows the nodes.</summary>
    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    public static StreamState ReadState(RdbInput input, RdbCode code)
    {
        var length = input.Length();
        var lastId = ReadId(input);
        var (_, maxDeletedId, added) = code == RdbCode.Stream ? (default, default, length) : (ReadId(input), ReadId(input), input.Length());
        return new StreamState(lastId, maxDeletedId, long.CreateSaturating(added), Many(input.Count(), () => ReadGroup(input, code)));
    }

    /// <summary>Skips what follows the groups from <see cref="RdbCode.StreamWithProducers"/> on. Returns the number of producers.</summary>
    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    public static long SkipProducers(RdbInput input)
    {
        _ = (input.Length(), input.Length()); // how long, and how many, IDs of messages are kept
        var producers = input.Count();
        for (var left = producers; left > 0; left--)
        {
            input.SkipString();
            for (var messages = input.Count(); messages > 0; messages--)
            {
                input.SkipString();
                ReadId(input);
            }
        }

        _ = (input.Length(), input.Length()); // the numbers of messages that were added, and dropped
        return producers;
    }

    /// <summary>Writes a node of 1 to <see cref="NodeEntriesMax"/> entries.</summary>
    public static void WriteNode(RdbOutput output, IReadOnlyList<CollectionElement> entries)
    {
        var first = StreamState.IdOf(entries[0]);
        var names = entries[0].Fields;
        var pack = new ListpackWriter();
        pack.Add(entries.Count, 0, names.Count);
        foreach (var field in names)
        {
            pack.Add(field.Name.Span);
        }

        pack.Add(0);
        foreach (var entry in entries)
        {
            var id = StreamState.IdOf(entry);
            var fields = entry.Fields;
            var shares =
                fields.Count == names.Count && fields.Zip(names).All(static two => two.First.Name.Span.SequenceEqual(two.Second.Name.Span));
            pack.Add(shares ? SharesNames : 0, (long)(id.Milliseconds - first.Milliseconds), (long)(id.Sequence - first.Sequence));
            if (!shares)
            {
                pack.Add(fields.Count);
            }

            foreach (var field in fields)
            {
                if (!shares)
                {
                    pack.Add(field.Name.Span);
                }

                pack.Add(field.Value.Span);
            }

            pack.Add(shares ? 3 + fields.Count : 4 + (2L * fields.Count));
        }

        output.String(first.Stored);
        output.String(pack.End());
    }

    /// <summary>Writes what follows the nodes of <see cref="RdbCode.StreamWithFigures"/>.</summary>
    public static void WriteState(RdbOutput output, StreamState stream, long entries, StreamId firstId)
    {
        output.Length(entries);
        WriteId(output, stream.LastId);
        WriteId(output, firstId);
        WriteId(output, stream.MaxDeletedId);
        output.Length(stream.EntriesAdded);
        output.Length(stream.Groups.Count);
        foreach (var group in stream.Groups)
        {
            output.String(group.Name.Span);
            WriteId(output, group.LastDeliveredId);
            output.Length(group.EntriesRead);
            output.Length(group.Pending.Count);
            foreach (var pending in group.Pending)
            {
                output.Bytes(pending.Id.Stored);
                output.Integer(pending.DeliveredAtMs);
                output.Length(pending.Deliveries);
            }

            var owned = group.Pending.ToLookup(static pending => Encoding.Latin1.GetString(pending.Consumer.Span));
            output.Length(group.Consumers.Count);
            foreach (var consumer in group.Consumers)
            {
                var own = owned[Encoding.Latin1.GetString(consumer.Name.Span)].ToList();
                output.String(consumer.Name.Span);
                output.Integer(consumer.SeenAtMs);
                output.Length(own.Count);
                own.ForEach(pending => output.Bytes(pending.Id.Stored));
            }
        }
    }

    // The group lists its pending entries, and then each consumer names those that are its own. Those that XNACK has released come last.
    private static StreamGroup ReadGroup(RdbInput input, RdbCode code)
    {
        var start = input.Offset;
        var name = input.String();
        var lastDeliveredId = ReadId(input);
        var entriesRead = code == RdbCode.Stream ? ConsumerGroup.Unknown : (long)input.Length();
        var unowned = new Dictionary<StreamId, (long AtMs, long Count)>();
        var pending = new List<PendingEntry>();
        for (var left = input.Count(); left > 0; left--)
        {
            unowned[StreamId.At(input.Bytes(StreamId.Bytes), 0)] = (input.Integer(sizeof(long)), (long)input.Length());
        }

        var consumers = Many(input.Count(), ReadConsumer);
        if (code >= RdbCode.StreamWithReleasedEntries)
        {
            ReadPendingOf(consumer: default);
        }

        return unowned.Count == 0 ? new StreamGroup(name, lastDeliveredId, entriesRead, consumers, pending) : throw Damage();

        GroupConsumer ReadConsumer()
        {
            var consumer = new GroupConsumer(input.String(), input.Integer(sizeof(long)));
            input.Bytes(code >= RdbCode.StreamWithActiveTimes ? sizeof(long) : 0);
            ReadPendingOf(consumer.Name);
            return consumer;
        }

        void ReadPendingOf(ReadOnlyMemory<byte> consumer)
        {
            for (var left = input.Count(); left > 0; left--)
            {
                var id = StreamId.At(input.Bytes(StreamId.Bytes), 0);
                pending.Add(
                    unowned.Remove(id, out var delivery) ? new PendingEntry(id, consumer, delivery.AtMs, delivery.Count) : throw Damage()
                );
            }
        }

        InvalidDataException Damage() => RdbInput.Damage(start, "The pending entries of the consumer group that begins here are damaged.");
    }

    // The list grows as things are read, so a damaged count allocates nothing.
    private static List<T> Many<T>(long count, Func<T> read)
    {
        var all = new List<T>();
        while (all.Count < count)
        {
            all.Add(read());
        }

        return all;
    }

    private static StreamId ReadId(RdbInput input) => new(input.Length(), input.Length());

    private static void WriteId(RdbOutput output, StreamId id)
    {
        output.Length((long)id.Milliseconds);
        output.Length((long)id.Sequence);
    }
}
