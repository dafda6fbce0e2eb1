using Toystore.Tests.Tidy;

namespace Toystore.Tests.Released;

/// <summary>
/// A file of <c>tests/Released</c> that lists what people type, a line each. <c>WORD</c> stands for any word, and <c>...</c> for more of
/// them.
/// </summary>
internal static class ReleasedList
{
    /// <summary>True while a release is recorded: lists then get what is new.</summary>
    public static bool IsRecording { get; } = Environment.GetEnvironmentVariable("TOYSTORE_RELEASE") == "1";

    /// <summary>Fails if something on the list is not covered by <paramref name="taken"/>, which is what the product takes.</summary>
    public static void Holds(string file, IEnumerable<string> taken)
    {
        var path = Path.Combine(Sources.Root, "tests", "Released", file);
        var released = File.ReadAllLines(path);
        var today = taken.ToHashSet(StringComparer.Ordinal);
        var missing = released.Where(line => !today.Any(each => Covers(each, line))).ToList();
        Assert.True(
            missing.Count == 0,
            $"""
            The product does not take what people use (tests/Released/{file}):
              {string.Join("\n  ", missing)}
            Keep it, or delete its line. If the manual of the last release shows it, tell users in CHANGELOG.md what to do instead.
            """
        );
        if (IsRecording)
        {
            File.WriteAllLines(path, released.Union(today).Order(StringComparer.Ordinal));
        }
    }

    /// <summary>Lines for a text with <paramref name="min"/> to <paramref name="max"/> words behind it; null for any number.</summary>
    public static IEnumerable<string> Words(string text, int min, int? max)
    {
        var last = max ?? Math.Max(min, 1);
        for (var count = min; count <= last; count++)
        {
            yield return text + string.Concat(Enumerable.Repeat(" WORD", count)) + (max is null && count == last ? " ..." : "");
        }
    }

    private static bool Covers(string taken, string released) =>
        taken == released
        || (taken.EndsWith(" ...", StringComparison.Ordinal) && $"{released} ".StartsWith(taken[..^3], StringComparison.Ordinal));
}
