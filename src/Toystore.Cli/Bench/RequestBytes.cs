using System.Buffers;
using System.Buffers.Text;
using System.Globalization;
using System.Text;
using Toystore.Client;

namespace Toystore.Cli.Bench;

/// <summary>
/// The bytes of a request, ready to be sent. From one use to the next, only the digits of the key change, and the request id if there is
/// one. Keys have a fixed number of digits.
/// </summary>
internal sealed class RequestBytes
{
    private const int KeyDigits = 9;
    private const string KeyMark = "#########";
    private const string IdMark = "@@@@@@@@-@@@@-@@@@-@@@@-@@@@@@@@@@@@";

    private readonly byte[] _bytes;
    private readonly int _keyAt;
    private readonly int _idAt;

    private RequestBytes(string head, byte[] body)
    {
        var text = Encoding.UTF8.GetBytes(head);
        _keyAt = text.AsSpan().LastIndexOf(Encoding.ASCII.GetBytes(KeyMark));
        _idAt = text.AsSpan().IndexOf(Encoding.ASCII.GetBytes(IdMark));
        _bytes = [.. text, .. body];
    }

    /// <summary>Returns a read.</summary>
    public static RequestBytes Get(BenchOptions options, NodeAddress node) =>
        options.Redis
            ? new($"*2\r\n$3\r\nGET\r\n{RedisKey(options)}", [])
            : new(
                $"GET {TargetOfPrefix(options)}{KeyMark} HTTP/1.1\r\nHost: {node}\r\n{Authorization(options)}{Header("Toystore-R", options.R)}\r\n",
                []
            );

    /// <summary>Returns a write; every use writes the same value.</summary>
    public static RequestBytes Put(BenchOptions options, NodeAddress node, byte[] value) =>
        options.Redis
            ? new(
                $"*3\r\n$3\r\nSET\r\n{RedisKey(options)}${value.Length.ToString(CultureInfo.InvariantCulture)}\r\n",
                [.. value, .. "\r\n"u8]
            )
            : new(
                $"PUT {TargetOfPrefix(options)}{KeyMark} HTTP/1.1\r\nHost: {node}\r\nContent-Length: {value.Length.ToString(CultureInfo.InvariantCulture)}\r\nToystore-Policy: {options.Policy}\r\n"
                    + Authorization(options)
                    + Header("Toystore-W", options.W)
                    + (options.Durability is { } durability ? $"Toystore-Durability: {durability}\r\n" : "")
                    + (options.Retries > 0 ? $"Toystore-Request-Id: {IdMark}\r\n" : "")
                    + "\r\n",
                value
            );

    /// <summary>Returns the request for this key; its bytes are valid until the next call.</summary>
    public ReadOnlyMemory<byte> For(int key, Random random)
    {
        Utf8Formatter.TryFormat(key, _bytes.AsSpan(_keyAt), out _, new StandardFormat('D', KeyDigits));
        if (_idAt >= 0)
        {
            Span<byte> id = stackalloc byte[16];
            random.NextBytes(id);
            Utf8Formatter.TryFormat(new Guid(id), _bytes.AsSpan(_idAt), out _, 'D');
        }

        return _bytes;
    }

    // The prefix is not escaped: the head as a whole is encoded as UTF-8.
    private static string RedisKey(BenchOptions options) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"${Encoding.UTF8.GetByteCount(options.Prefix) + KeyDigits}\r\n{options.Prefix}{KeyMark}\r\n"
        );

    private static string TargetOfPrefix(BenchOptions options) =>
        KeyPath.Target(Requests.KeyRoot, "key", Encoding.UTF8.GetBytes(options.Prefix));

    private static string Authorization(BenchOptions options) =>
        options.User is null && options.Token is { } own ? $"Authorization: Bearer {own}\r\n"
        : options.Token is { } token
            ? $"Authorization: Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"{options.User}:{token}"))}\r\n"
        : "";

    private static string Header(string name, int? number) =>
        number is { } given ? $"{name}: {given.ToString(CultureInfo.InvariantCulture)}\r\n" : "";
}
