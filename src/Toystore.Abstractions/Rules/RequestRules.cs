using System.Text;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore;

/// <summary>
/// The rules for reads, writes and listings that a node, the client and <c>InMemoryToystore</c> share. Each check returns the
/// problem as a sentence, or null if there is none.
/// </summary>
internal static class RequestRules
{
    /// <summary>The longest content type, in UTF-8 bytes.</summary>
    public const int ContentTypeBytesMax = 255;

    /// <summary>The longest content encoding, in ASCII characters.</summary>
    public const int ContentEncodingBytesMax = 64;

    /// <summary>The problem of a request for the value of a key that holds a collection. Nodes recognize it by this text.</summary>
    public const string HoldsCollection =
        "The key holds a collection (a hash, a set, a sorted set, a list or a stream), which has no single value: ask for its elements.";

    private static readonly TimeSpan TimeoutMin = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan TimeoutMax = TimeSpan.FromSeconds(60);

    /// <summary>Checks a read.</summary>
    public static string? Check(Key key, ReadOptions options) => Check(key) ?? Check(options.Policy) ?? Check(options.Timeout);

    /// <summary>Checks a write, or a delete if there is no value.</summary>
    public static string? Check(Key key, Value? value, WriteOptions options) =>
        Check(key) ?? Check(options.Policy) ?? Check(options.Timeout) ?? Check(value);

    /// <summary>Checks what an update needs in addition to the rules for writes.</summary>
    public static string? Check(Update update, WriteOptions options) =>
        options is { RequestId: not null } or { Context: not null }
            ? "An update takes no request id and no context: it applies to the current value, and sending it twice applies it twice."
        : update is Update.Overwrite { Offset: < 0 } ? "An offset must not be negative."
        : Check((update as Update.Swap)?.By);

    /// <summary>Checks a listing.</summary>
    public static string? Check(ListOptions options) =>
        options.Limit is < 1 or > ListOptions.LimitMax ? $"A page has 1 to {ListOptions.LimitMax} keys; {options.Limit} were asked for."
        : ElementKeys.Has(options.Prefix.Span) ? ElementKeys.Reserved
        : options.Prefix.Length > Key.BytesMax
            ? $"A prefix has at most {Key.BytesMax} bytes, like a key; this one has {options.Prefix.Length}."
        : options.Delimiter.Length > Key.BytesMax
            ? $"A delimiter has at most {Key.BytesMax} bytes, like a key; this one has {options.Delimiter.Length}."
        : options is { Order: ListOrder.Store, Delimiter.IsEmpty: false } ? "A delimiter needs a listing by name: ask for that order too."
        : Check(options.Timeout);

    /// <summary>Checks a request for commands, apart from their names and arguments.</summary>
    public static string? Check(CommandRequest request)
    {
        if (request.Database is < 0 or >= Databases.Count)
        {
            return $"A database has a number from 0 to {Databases.Count - 1}.";
        }

        if (request.IsTransaction)
        {
            return request.Commands.Select(Check).FirstOrDefault(static problem => problem is not null);
        }

        return request.Commands is [{ Expected: null, ContentType: null }]
            ? null
            : "Outside a transaction, send exactly one command, without an expected reply or a content type.";
    }

    /// <summary>Checks a key.</summary>
    public static string? Check(Key key) =>
        key.Length == 0 ? $"A key has 1 to {Key.BytesMax} bytes; this one is empty."
        : ElementKeys.Has(key.Span) ? ElementKeys.Reserved
        : null;

    /// <summary>Checks the metadata of a value.</summary>
    public static string? Check(Value? value) =>
        value?.ContentType is { } type && Encoding.UTF8.GetByteCount(type) > ContentTypeBytesMax
            ? $"A content type has at most {ContentTypeBytesMax} bytes."
        : value?.ContentEncoding is { } encoding
        && (encoding.Length is 0 or > ContentEncodingBytesMax || encoding.AsSpan().ContainsAnyExceptInRange(' ', '~'))
            ? $"A content encoding has 1 to {ContentEncodingBytesMax} printable ASCII characters, like gzip."
        : null;

    /// <summary>Returns the length that a write gives its value at least, so that a huge offset is refused before it allocates.</summary>
    public static long BytesOf(Value? value, Update? update) =>
        update is Update.Overwrite { Bytes.Length: > 0 } over ? over.Offset + (long)over.Bytes.Length : value?.Bytes.Length ?? 0;

    /// <summary>Returns the outcome of a write whose value exceeds the limit.</summary>
    public static WriteOutcome.NotDone TooLarge(long bytes, long bytesMax) =>
        new(NotDoneReason.TooLarge, $"The value has {bytes} bytes; this cluster's limit is {bytesMax}.");

    private static string? Check(ToystoreCommand command) =>
        command.Expected is not (null or CommandOutcome.Nothing or CommandOutcome.Number or CommandOutcome.Text)
            ? "An expected reply must be null, an integer or a string."
        : command.ContentType is not { } type ? null
        : !command.Name.Equals("SET", StringComparison.OrdinalIgnoreCase) ? "Only SET takes a content type."
        : type.Length is 0 or > ContentTypeBytesMax || type.AsSpan().ContainsAnyExceptInRange(' ', '~')
            ? $"A content type has 1 to {ContentTypeBytesMax} printable ASCII characters."
        : null;

    private static string? Check(ConflictPolicy? policy) =>
        policy == ConflictPolicy.Counters ? "The policy `counters` is for prefixes, not for single requests: leave it out." : null;

    private static string? Check(TimeSpan? timeout) =>
        timeout < TimeoutMin || timeout > TimeoutMax ? $"A timeout is 1 ms to {TimeoutMax.TotalSeconds:0} s." : null;
}
