using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Toystore.Core;
using Toystore.Core.Bytes;

namespace Toystore;

/// <summary>A key as a backup has it: its versions, or a part of its collection. An entry with neither is bare.</summary>
/// <param name="Key">The key.</param>
/// <param name="Versions">The versions, oldest first. Null stands for a delete, which hides the earlier ones where the last write
/// wins.</param>
/// <param name="Part">The part of the collection.</param>
internal sealed record BackupEntry(Key Key, Value?[] Versions, CollectionPart? Part = null)
{
    /// <summary>True if the entry has only its key.</summary>
    public bool IsBare => Versions.Length == 0 && Part is null;

    /// <summary>True unless the entry continues a collection.</summary>
    public bool BeginsKey => Part is not { IsFirst: false };

    /// <summary>The number of bytes of the key, the values and the elements.</summary>
    public long Bytes =>
        Key.Length
        + Versions.Sum(static version => (long)(version?.Bytes.Length ?? 0))
        + (Part?.Elements.Sum(static element => 8L + element.Name.Length + element.Value.Length) ?? 0);
}

/// <summary>Elements of a collection that follow each other; those of a stream in their raw form.</summary>
/// <param name="Type">The type of the collection.</param>
/// <param name="ExpiresAt">The expiry of the collection, in its first part only.</param>
/// <param name="Elements">The elements.</param>
/// <param name="IsFirst">True for the first part.</param>
/// <param name="IsLast">True for the last part.</param>
internal sealed record CollectionPart(
    CollectionType Type,
    DateTimeOffset? ExpiresAt,
    IReadOnlyList<CollectionElement> Elements,
    bool IsFirst,
    bool IsLast
);

/// <summary>
/// The bytes of entries, in backups and on the way to them. Counts are varints, and bytes follow their count.
/// <code>
/// entry    key | count, versions | u8 0, or 1 + the type of a part, or 6 for a hash with fields that expire | the part
/// version  u8 0 for a delete | u8 1 | value | content type, 1 + its length or 0 | content encoding, likewise | expiry
/// part     u8 first | u8 last | expiry | count, elements: name | u64 score in a sorted set, otherwise the value | after 6, its expiry
/// expiry   1 + ms since 1970, or 0 for never
/// </code>
/// </summary>
internal static class EntryCodec
{
    private const byte ExpiringHash = 2 + (int)CollectionType.Stream;

    private static readonly ulong ExpiryMax = (ulong)DateTimeOffset.MaxValue.ToUnixTimeMilliseconds() + 1;

    /// <summary>Appends an entry.</summary>
    public static void Write(IBufferWriter<byte> buffer, BackupEntry entry)
    {
        var to = new ByteWriter(buffer);
        Write(to, entry.Key.Span);
        to.Count(entry.Versions.Length);
        foreach (var version in entry.Versions)
        {
            to.Bool(version is not null);
            if (version is { } value)
            {
                Write(to, value.Bytes.Span);
                WriteText(to, value.ContentType);
                WriteText(to, value.ContentEncoding);
                WriteExpiry(to, value.ExpiresAt);
            }
        }

        var hasExpiries = entry.Part?.Elements.Any(static element => element.ExpiresAt is not null) == true;
        to.U8(hasExpiries ? ExpiringHash : (byte)(entry.Part is null ? 0 : 1 + (int)entry.Part.Type));
        if (entry.Part is { } part)
        {
            Write(to, part, hasExpiries);
        }
    }

    /// <summary>Reads entries, which keep slices of the bytes. Null if these are anything else.</summary>
    public static List<BackupEntry>? Read(ReadOnlyMemory<byte> bytes)
    {
        var from = new ByteReader(bytes);
        return ReadAll(ref from);
    }

    /// <summary>Returns the bytes of a message: the length of its JSON, the JSON, its entries.</summary>
    public static ReadOnlyMemory<byte> Pack<T>(T message, JsonTypeInfo<T> type)
        where T : WithEntries
    {
        var buffer = new ArrayBufferWriter<byte>();
        Write(new ByteWriter(buffer), JsonSerializer.SerializeToUtf8Bytes(message, type));
        foreach (var entry in message.Entries)
        {
            Write(buffer, entry);
        }

        return buffer.WrittenMemory;
    }

