using System.Buffers.Binary;
using Toystore.Commands.Streams;
using Toystore.Core;
using static Toystore.Commands.StoreCommand;

namespace Toystore.Commands.Rdb;

/// <summary>
/// The commands <c>DUMP</c> and <c>RESTORE</c>, whose payloads pass to and from Redis and Valkey. The two refuse each other's
/// encoding of expiring fields: <c>RESTORE</c> reads both, and <c>DUMP</c> writes that of Redis.
/// <code>u8 RdbCode | the value, as in an RDB file | u16 version | u64 checksum of all before</code>
/// </summary>
internal static class DumpCommands
{
    private const int TrailerBytes = sizeof(ushort) + sizeof(ulong);

    private static readonly Reply BadFormat = new Reply.Error("ERR Bad data format");

    public static IEnumerable<StoreCommand> All => [Reads("dump", 2, Dump), Atomic("restore", -4, Restore).Grows()];

    private static Reply Dump(Keyspace keys, Words request)
    {
        var content = keys[request.Key(1)].Content;
        if (content.Type == KeyType.None)
        {
            return Reply.Null.Instance;
        }

        using var payload = new MemoryStream();
        var output = new RdbOutput(payload);
        if (content.String is { } value)
        {
            output.Code(RdbCode.String);
            output.String(value.Bytes.Span);
        }
        else
        {
            Write(keys, output, content.Collection!);
        }

        output.Bytes([(byte)(content.Collection is { HasExpiring: true } ? RdbValues.VersionOfFieldExpiry : RdbValues.Version), 0]);
        output.Integer((long)Crc64.Add(0, payload.GetBuffer().AsSpan(0, (int)payload.Length)));
        return new Reply.Bulk(payload.GetBuffer().AsMemory(0, (int)payload.Length));
    }

    private static void Write(Keyspace keys, RdbOutput output, Collection collection)
    {
        keys.ReplyLimit.Reserve(collection.Count, collection.Length);
        var code = RdbValues.CodeOf(ElementCommands.TypeOf(collection.Type), collection.HasExpiring);
        var ordered = collection.Type is KeyType.List or KeyType.Stream ? collection.ByName.Range(0, collection.Count) : collection.All;
        var elements = keys.Spending(ordered, looksEach: 1)
            .Select(element => new CollectionElement(element.Name, element.Value)
            {
                Score = collection.Type == KeyType.SortedSet ? element.Score : 0,
                ExpiresAt = element.ExpiresAt?.ToDateTimeOffset(),
            })
            .ToList();

        // Redis holds one entry for an ID.
        var stream = collection.Type == KeyType.Stream ? new RawStream() : null;
        elements = stream?.Take(elements).DistinctBy(StreamState.IdOf).ToList() ?? elements;
        output.Code(code);
        RdbValues.WriteStart(output, code);
        output.Length(RdbValues.SizeOf(code, elements.Count));
        RdbValues.Write(output, code, elements);
        if (stream is not null)
        {
            var firstId = elements is [var first, ..] ? StreamState.IdOf(first) : default;
            RdbStreams.WriteState(output, stream.State().WithAllConsumers(), elements.Count, firstId);
        }
    }

    private static Reply Restore(Keyspace keys, Words request)
    {
        var key = request.Key(1);
        var (replaces, isAbsolute) = ReadOptions(request);
        if (!replaces && keys.TypeOf(key) != KeyType.None)
        {
            return new Reply.Error("BUSYKEY Target key name already exists.");
        }

        var milliseconds = request.Integer(2);
        if (milliseconds < 0 || !Expiry.TryMoment(milliseconds, isSeconds: false, isFromNow: !isAbsolute, keys.Now, out var moment))
        {
            return new Reply.Error("ERR Invalid TTL value, must be >= 0");
        }

        var payload = request.Word(3);
        keys.Spend(payload.Length, looks: 8);
        if (
            payload.Length <= TrailerBytes
            || Crc64.Add(0, payload[..^sizeof(ulong)]) != BinaryPrimitives.ReadUInt64LittleEndian(payload[^sizeof(ulong)..])
        )
        {
            return new Reply.Error("ERR DUMP payload version or checksum are wrong");
        }

        try
        {
            using var bytes = new MemoryStream(payload[..^TrailerBytes].ToArray());
            var input = new RdbInput(bytes, keys.ValueBytesMax);
            var code = input.Code(isValkey: BinaryPrimitives.ReadUInt16LittleEndian(payload[^TrailerBytes..]) >= RdbValues.VersionOfValkey);
            Read(keys, key, input, code, milliseconds == 0 ? null : moment);
            return input.Left == 0 ? Reply.Ok : throw new CommandException(BadFormat);
        }
        catch (InvalidDataException)
        {
            throw new CommandException(BadFormat);
        }
    }

    private static void Read(Keyspace keys, Key key, RdbInput input, RdbCode code, DateTimeOffset? expiresAt)
    {
        if (code == RdbCode.String)
        {
            var bytes = input.StringOfAtMost(keys.ValueBytesMax) ?? throw new CommandException(Errors.TooLong);
            keys.SetString(key, new Value(bytes, null, expiresAt));
            return;
        }

        if (!RdbCollection.Reads(code))
        {
            throw new CommandException($"{((Reply.Error)BadFormat).Text}: Toystore has no type with the RDB code {(byte)code}");
        }

        var source = new RdbCollection(input, code);
        var collection = keys.Create(key, KeyType.Hash + (byte)source.Type);
        var count = 0L;
        foreach (var element in source.Elements())
        {
            keys.Spend(element.Value.Length);
            Put(source.Type == CollectionType.Stream ? RawStream.StoredEntry(element, count) : element);
            count++;
        }

        if (source.Stream is { } stream)
        {
            RawStream.StoredState(stream, count).ToList().ForEach(Put);
        }
        else if (count == 0)
        {
            throw new CommandException(BadFormat);
        }

        keys.SetExpiry(key, expiresAt);

        void Put(CollectionElement element)
        {
            var name = source.Type == CollectionType.List ? ListPosition.AtEnd(keys, collection, isLeft: false) : element.Name.Span;
            var value = ElementCommands.StoredValue(element, source.Type).Span;
            if (!(element.ExpiresAt <= keys.Now) && !collection.Put(name, value, element.ExpiresAt is { } at ? UnixTime.From(at) : null))
            {
                throw new CommandException(BadFormat);
            }
        }
    }

    // IDLETIME and FREQ are checked and ignored: a restored key counts as just used.
    private static (bool Replaces, bool IsAbsolute) ReadOptions(Words request)
    {
        var replaces = false;
        var isAbsolute = false;
        string? age = null;
        for (var index = 4; index < request.Count; index++)
        {
            switch (request.Text(index).ToUpperInvariant())
            {
                case "REPLACE":
                    replaces = true;
                    break;
                case "ABSTTL":
                    isAbsolute = true;
                    break;
                case ("IDLETIME" or "FREQ") and var word when index + 1 < request.Count && (age is null || age == word):
                    age = word;
                    var number = request.Integer(++index);
                    if (number < 0 || (word == "FREQ" && number > byte.MaxValue))
                    {
                        throw new CommandException($"ERR Invalid {word} value, must be >= 0{(word == "FREQ" ? " and <= 255" : "")}");
                    }

                    break;
                default:
                    throw new CommandException(Errors.Syntax);
            }
        }

        return (replaces, isAbsolute);
    }
}
