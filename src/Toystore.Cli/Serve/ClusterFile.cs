using System.Text.Json;
using Toystore.Settings;

namespace Toystore.Cli.Serve;

/// <summary>
/// The JSON file that all nodes of a cluster start with. An unknown property is an error, because a misspelt setting would otherwise
/// silently take its default.
/// </summary>
internal sealed class ClusterFile : ISettingSource
{
    private static readonly Dictionary<string, string> Scalars = (
        (string[])
            [
                SettingNames.ClusterId,
                SettingNames.N,
                SettingNames.R,
                SettingNames.W,
                .. NodeSetting.All.Select(setting => setting.Name),
                SettingNames.LogLevel,
                SettingNames.Network,
                SettingNames.Otlp,
                SettingNames.Certificate,
                SettingNames.CertificateKey,
                SettingNames.ClientAuthority,
                .. MembershipSetting.All.Select(setting => setting.Name),
            ]
    ).ToDictionary(SettingNames.Property, StringComparer.Ordinal);

    private static readonly Dictionary<string, string> TextLists = new(StringComparer.Ordinal)
    {
        ["votingRegions"] = SettingNames.VotingRegion,
        ["witnesses"] = SettingNames.Witness,
        ["localPrefixes"] = SettingNames.LocalPrefix,
    };

    /// <summary>The names of the properties that have a single value.</summary>
    public static IEnumerable<string> ScalarNames => Scalars.Keys;

    private readonly List<(string Name, Setting Setting)> _settings = [];

    private ClusterFile() { }

    /// <inheritdoc/>
    public IReadOnlyList<Setting> Find(string name) => [.. _settings.Where(each => each.Name == name).Select(static each => each.Setting)];

    /// <summary>Reads the settings in a file's text. <paramref name="fileName"/> appears in messages.</summary>
    /// <exception cref="UsageException">The text is not JSON, or has an unknown or malformed property.</exception>
    public static ClusterFile Parse(string json, string fileName)
    {
        try
        {
            using var document = JsonDocument.Parse(
                json,
                new JsonDocumentOptions { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip }
            );
            if (document.RootElement.ValueKind != JsonValueKind.Object)
            {
                throw new UsageException(
                    $"{fileName} is not a JSON object: it must begin with {{ and hold clusterId, n, members and so on."
                );
            }

            var file = new ClusterFile();
            foreach (var property in document.RootElement.EnumerateObject())
            {
                file.Take(property, fileName);
            }

            return file;
        }
        catch (JsonException e)
        {
            throw new UsageException(
                FormattableString.Invariant($"{fileName} is not JSON, line {e.LineNumber + 1}: {e.Message.Split(" LineNumber:")[0]}")
            );
        }
    }

    private void Take(JsonProperty property, string fileName)
    {
        switch (property.Name)
        {
            case "members":
                TakeAll(property, SettingNames.Member, fileName, Member);
                break;
            case "policies":
                TakeAll(property, SettingNames.Policy, fileName, Policy);
                break;
            case var name when TextLists.TryGetValue(name, out var setting):
                TakeAll(property, setting, fileName, Text);
                break;
            case var name when Scalars.TryGetValue(name, out var setting):
                if (property.Value.ValueKind != JsonValueKind.Null)
                {
                    Add(setting, Text(property.Value, $"{name} in {fileName}"), $"{name} in {fileName}");
                }

                break;
            default:
                throw new UsageException(
                    $"{fileName} has an unknown property '{property.Name}'{Spelling.Advice(property.Name, [.. Scalars.Keys, .. TextLists.Keys, "members", "policies"])}"
                );
        }
    }

    private void TakeAll(JsonProperty property, string setting, string fileName, Func<JsonElement, string, string> read)
    {
        if (property.Value.ValueKind != JsonValueKind.Array)
        {
            throw new UsageException($"{property.Name} in {fileName} must be a list: write [ … ].");
        }

        foreach (var (index, element) in property.Value.EnumerateArray().Index())
        {
            var origin = FormattableString.Invariant($"{property.Name}[{index}] in {fileName}");
            if (element.ValueKind != JsonValueKind.Object && !TextLists.ContainsKey(property.Name))
            {
                throw new UsageException($"{origin} must be an object: write {{ … }}.");
            }

            Add(setting, read(element, origin), origin);
        }
    }

    /// <summary>Returns a member in the form that the flag has: the id, then the other properties as name=value.</summary>
    private static string Member(JsonElement element, string origin)
    {
        var id = element.TryGetProperty("id", out var given)
            ? Text(given, "id of " + origin)
            : throw new UsageException($"{origin} has no id{Misspelt(element, "id")}.");
        var parts = element
            .EnumerateObject()
            .Where(part => part.Name != "id" && part.Value.ValueKind != JsonValueKind.Null)
            .Select(part => $"{part.Name}={Text(part.Value, part.Name + " of " + origin)}");
        return string.Join(',', parts.Prepend(id));
    }

    private static string Policy(JsonElement element, string origin) =>
        element.TryGetProperty("prefix", out var prefix)
        && element.TryGetProperty("policy", out var policy)
        && element.EnumerateObject().Count() == 2
            ? $"{Text(prefix, "prefix of " + origin)}={Text(policy, "policy of " + origin)}"
            : throw new UsageException($"{origin} must have exactly a prefix and a policy{Misspelt(element, "prefix", "policy")}.");

    private static string Misspelt(JsonElement element, params string[] names) =>
        string.Concat(
            from part in element.EnumerateObject()
            let meant = Spelling.Meant(part.Name, names, StringComparison.OrdinalIgnoreCase)
            where meant is not null && meant != part.Name
            select $"; write '{meant}' for '{part.Name}'"
        );

    private static string Text(JsonElement element, string origin) =>
        element.ValueKind switch
        {
            JsonValueKind.String => element.GetString()!,
            JsonValueKind.Number => element.GetRawText(),
            _ => throw new UsageException($"{origin} must be a string or a number."),
        };

    private void Add(string name, string text, string origin) => _settings.Add((name, new Setting(text, origin)));
}
