using System.Globalization;
using System.Net.Sockets;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node;

namespace Toystore.Cli.Serve;

/// <summary>
/// Combines the settings of several sources, fills in defaults and checks the result. The first source that has a setting wins. All
/// problems are reported at once, each with the place of the setting.
/// </summary>
internal sealed class ServeSettingsReader(IReadOnlyList<ISettingSource> sources)
{
    private const int MembersMax = 1000;
    private const int CopiesMax = 16;
    private const int CopiesDefault = 3;

    private static readonly string[] LogLevels = ["Trace", "Debug", "Information", "Warning", "Error", "Critical", "None"];

    private readonly List<string> _problems = [];

    /// <summary>
    /// Returns the settings, or the problems as sentences. <paramref name="clusterOf"/> returns the cluster id in a data directory; it is
    /// used for a single node that was given none.
    /// </summary>
    public (ServeSettings? Settings, IReadOnlyList<string> Problems) Read(Func<string, ClusterId> clusterOf)
    {
        var data = Find(SettingNames.Data);
        if (data is null)
        {
            _problems.Add($"The data directory is missing: set --data DIR or {SettingNames.Variable(SettingNames.Data)}.");
        }

        var members = Members();
        var id = Id(members);
        var listenHttp = Address(SettingNames.Http);
        var listenPeer = Address(SettingNames.Peer);
        var listenRedis = Address(SettingNames.Redis);
        if (members.Count == 0)
        {
            members =
            [
                new ServeMember(
                    id,
                    MemberText.DefaultZone,
                    1,
                    Announced(listenPeer) ?? new NodeAddress("127.0.0.1", 9101),
                    Announced(listenHttp) ?? new NodeAddress("127.0.0.1", 8101),
                    Announced(listenRedis)
                )
                {
                    Region = Find(SettingNames.Region)?.Text,
                },
            ];
        }

        CheckRegion(members.Find(member => member.Id == id));
        var n = Number(SettingNames.N, CopiesDefault, CopiesMax);
        var r = Number(SettingNames.R, (n / 2) + 1, n);
        var w = Number(SettingNames.W, (n / 2) + 1, n);
        var node = OfNode();
        var logLevel = OneOf(SettingNames.LogLevel, "Information", LogLevels);
        var policies = Policies();
        var (network, membership) = Membership();
        var otlp = Collector();
        var cluster = Cluster(members.Count);
        return _problems.Count > 0
            ? (null, _problems)
            : (
                new ServeSettings
                {
                    Id = id,
                    DataDirectory = Path.GetFullPath(data!.Text),
                    Cluster = cluster ?? clusterOf(Path.GetFullPath(data.Text)),
                    N = n,
                    R = r,
                    W = w,
                    Node = node,
                    LogLevel = logLevel,
                    Policies = policies,
                    Members = members,
                    VotingRegions = Texts(SettingNames.VotingRegion),
                    Witnesses = Texts(SettingNames.Witness),
                    LocalPrefixes = Texts(SettingNames.LocalPrefix),
                    Joins = Find(SettingNames.Join) is not null,
                    Network = network,
                    Membership = membership,
                    Otlp = otlp,
                    Certificate = Find(SettingNames.Certificate)?.Text,
                    CertificateKey = Find(SettingNames.CertificateKey)?.Text,
                    ClientAuthority = Find(SettingNames.ClientAuthority)?.Text,
                    ListenHttp = listenHttp,
                    ListenRedis = listenRedis,
                    ListenPeer = listenPeer,
                    Tokens = Texts(SettingNames.Token),
                    ClusterKeys = Texts(SettingNames.ClusterKey),
                },
                []
            );
    }

    // A client takes "all addresses" for its own loopback, and containers usually publish their ports only for IPv4.
    private static NodeAddress? Announced(NodeAddress? listening) =>
        listening is { Host: "::" } ? listening with { Host = "0.0.0.0" } : listening;

