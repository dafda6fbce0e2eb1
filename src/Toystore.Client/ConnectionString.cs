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
        var joined = parts.FindIndex(static part => !part.IsQuoted && JoinedOptionPattern().IsMatch($"{part.Name}={part.Value}"));
        if (joined >= 0)
        {
            throw Wrong($"{origin}: part {joined + 1} has several options. Separate them with commas, or put its value in double quotes.");
        }

        // Whatever follows an unquoted password may be the rest of it, so it must not appear in an error or be taken for a host name.
        var hasOneAddress = parts.Count(static part => part.Name is null) == 1;
        foreach (var (index, part) in parts.Index().SkipWhile(static each => !each.Item.IsUnquotedSecret).Skip(1))
        {
            var isBareWord = part.Name is null && !part.Value.AsSpan().ContainsAny(':', '.');
            if ((isBareWord && (!hasOneAddress || given.Nodes.Count > 0)) || !IsValid(part))
            {
                throw Hidden(index, "Put a password that has a comma in double quotes.");
            }
        }

        // Whatever precedes an address with a login may be the beginning of its password.
        var lastLogin = parts.FindLastIndex(static part => part.Name is null && part.Value.Contains('@', StringComparison.Ordinal));
        var invalid = parts.FindIndex(0, Math.Max(0, lastLogin), static part => !IsValid(part));
        if (invalid >= 0)
        {
            throw Hidden(invalid, "In an address, write a comma as %2C.");
        }

        // An error names an unknown option, but "password:c2VjcmV0=" and a bare "c2VjcmV0=" are none.
        var misread = parts.FindIndex(static part => part is { Name: not null, LooksLikeOption: false } && !IsValid(part));
        return misread < 0 ? Bind(given, parts, origin) : throw Hidden(misread, "Write an option like timeout=5s or password=SECRET.");

        SettingsException Hidden(int index, string advice) =>
            Wrong(
                $"{origin}: part {index + 1} is neither host:port nor a valid option. It is not shown, because it may belong to the password. {advice}"
            );
    }

    // Other products separate options with semicolons or spaces. Read as one value, they would hide ssl=true, or show the password.
    [GeneratedRegex(@"[;\s](?:ssl|ca|user|password|secret|token)\s*=", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex JoinedOptionPattern();

    // An address with a login or a query comes first, since it may have an equals sign.
    [GeneratedRegex(
        """(?<plain>(?!\s*(?i:Nodes):\d)[^,=]*:(?:[^,=]*\?|[^,]*@)[^,]*)|(?<name>[^,=]*)=\s*"(?<quoted>(?:[^"]|"")*)"\s*(?=,|$)|(?:(?<name>[^,=]*)=)?(?<plain>[^,]*)"""
    )]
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

        var usesTls = TakeTls(given, settings, origin);
        var scheme = usesTls || given.Ca is not null || settings.ContainsKey(nameof(given.Ca)) ? "https" : "http";
        foreach (var (index, address) in parts.Where(static part => part.Name is null).Select(static part => part.Value).Index())
        {
            settings[$"{nameof(given.Nodes)}:{index}"] = UrlOf(address, scheme, origin);
        }

        var options = given with { Nodes = [] };
        ConfiguredOptions.Bind(options, settings, origin);
        var nodes = options.Nodes.Count > 0 ? options.Nodes : given.Nodes;
        return options with { Nodes = NodeAddresses.WithOneScheme(nodes, usesTls) };
    }

    // The option has the name and the meaning that it has in StackExchange.Redis.
    private static bool TakeTls(ToystoreHttpOptions given, Dictionary<string, string?> settings, string origin)
    {
        if (!settings.Remove("ssl", out var text))
        {
            return false;
        }

        if (!bool.TryParse(text, out var usesTls))
        {
            throw Wrong($"{origin}: ssl must be true or false.");
        }

        return !usesTls && (given.Ca is not null || settings.ContainsKey(nameof(given.Ca)))
            ? throw Wrong($"{origin}: ssl=false contradicts ca, which turns TLS on. Remove one of them.")
            : usesTls;
    }

    // A password may have characters that end the login of a URL, and must not appear in an error.
    private static string UrlOf(string address, string defaultScheme, string origin)
    {
        var parts = AddressPattern().Match(address).Groups;
        var scheme = parts["scheme"].Success ? parts["scheme"].Value : defaultScheme;
        var bare = $"{scheme}://{parts["rest"].Value}";
        if (!parts["login"].Success)
        {
            return scheme == "http" ? address : bare;
        }

        var login = parts["login"].Value.Split(':', 2).Select(static part => Uri.EscapeDataString(Uri.UnescapeDataString(part)));
        return Uri.TryCreate(bare, UriKind.Absolute, out _)
            ? $"{scheme}://{string.Join(':', login)}@{parts["rest"].Value}"
            : throw Wrong($"{origin}: an address with a login must be like user:password@10.0.0.1:8101.");
    }

    [GeneratedRegex("^(?:(?<scheme>[a-zA-Z]+)://)?(?:(?<login>.*)@)?(?<rest>.*)$", RegexOptions.Singleline)]
    private static partial Regex AddressPattern();

    private static SettingsException Wrong(string problem) => new(typeof(ToystoreHttpOptions), [problem]);

    // An option, or an address if it has no name.
    private sealed record Part(string? Name, string Value, bool IsQuoted)
    {
        public bool IsUnquotedSecret => !IsQuoted && Name?.ToUpperInvariant() is "PASSWORD" or "SECRET" or "TOKEN";

        public bool LooksLikeOption => Name?.All(char.IsAsciiLetter) == true && Value.AsSpan().ContainsAnyExcept('=');
    }
}
