using System.Globalization;
using System.Net.Http.Headers;
using Toystore.Calls;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Client;

/// <summary>Creates the HTTP requests for all calls, byte for byte as the server documents them.</summary>
internal static class Requests
{
    /// <summary>The path below which keys are.</summary>
    public const string KeyRoot = "/v1/keys/";

    private const int ContentTypeBytesMax = 255;

    /// <summary>Returns a path with a query of the parameters that have a value.</summary>
    public static string Target(string path, params (string Name, object? Value)[] query) =>
        $"{path}?{string.Join('&', query.Where(static each => each.Value is not null).Select(static each => $"{each.Name}={Uri.EscapeDataString(Convert.ToString(each.Value, CultureInfo.InvariantCulture)!)}"))}";

    /// <summary>Returns the target of a key below <paramref name="root"/>.</summary>
    public static string KeyTarget(string root, Key key) => KeyPath.Target(root, "key", key.Span);

    /// <summary>Returns the target for repairs: of all slots, or of one.</summary>
    public static string RepairTarget(int? slot) =>
        "/v1/cluster/repair" + (slot is { } number ? FormattableString.Invariant($"?slot={number}") : "");

    /// <summary>Returns the target for the recent history of the members, over whole seconds: an hour at most.</summary>
    public static string HistoryTarget(TimeSpan last) =>
        FormattableString.Invariant($"/v1/cluster/history?last={Math.Clamp(Math.Ceiling(last.TotalSeconds), 0, 3600):0}");

    /// <summary>Creates a request whose target is sent exactly as given.</summary>
    public static HttpRequestMessage To(Uri node, HttpMethod method, string target) => new(method, UrlOf(node, target));