    private List<(NodeSetting Setting, string Text)> OfNode()
    {
        var given = new List<(NodeSetting, string)>();
        var tried = new ToystoreOptions();
        foreach (var setting in NodeSetting.All)
        {
            if (Find(setting.Name) is { } found)
            {
                given.Add((setting, found.Text));
                if (!setting.TrySet(tried, found.Text))
                {
                    _problems.Add($"{found.Origin} is '{found.Text}'{setting.Rule}");
                }
            }
        }

        return given;
    }

    private Setting? Find(string name) => FindAll(name) is [.., var last] ? last : null;

    private IReadOnlyList<Setting> FindAll(string name) =>
        sources.Select(source => source.Find(name)).FirstOrDefault(found => found.Count > 0) ?? [];

    private string[] Texts(string name) => [.. FindAll(name).Select(static setting => setting.Text)];

    private void CheckRegion(ServeMember? self)
    {
        if (self is not null && Find(SettingNames.Region) is { } given && given.Text != self.Region)
        {
            _problems.Add(
                $"{given.Origin} is '{given.Text}', but the member entry of {self.Id} has {self.Region ?? "no region"}. Omit it: only a node that joins needs it."
            );
        }
    }

    // Returns null if the setting is missing or malformed. The rule ends the message for a malformed one.
    private T? Parsed<T>(string name, string rule, Func<string, T?> parse)
    {
        if (Find(name) is not { } setting)
        {
            return default;
        }

        var value = parse(setting.Text);
        if (value is null)
        {
            _problems.Add($"{setting.Origin} is '{setting.Text}'{rule}");
        }

        return value;
    }

    private ClusterId? Cluster(int members)
    {
        if (members > 1 && Find(SettingNames.ClusterId) is null)
        {
            _problems.Add(
                $"A cluster of {members} members needs an id, the same on all of them: clusterId in the file, --{SettingNames.ClusterId} or {SettingNames.Variable(SettingNames.ClusterId)} (uuidgen makes one)."
            );
        }

        const string Rule = ", which is not a cluster id: use a GUID, the same on all nodes (uuidgen makes one).";
        return Parsed<ClusterId?>(SettingNames.ClusterId, Rule, static text => ClusterId.TryParse(text, out var id) ? id : null);
    }

    private List<ServeMember> Members()
    {
        var members = new List<ServeMember>();
        foreach (var setting in FindAll(SettingNames.Member))
        {
            if (MemberText.TryParse(setting.Text, out var member, out var problem))
            {
                members.Add(member);
            }
            else
            {
                _problems.Add($"{setting.Origin}: {problem}");
            }
        }

        foreach (var twice in members.GroupBy(member => member.Id).Where(same => same.Count() > 1))
        {
            _problems.Add($"{twice.Key} is a member {twice.Count()} times: give each its own id.");
        }

        foreach (
            var twice in members
                .SelectMany(member => (IEnumerable<NodeAddress?>)[member.Peer, member.Http, member.Redis])
                .OfType<NodeAddress>()
                .GroupBy(address => address)
                .Where(same => same.Count() > 1)
        )
        {
            _problems.Add($"{twice.Key} is used {twice.Count()} times: give each member and each endpoint its own address.");
        }

        if (members.Count > MembersMax)
        {
            _problems.Add($"{members.Count} members are more than the {MembersMax} a cluster can have.");
        }

        members.Sort((left, right) => left.Id.CompareTo(right.Id));
        return members;
    }

