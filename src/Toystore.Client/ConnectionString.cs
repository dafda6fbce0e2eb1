using System.Text.RegularExpressions;
using Toystore.Settings;

namespace Toystore.Client;

/// <summary>
/// Reads a connection string like <c>10.0.0.1:8101,10.0.0.2:8101,password=secret</c>: addresses, and options by name. A value in double
/// quotes may contain commas, and quotes that are written twice.
/// </summary>
internal static partial class ConnectionString
{
    /// <summary>Returns options with what a connection string says. <paramref name="origin"/> names the string in errors.</summary>
    /// <exception cref="SettingsException">An option is unknown, or a value does not fit.</exception>
    public static ToystoreHttpOptions Over(ToystoreHttpOptions given, string text, string origin)
    {
        var parts = PartPattern().Matches(text).Select(PartOf).Where(static part => part is not { Name: null, Value: "" }).ToList();

        // Whatever follows an unquoted password may be the rest of it, so it must not appear in an error or be taken for a host name.
        var hasOneAddress = parts.Count(static part => part.Name is null) == 1;
        foreach (var (index, part) in parts.Index().SkipWhile(static each => !each.Item.IsUnquotedSecret).Skip(1))
        {
            var isBareWord = part.Name is null && !part.Value.AsSpan().ContainsAny(':', '.');
            if ((isBareWord && (!hasOneAddress || given.Nodes.Count > 0)) || !IsValid(part))
            {
                throw new SettingsException(
                    typeof(ToystoreHttpOptions),
                    [
                        $"{origin}: part {index + 1} is neither host:port nor a valid option. It is not shown, because it may belong to the password. Put a password that has a comma in double quotes.",
                    ]
                );
            }
        }

        return Bind(given, parts, origin);
    }

    [GeneratedRegex("""(?<name>[^,=]*)=\s*"(?<quoted>(?:[^"]|"")*)"\s*(?=,|$)|(?:(?<name>[^,=]*)=)?(?<plain>[^,]*)""")]
    private static partial Regex PartPattern();

    private static Part PartOf(Match match)
    {
        var name = match.Groups["name"].Success ? match.Groups["name"].Value.Trim() : null;
        return match.Groups["quoted"] is { Success: true } quoted
            ? new Part(name, quoted.Value.Replace("\"\"", "\"", StringComparison.Ordinal), IsQuoted: true)
            : new Part(name, match.Groups["plain"].Value.Trim(), IsQuoted: false);
    }

    private static bool IsValid(Part part)
    {
        try
        {
            Bind(new ToystoreHttpOptions { Nodes = [] }, [part], "");
            return true;
        }
        catch (SettingsException)
        {
            return false;
        }
    }

    private static ToystoreHttpOptions Bind(ToystoreHttpOptions given, List<Part> parts, string origin)
    {
        var settings = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        parts.FindAll(static part => part.Name is not null).ForEach(part => settings[part.Name!] = part.Value);
        if (settings.Remove("password", out var password))
        {
            settings[given.User is not null || settings.ContainsKey(nameof(given.User)) ? nameof(given.Secret) : nameof(given.Token)] =
                password;
        }

        var scheme = given.Ca is not null || settings.ContainsKey(nameof(given.Ca)) ? "https://" : "";
        foreach (var (index, address) in parts.Where(static part => part.Name is null).Select(static part => part.Value).Index())
        {
            settings[$"{nameof(given.Nodes)}:{index}"] = address.Contains("://", StringComparison.Ordinal) ? address : scheme + address;
        }

        var options = given with { Nodes = [] };
        ConfiguredOptions.Bind(options, settings, origin);
        return options.Nodes.Count > 0 ? options : options with { Nodes = given.Nodes };
    }

    // An option, or an address if it has no name.
    private sealed record Part(string? Name, string Value, bool IsQuoted)
    {
        public bool IsUnquotedSecret => !IsQuoted && Name?.ToUpperInvariant() is "PASSWORD" or "SECRET" or "TOKEN";
    }
}