    /// <summary>Returns the URL of a target at a node. No dot segment is removed, and no escape is decoded.</summary>
    public static Uri UrlOf(Uri node, string target) =>
        new(
            node.GetLeftPart(UriPartial.Authority) + target,
            new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true }
        );

    /// <summary>Creates a request for a stream of events.</summary>
    public static HttpRequestMessage Events(Uri node, string target)
    {
        var request = To(node, HttpMethod.Get, target);
        request.Headers.Accept.ParseAdd(Sent.Streaming.Accept);
        return request;
    }

    /// <summary>Gives a request a body, which it announces first if that has at least <paramref name="announcedBytesMin"/>.</summary>
    public static HttpRequestMessage WithBody(this HttpRequestMessage write, ReadOnlyMemory<byte> body, string type, int announcedBytesMin)
    {
        write.Content = new ReadOnlyMemoryContent(body) { Headers = { ContentType = new MediaTypeHeaderValue(type) } };
        write.Headers.ExpectContinue = IsAnnounced(body, announcedBytesMin) ? true : null;
        return write;
    }

    /// <summary>Creates the request for a call that does not travel on a shared connection.</summary>
    public static HttpRequestMessage Of(Uri node, SharedCall call, int announcedBytesMin) =>
        call switch
        {
            SharedCall.Read(var key, var options) => Get(node, key, options),
            SharedCall.Write(var key, var value, var options) => Write(node, key, value, options, announcedBytesMin),
            SharedCall.OnKey(var command) => CommandCalls.Execute(node, command.ToRequest(), CommandJson.Of(command), announcedBytesMin),
            SharedCall.Commands(var request) => CommandCalls.Execute(node, request, CommandJson.Of(request), announcedBytesMin),
            _ => throw new ArgumentOutOfRangeException(nameof(call)),
        };

    /// <summary>Adds the number of a write to its request, if it has one.</summary>
    public static void Number(HttpRequestMessage request, CallTry? numbered)
    {
        Add(request, CallTry.Header, numbered?.HeaderText);
        if (numbered is { IsRepeat: true })
        {
            AddParameter(request, CallTry.RepeatParameter, "true");
        }
    }

    /// <summary>Adds a parameter that needs no escaping to the query of a request.</summary>
    public static void AddParameter(HttpRequestMessage request, string name, string value)
    {
        var target = request.RequestUri!.PathAndQuery;
        var separator = target.Contains('?', StringComparison.Ordinal) ? '&' : '?';
        request.RequestUri = UrlOf(request.RequestUri, $"{target}{separator}{name}={value}");
    }

    /// <summary>Creates a read of one key.</summary>
    public static HttpRequestMessage Get(Uri node, Key key, ReadOptions options)
    {
        var request = To(node, HttpMethod.Get, KeyTarget(KeyRoot, key));
        request.Headers.TryAddWithoutValidation("Accept", "multipart/mixed, */*;q=0.5");
        Add(request, "Toystore-R", options.R);
        Add(request, options.Policy);
        Add(request, options.Timeout);
        Add(request, options.Sloppy);
        return WithTouch(request, options.IsNoTouch);
    }

    /// <summary>Returns a read, with the header that keeps it from counting as a use if that is wanted.</summary>
    public static HttpRequestMessage WithTouch(HttpRequestMessage read, bool isNoTouch)
    {
        Add(read, "Toystore-Touch", isNoTouch ? "false" : null);
        return read;
    }

    /// <summary>
    /// Creates a write or, without a value, an update or a delete. All have a body, even if it is empty: .NET retries requests without a
    /// body by itself, and it must not decide whether to retry a write.
    /// </summary>
    public static HttpRequestMessage Write(Uri node, Key key, Value? value, WriteOptions options, int announcedBytesMin)
    {
        var request = To(node, value is null && options.Update is null ? HttpMethod.Delete : HttpMethod.Put, KeyTarget(KeyRoot, key));
        var body = options.Update is { } update ? UpdateCodec.BodyOf(update) : value?.Bytes ?? default;
        request.Content = new ReadOnlyMemoryContent(body);
        request.Headers.ExpectContinue = IsAnnounced(body, announcedBytesMin) ? true : null;
        if (options.Update is not null)
        {
            AddParameter(request, UpdateCodec.Parameter, "true");
        }

        if (value is { } written)
        {
            if (written.ContentType is { } contentType)
            {
                request.Content.Headers.TryAddWithoutValidation("Content-Type", contentType);
            }

            if (written.ContentEncoding is { } encoding)
            {
                request.Content.Headers.TryAddWithoutValidation("Content-Encoding", encoding);
            }

            if (written.ExpiresAt is { } expiresAt)
            {
                Add(
                    request,
                    "Toystore-Expires-At",
                    expiresAt.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture)
                );
            }
        }

        Add(request, "Toystore-Context", options.Context?.Text);
        Add(request, "Toystore-W", options.W);
        Add(request, options.Policy);
        Add(
            request,
            "Toystore-Durability",
            options.Durability switch
            {
                null => null,
                WriteDurability.Fsync => "fsync",
                WriteDurability.Os => "os",
                _ => throw new ArgumentOutOfRangeException(nameof(options), options.Durability, "No such durability."),
            }
        );
        Add(request, "Toystore-Request-Id", options.RequestId?.ToString("D"));
        Add(request, options.Timeout);
        Add(request, options.Sloppy);
        Add(request.Headers, options.Precondition);
        return request;
    }

    /// <summary>Creates a listing of one page of keys.</summary>
    public static HttpRequestMessage List(Uri node, ListOptions options)
    {
        var target = FormattableString.Invariant($"/v1/keys?limit={options.Limit}");
        target += options.Prefix.IsEmpty ? "" : "&prefix=" + PercentEncoding.Encode(options.Prefix.Span);
        target += options.After is { } after ? "&after=" + ListCursor.Of(after.Span) : "";
        target += options.Order == ListOrder.Name ? "&order=name" : "";
        target += options.Delimiter.IsEmpty ? "" : "&delimiter=" + PercentEncoding.Encode(options.Delimiter.Span);
        target += options.R is { } r ? FormattableString.Invariant($"&r={r}") : "";
        target += options.Timeout is { } timeout ? FormattableString.Invariant($"&timeout={(int)timeout.TotalMilliseconds}") : "";
        return To(node, HttpMethod.Get, target);
    }

    /// <summary>Returns the request for the events of a watch.</summary>
    public static HttpRequestMessage Watch(Uri node, ReadOnlyMemory<byte> prefix, WatchOptions options)
    {
        var target = "/v1/watch?prefix=" + PercentEncoding.Encode(prefix.Span);
        target += options.Cursor is { } cursor ? "&cursor=" + Uri.EscapeDataString(cursor.Text ?? "-") : "";
        target += options.IncludesPresentKeys ? "&present=true" : "";
        target += options.IncludesValues ? "&values=true" : "";
        return Events(node, target);
    }

    /// <summary>Returns why HTTP headers cannot carry a write; null if they can.</summary>
    public static string? Check(Value? value, WriteOptions options)
    {
        if (value?.ContentType is { } contentType && (contentType.Length is 0 or > ContentTypeBytesMax || !IsHeaderText(contentType)))
        {
            return $"The content type is not a media type: give 1 to {ContentTypeBytesMax} printable ASCII characters, as in 'text/plain; charset=utf-8', or none.";
        }

        var since = (options.Precondition as Precondition.Unchanged)?.Since;
        return IsToken(options.Context) && IsToken(since)
            ? null
            : "The context did not come from a Toystore answer: copy the whole token of Toystore-Context.";
    }

    // The headers of an empty body are the whole request, and must not leave before GatedContent allows it.
    private static bool IsAnnounced(ReadOnlyMemory<byte> body, int announcedBytesMin) => !body.IsEmpty && body.Length >= announcedBytesMin;

    private static bool IsToken(ContextToken? token) =>
        token is not { } given || (given.Text is { Length: > 0 } text && IsHeaderText(text) && !text.AsSpan().ContainsAny('"', ' '));

    private static bool IsHeaderText(string text) => text.AsSpan().IndexOfAnyExceptInRange(' ', '~') < 0;

    private static void Add(HttpRequestHeaders headers, Precondition? precondition)
    {
        switch (precondition)
        {
            case null:
                break;
            case Precondition.Absent:
                headers.TryAddWithoutValidation("If-None-Match", "*");
                break;
            case Precondition.Present:
                headers.TryAddWithoutValidation("If-Match", "*");
                break;
            case Precondition.Unchanged unchanged:
                headers.TryAddWithoutValidation("If-Match", $"\"{unchanged.Since.Text}\"");
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(precondition), precondition, "No such precondition.");
        }
    }

    private static void Add(HttpRequestMessage request, ConflictPolicy? policy) =>
        Add(request, "Toystore-Policy", policy is { } given ? PolicyNames.Of(given) : null);

    private static void Add(HttpRequestMessage request, TimeSpan? timeout) =>
        Add(request, "Toystore-Timeout", (int?)timeout?.TotalMilliseconds);

    private static void Add(HttpRequestMessage request, bool? sloppy) =>
        Add(
            request,
            "Toystore-Sloppy",
            sloppy switch
            {
                null => null,
                true => "true",
                false => "false",
            }
        );

    private static void Add(HttpRequestMessage request, string name, int? number) =>
        Add(request, name, number?.ToString(CultureInfo.InvariantCulture));

    private static void Add(HttpRequestMessage request, string name, string? text)
    {
        if (text is not null)
        {
            request.Headers.TryAddWithoutValidation(name, text);
        }
    }
}
