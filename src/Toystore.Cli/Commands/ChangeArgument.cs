using System.Globalization;

namespace Toystore.Cli.Commands;

/// <summary>
/// Reads one change out of several, written as a word: <c>leave=n2</c>, <c>weight=n3:2</c>, <c>zone=n3:b</c>,
/// <c>replace=n2:n6,peer=10.0.0.6:9101</c>, <c>join=n7,peer=10.0.0.7:9101,zone=b</c>. The parts after the first comma have the same names
/// as in a list of members.
/// </summary>
internal static class ChangeArgument
{
    /// <summary>Reads a change. Only its form is checked here; the cluster checks whether the change is possible.</summary>
    /// <exception cref="UsageException">The text is not a change.</exception>
    public static ClusterChange Read(string text)
    {
        var parts = text.Split(',', StringSplitOptions.TrimEntries);
        var (what, whom) = Cut(parts[0], '=');
        if (whom is null or "")
        {
            throw new UsageException($"'{text}' is not a valid change: write it like leave=n2, weight=n3:2 or join=n6,peer=10.0.0.6:9101.");
        }

        var (node, value) = Cut(whom, ':');
        var change = new ClusterChange(what, node);
        change = (what, value) switch
        {
            (_, null) => change,
            ("weight", _) => change with { Weight = ReadWeight(value) },
            ("zone", _) => change with { Zone = value },
            ("replace", _) => change with { By = value },
            _ => throw new UsageException(
                $"'{value}' in '{text}' is not expected: only weight, zone and replace take a value after the node."
            ),
        };
        foreach (var part in parts.Skip(1))
        {
            var (name, given) = Cut(part, '=');
            change = (name, given) switch
            {
                ("lost", null) => change with { Lost = true },
                ("peer", not null) => change with { Peer = given },
                ("http", not null) => change with { Http = given },
                ("redis", not null) => change with { Redis = given },
                ("region", not null) => change with { Region = given },
                ("zone", not null) => change with { Zone = given },
                ("weight", not null) => change with { Weight = ReadWeight(given) },
                _ => throw new UsageException(
                    $"'{part}' in '{text}' is unknown: the known ones are peer=, http=, redis=, region=, zone=, weight= and lost."
                ),
            };
        }

        return change;
    }

    private static (string Before, string? After) Cut(string text, char at) =>
        text.IndexOf(at) is >= 0 and var place ? (text[..place], text[(place + 1)..]) : (text, null);

    private static int ReadWeight(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var weight)
            ? weight
            : throw new UsageException($"'{text}' is not a weight: it must be a whole number from 1.");
}
