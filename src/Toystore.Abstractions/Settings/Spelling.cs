namespace Toystore.Settings;

/// <summary>Finds the existing name that a misspelt one stands for.</summary>
internal static class Spelling
{
    private const int ChangesMax = 2;

    /// <summary>Returns the most similar name, with at most two letters added, left out or changed; null if no name is similar.</summary>
    public static string? Meant(string written, IEnumerable<string> names, StringComparison comparison = StringComparison.Ordinal) =>
        names
            .Select(name => (Name: name, Changes: Distance(written, name, comparison)))
            .Where(near => near.Changes <= Math.Min(ChangesMax, (written.Length + 1) / 2))
            .OrderBy(near => near.Changes)
            .Select(near => near.Name)
            .FirstOrDefault();

    /// <summary>Returns the end of a sentence about an unknown name: the name that was meant, or else all that exist.</summary>
    public static string Advice(string written, IReadOnlyList<string> names) =>
        Meant(written, names, StringComparison.OrdinalIgnoreCase) is { } meant
            ? $": did you mean '{meant}'?"
            : $": the known ones are {string.Join(", ", names.SkipLast(1))} and {names[^1]}.";

    // Levenshtein distance, computed row by row.
    private static int Distance(string one, string other, StringComparison comparison)
    {
        var row = Enumerable.Range(0, other.Length + 1).ToArray();
        for (var i = 1; i <= one.Length; i++)
        {
            var diagonal = row[0];
            row[0] = i;
            for (var j = 1; j <= other.Length; j++)
            {
                var isSame = one.AsSpan(i - 1, 1).Equals(other.AsSpan(j - 1, 1), comparison);
                var above = row[j];
                row[j] = Math.Min(Math.Min(above, row[j - 1]) + 1, diagonal + (isSame ? 0 : 1));
                diagonal = above;
            }
        }

        return row[^1];
    }
}
