using System.Text;
using Toystore.Commands;
using Toystore.Core;

namespace Toystore.Node.Insight;

/// <summary>The parts of a request that other users may be shown: no values.</summary>
/// <param name="Command">The name, in lower case.</param>
/// <param name="Keys">The keys, at most <see cref="KeysMax"/>. They may lie in the request's memory.</param>
internal readonly record struct RequestSummary(string Command, IReadOnlyList<Key> Keys)
{
    private const int KeysMax = 256;
    private const int DigestLength = 40;

    /// <summary>The source or the digest of its script; empty for other commands.</summary>
    public ReadOnlyMemory<byte> Script { get; init; }

    /// <summary>True if the client has asked to wait, as with <c>BLPOP</c>.</summary>
    public bool IsBlocking { get; init; }

    /// <summary>Summarizes a Redis command that has a valid number of words.</summary>
    public static RequestSummary Of(string name, StoreCommand? command, Words request, KeyPlaces places)
    {
        var keys = new List<Key>(1);
        while (keys.Count < KeysMax && places.MoveNext())
        {
            if (request.TryKeyInPlace(places.Current, out var key))
            {
                keys.Add(key);
            }
        }

        return new RequestSummary(name, keys.Count > 1 ? [.. keys.Distinct()] : keys)
        {
            Script = command is { IsScript: true } ? request[1] : default,
            IsBlocking = command?.Waits(request) ?? name is "wait" or "waitaof",
        };
    }

    /// <summary>Summarizes a transaction.</summary>
    public static RequestSummary OfTransaction(IEnumerable<Key> keys) => new("exec", [.. keys.Distinct().Take(KeysMax)]);

    /// <summary>Returns the SHA-1 of the script; null if there is none.</summary>
    public string? DigestOfScript()
    {
        if (Command.StartsWith("evalsha", StringComparison.Ordinal))
        {
            var given = Script.Length == DigestLength ? Encoding.ASCII.GetString(Script.Span) : null;
            return given?.All(char.IsAsciiHexDigit) == true ? given.ToLowerInvariant() : null;
        }

        return Script.IsEmpty ? null : Commands.Scripts.Script.DigestOf(Script.Span);
    }
}