    private NodeId Id(List<ServeMember> members)
    {
        var setting = Find(SettingNames.Id);
        if (setting is null && members.Count <= 1)
        {
            return members.Count == 1 ? members[0].Id : new NodeId(1);
        }

        if (setting is null)
        {
            _problems.Add($"Specify which of the {members.Count} members this is: --id or {SettingNames.Variable(SettingNames.Id)}.");
            return default;
        }

        if (!NodeId.TryParse(setting.Text, out var id))
        {
            if (members.Where(member => IsAt(member, setting.Text)).ToList() is [var there])
            {
                return there.Id;
            }

            _problems.Add(
                $"{setting.Origin} is '{setting.Text}', which is not a node id: write n and a hexadecimal number from 1, like n1 or n2f. Nor is it the host of exactly one member."
            );
        }
        else if (members.Count > 0 && members.All(member => member.Id != id))
        {
            _problems.Add(
                $"{setting.Origin} is {id}, which is not a member: the members are {string.Join(", ", members.Select(member => member.Id))}."
            );
        }

        return id;
    }

    // True if the member is on this host, named with or without its domain: toystore-0 is the member at toystore-0.toystore:9101.
    private static bool IsAt(ServeMember member, string host) =>
        member.Peer.Host.Equals(host, StringComparison.OrdinalIgnoreCase)
        || (
            Uri.CheckHostName(member.Peer.Host) == UriHostNameType.Dns
            && member.Peer.Host.StartsWith(host + ".", StringComparison.OrdinalIgnoreCase)
        );

    // [::] stands for all addresses of both families, and a kernel without IPv6 would refuse it.
    private NodeAddress? Address(string name) =>
        Parsed<NodeAddress>(name, ", which is not an address: write it like 127.0.0.1:8101.", static text => !NodeAddress.TryParse(
                text,
                out var address
            )
                ? null
            : address.Host == "::" && !Socket.OSSupportsIPv6 ? address with { Host = "0.0.0.0" }
            : address);

    private Uri? Collector() =>
        Parsed<Uri>(SettingNames.Otlp, ", which is not a collector's URL: write it like http://127.0.0.1:4317.", static text =>
            Uri.TryCreate(text, UriKind.Absolute, out var collector) && collector.Scheme is "http" or "https" ? collector : null
        );

    private (NetworkKind Network, MembershipOptions Options) Membership()
    {
        var network = Enum.Parse<NetworkKind>(OneOf(SettingNames.Network, "lan", "local", "lan", "wan"), ignoreCase: true);
        var options = new MembershipOptions();
        var origins = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var setting in MembershipSetting.All)
        {
            origins[setting.Option] = "--" + setting.Name;
            if (Find(setting.Name) is { } found)
            {
                origins[setting.Option] = found.Origin;
                if (!setting.TrySet(options, found.Text))
                {
                    _problems.Add(setting.Malformed(found));
                }
            }
        }

        _problems.AddRange(options.Over(network).Problems().Select(problem => problem.Sentence(origins[problem.Option])));
        return (network, options);
    }

    private List<PrefixPolicy> Policies()
    {
        var policies = new List<PrefixPolicy>();
        foreach (var setting in FindAll(SettingNames.Policy))
        {
            var equals = setting.Text.LastIndexOf('=');
            if (equals >= 0 && RequestChoices.ReadPolicy(setting.Text[(equals + 1)..]) is ConflictPolicy policy)
            {
                policies.Add(new PrefixPolicy(setting.Text[..equals], policy));
            }
            else
            {
                _problems.Add(
                    $"{setting.Origin} is '{setting.Text}': write PREFIX=replace, PREFIX=siblings, PREFIX=lww or PREFIX=counters."
                );
            }
        }

        return policies;
    }

    private int Number(string name, int byDefault, int most) =>
        Parsed<int?>(name, $": it must be a whole number, 1 to {most}{(name is SettingNames.R or SettingNames.W ? " (N)" : "")}.", text =>
            int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) && count >= 1 && count <= most ? count : null
        ) ?? byDefault;

    private string OneOf(string name, string byDefault, params string[] words) =>
        Parsed<string>(name, $": it must be one of {string.Join(", ", words)}.", text =>
            Array.Find(words, word => word.Equals(text, StringComparison.OrdinalIgnoreCase))
        ) ?? byDefault;
}
