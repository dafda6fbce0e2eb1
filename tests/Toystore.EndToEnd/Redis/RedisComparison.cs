using System.Globalization;
using System.Text.RegularExpressions;

namespace Toystore.EndToEnd.Redis;

/// <summary>Sends the same requests to a real Redis and to Toystore, and demands the same replies.</summary>
internal static partial class RedisComparison
{
    private const int DifferencesMax = 25;

    /// <summary>Compares the replies of requests, one after the other.</summary>
    /// <param name="ports">The ports of Redis and of a node.</param>
    /// <param name="version">The version of the protocol.</param>
    /// <param name="requests">The requests, with a character for each byte.</param>
    /// <param name="normalize">Returns a reply without what may differ, given its request.</param>
    /// <param name="cancellationToken">The token of the test.</param>
    public static async Task RunAsync(
        (int Redis, int Toystore) ports,
        int version,
        IEnumerable<string[]> requests,
        Func<string[], string, string> normalize,
        CancellationToken cancellationToken
    )
    {
        using var redis = await RawRedis.ConnectAsync(ports.Redis, cancellationToken);
        using var toystore = await RawRedis.ConnectAsync(ports.Toystore, cancellationToken);
        redis.Ask("HELLO", $"{version}");
        toystore.Ask("HELLO", $"{version}");
        var before = new List<string>();
        var differences = new OrderedDictionary<string, string>();
        foreach (var request in requests)
        {
            before.Add(string.Join(' ', request));
            var wanted = normalize(request, redis.Ask(request));
            var found = normalize(request, toystore.Ask(request));
            if (wanted != found)
            {
                // Later differences may follow from the first one. A few of each kind show whether they do.
                differences.TryAdd(
                    $"{request[0]} {wanted[..Math.Min(wanted.Length, wanted[0] == '-' ? 30 : 1)]} {found[..Math.Min(found.Length, found[0] == '-' ? 30 : 1)]}",
                    $"request {before.Count}{(differences.Count > 0 ? "" : $", after {string.Join("; ", before.TakeLast(8).SkipLast(1))}")}\n{before[^1]}\nRedis:    {wanted.ReplaceLineEndings(" ")}\nToystore: {found.ReplaceLineEndings(" ")}"
                );
            }
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences.Values.Take(DifferencesMax)));
    }

    /// <summary>
    /// Returns an array of strings with its items in order, <paramref name="together"/> at a time. Other replies stay as they are.
    /// </summary>
    public static string Sorted(string reply, int together = 1)
    {
        if (reply[0] is not ('*' or '~' or '%'))
        {
            return reply;
        }

        var at = reply.IndexOf('\n', StringComparison.Ordinal) + 1;
        var items = new List<string>();
        var head = reply[..at];
        while (Head().Match(reply, at) is { Success: true } match)
        {
            items.Add(reply.Substring(at, match.Length + int.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture) + 2));
            at += items[^1].Length;
        }

        return head
            + string.Concat(items.Chunk(together).Select(static some => string.Concat(some)).Order(StringComparer.Ordinal))
            + reply[at..];
    }

    /// <summary>
    /// Draws a request from a pattern such as <c>HSET k f v</c>: a word that <paramref name="kinds"/> has stands for one of its values.
    /// Now and then a word is left out, or another one is added.
    /// </summary>
    public static string[] Draw(Random random, string pattern, IReadOnlyDictionary<string, string[]> kinds)
    {
        var words = pattern
            .Split(' ')
            .Select(word => kinds.TryGetValue(word, out var values) ? values[random.Next(values.Length)] : word)
            .ToList();
        return random.Next(60) switch
        {
            0 when words.Count > 1 => [.. words.SkipLast(1)],
            1 => [.. words, "1"],
            _ => [.. words],
        };
    }

    [GeneratedRegex(@"\G\$(\d+)\r\n")]
    private static partial Regex Head();
}
