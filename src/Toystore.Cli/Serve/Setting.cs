namespace Toystore.Cli.Serve;

/// <summary>A setting as written, with its origin for messages: <c>--n</c>, <c>TOYSTORE_N</c>, <c>n in cluster.json</c>.</summary>
internal sealed record Setting(string Text, string Origin);

/// <summary>A source of settings. It can have several settings of the same name (members, policies).</summary>
internal interface ISettingSource
{
    /// <summary>Returns all settings of that name, in order; empty if there are none.</summary>
    IReadOnlyList<Setting> Find(string name);
}

/// <summary>
/// The names of the settings that have no row in <see cref="NodeSetting.All"/> or <see cref="MembershipSetting.All"/>: <c>value-limit</c>
/// is the flag <c>--value-limit</c>, the variable <c>TOYSTORE_VALUE_LIMIT</c> and the property <c>valueLimit</c>.
/// </summary>
internal static class SettingNames
{
    public const string Certificate = "certificate";
    public const string CertificateKey = "certificate-key";
    public const string ClientAuthority = "client-ca";
    public const string ClusterId = "cluster-id";
    public const string ClusterKey = "cluster-key";
    public const string Data = "data";
    public const string Http = "http";
    public const string Id = "id";
    public const string Join = "join";
    public const string LocalPrefix = "local-prefix";
    public const string LogLevel = "log-level";
    public const string Member = "member";
    public const string N = "n";
    public const string Network = "network";
    public const string Otlp = "otlp";
    public const string Peer = "peer";
    public const string Policy = "policy";
    public const string R = "r";
    public const string Redis = "redis";
    public const string Region = "region";
    public const string Token = "token";
    public const string VotingRegion = "voting-region";
    public const string W = "w";
    public const string Weight = "weight";
    public const string Witness = "witness";
    public const string Zone = "zone";

    /// <summary>Returns the name of a repeatable setting's list in the environment and the file; null for any other setting.</summary>
    public static string? ListOf(string name) =>
        name switch
        {
            Member or ClusterKey or VotingRegion => name + "s",
            Witness or LocalPrefix => name + "es",
            Policy => "policies",
            Token => name,
            _ => null,
        };

    /// <summary>Returns the name of the environment variable for a setting.</summary>
    public static string Variable(string name) => "TOYSTORE_" + (ListOf(name) ?? name).Replace('-', '_').ToUpperInvariant();

    /// <summary>Returns the name of the property in the cluster's file for a setting, such as <c>probeInterval</c>.</summary>
    public static string Property(string name) =>
        string.Concat(name.Split('-').Select((word, place) => place == 0 ? word : char.ToUpperInvariant(word[0]) + word[1..]));
}

/// <summary>
/// The settings in the environment. The items of a list, such as members or tokens, are in one variable, separated by semicolons.
/// </summary>
internal sealed class EnvironmentSettings(Func<string, string?> environment) : ISettingSource
{
    public IReadOnlyList<Setting> Find(string name)
    {
        var variable = SettingNames.Variable(name);
        var text = environment(variable);
        if (string.IsNullOrEmpty(text) && name is SettingNames.Otlp)
        {
            variable = "OTEL_EXPORTER_OTLP_ENDPOINT"; // the standard variable of OpenTelemetry
            text = environment(variable);
        }

        if (string.IsNullOrEmpty(text))
        {
            return [];
        }

        return SettingNames.ListOf(name) is not null
            ?
            [
                .. text.Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                    .Select(part => new Setting(part, variable)),
            ]
            : [new Setting(text, variable)];
    }
}
