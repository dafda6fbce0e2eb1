namespace Toystore.Server.Console;

/// <summary>
/// A position on the page of keys. All of it is in the page's URL, so that the browser's back button works and links can be shared.
/// </summary>
/// <param name="Beginning">The prefix of the listed keys, as <c>KeyName</c> writes it.</param>
/// <param name="View">The name of the open view; empty for the folders.</param>
/// <param name="Key">The open key, as <c>KeyName</c> writes it; null if none is open.</param>
public sealed record KeyPlace(string Beginning, string View, string? Key)
{
    /// <summary>The database of the keys.</summary>
    public int Database { get; init; }

    /// <summary>The URL of this position, relative to the console's.</summary>
    public string Address
    {
        get
        {
            var parts = new[] { ("db", Database == 0 ? null : $"{Database}"), ("in", Beginning), ("view", View), ("key", Key) }
                .Where(static part => part.Item2 is { Length: > 0 })
                .Select(static part => $"{part.Item1}={Uri.EscapeDataString(part.Item2!)}");
            return string.Join('?', new[] { "keys", string.Join('&', parts) }.Where(static part => part.Length > 0));
        }
    }

    /// <summary>Returns the position at which a key is open.</summary>
    internal static KeyPlace Of(Core.Key key) => new("", "", KeyName.Of(key)) { Database = Core.Databases.Of(key.Span) };

    /// <summary>Returns the database that a URL's <c>db</c> parameter names; 0 if it names none.</summary>
    internal static int DatabaseOf(string? parameter) => TryReadDatabase(parameter, out var database) ? database : 0;

    /// <summary>Parses a URL's <c>db</c> parameter, which is 0 if it is missing. Returns false if there is no such database.</summary>
    internal static bool TryReadDatabase(string? parameter, out int database) =>
        int.TryParse(string.IsNullOrEmpty(parameter) ? "0" : parameter, out database) && database is >= 0 and < Core.Databases.Count;

    /// <summary>Returns the URL of a page with a database selected.</summary>
    internal static string AddressOf(string page, int database) => database == 0 ? page : $"{page}?db={database}";

    /// <summary>Returns the folders that lead to the listed keys, outermost first, each with the part that it adds to the name.</summary>
    public IEnumerable<(string Name, KeyPlace Place)> Way()
    {
        var end = 0;
        for (var start = 0; end < Beginning.Length; start = end)
        {
            end = Beginning.IndexOfAny([':', '/'], start) + 1;
            if (end == 0)
            {
                end = Beginning.Length;
            }

            yield return (Beginning[start..end], this with { Beginning = Beginning[..end], Key = null });
        }
    }
}