    /// <summary>Reads the bytes of <see cref="Pack"/>.</summary>
    /// <exception cref="JsonException">The bytes are anything else.</exception>
    public static T Unpack<T>(ReadOnlyMemory<byte> bytes, JsonTypeInfo<T> type)
        where T : WithEntries
    {
        var from = new ByteReader(bytes);
        var message = JsonSerializer.Deserialize(ReadBytes(ref from).Span, type) ?? throw new JsonException("null");
        message.Entries = ReadAll(ref from) ?? throw new JsonException("The entries after the JSON are truncated or malformed.");
        return message;
    }

    private static void Write(ByteWriter to, CollectionPart part, bool hasExpiries)
    {
        to.Bool(part.IsFirst);
        to.Bool(part.IsLast);
        WriteExpiry(to, part.ExpiresAt);
        to.Count(part.Elements.Count);
        foreach (var element in part.Elements)
        {
            Write(to, element.Name.Span);
            if (part.Type == CollectionType.SortedSet)
            {
                to.U64(BitConverter.DoubleToUInt64Bits(element.Score));
            }
            else
            {
                Write(to, element.Value.Span);
            }

            if (hasExpiries)
            {
                WriteExpiry(to, element.ExpiresAt);
            }
        }
    }

    private static void Write(ByteWriter to, ReadOnlySpan<byte> bytes)
    {
        to.Count(bytes.Length);
        to.Bytes(bytes);
    }

    private static void WriteText(ByteWriter to, string? text)
    {
        var bytes = text is null ? [] : Encoding.UTF8.GetBytes(text);
        to.Count(text is null ? 0 : 1 + bytes.Length);
        to.Bytes(bytes);
    }

    private static void WriteExpiry(ByteWriter to, DateTimeOffset? expiry) =>
        to.Number(expiry is { } at ? 1 + (ulong)Math.Max(0, at.ToUnixTimeMilliseconds()) : 0);

    private static List<BackupEntry>? ReadAll(ref ByteReader from)
    {
        var entries = new List<BackupEntry>();
        while (!from.IsAtEnd && !from.HasFailed)
        {
            from.Require(Key.TryCreate(ReadBytes(ref from), out var key));
            var count = from.Count(1, max: 10_000);
            var versions = from.Items<Value?>(count, static (ref ByteReader reader) => reader.Bool() ? ReadValue(ref reader) : null);
            var type = from.U8(max: ExpiringHash);
            from.Require(type == 0 || versions.Length == 0);
            entries.Add(new BackupEntry(key, versions, type == 0 ? null : ReadPart(ref from, type)));
        }

        return from.IsWhole ? entries : null;
    }

    private static Value ReadValue(ref ByteReader from)
    {
        var bytes = ReadBytes(ref from);
        var type = ReadText(ref from);
        var encoding = ReadText(ref from);
        return new Value(bytes, type, ReadExpiry(ref from)) { ContentEncoding = encoding };
    }

    private static CollectionPart ReadPart(ref ByteReader from, int code)
    {
        var type = code == ExpiringHash ? CollectionType.Hash : (CollectionType)(code - 1);
        var isFirst = from.Bool();
        var isLast = from.Bool();
        var expiry = ReadExpiry(ref from);
        var elements = new CollectionElement[from.Count(2, max: ElementReadOptions.LimitMax)];
        for (var index = 0; index < elements.Length; index++)
        {
            var name = ReadBytes(ref from);
            elements[index] =
                type == CollectionType.SortedSet
                    ? new CollectionElement(name) { Score = BitConverter.UInt64BitsToDouble(from.U64()) }
                    : new CollectionElement(name, ReadBytes(ref from)) { ExpiresAt = code == ExpiringHash ? ReadExpiry(ref from) : null };
        }

        return new CollectionPart(type, expiry, elements, isFirst, isLast);
    }

    private static ReadOnlyMemory<byte> ReadBytes(ref ByteReader from) => from.Memory(from.Count(1));

    private static string? ReadText(ref ByteReader from) =>
        from.Number(limit: 1000) is > 0 and var count ? Encoding.UTF8.GetString(from.Take(count - 1)) : null;

    private static DateTimeOffset? ReadExpiry(ref ByteReader from)
    {
        var number = from.Number();
        from.Require(number <= ExpiryMax);
        return number == 0 || from.HasFailed ? null : DateTimeOffset.FromUnixTimeMilliseconds((long)number - 1);
    }
}
