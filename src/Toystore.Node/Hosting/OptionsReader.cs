using System.Text;
using Toystore.Core.Agreement;
using Toystore.Core.Membership;
using Toystore.Core.Placement;
using Toystore.Node.Access;
using Toystore.Node.Backup;
using Toystore.Node.Cluster;

namespace Toystore.Node;

/// <summary>Reads <see cref="ToystoreOptions"/> into a <see cref="NodeSetup"/>.</summary>
internal static class OptionsReader
{
    /// <summary>
    /// Reads the options; null if any of them is wrong. Then there is a sentence for each problem, which says what would be right, and
    /// begins with the option (<c>Members[0].Peer</c>) if the problem is about a single one.
    /// </summary>
    public static NodeSetup? Read(ToystoreOptions options, out IReadOnlyList<string> problems) => Parse(options, out problems)?.Invoke();

    /// <summary>Returns the problems that <see cref="Read"/> would find, without the cost of placing all slots.</summary>
    public static IReadOnlyList<string> Problems(ToystoreOptions options)
    {
        _ = Parse(options, out var problems);
        return problems;
    }

    // Returns a function that builds the setup, so that mere validation does not pay for placing the slots; null if there are problems.
    private static Func<NodeSetup>? Parse(ToystoreOptions options, out IReadOnlyList<string> problems)
    {
        var found = new List<string>();
        if (!Core.ClusterId.TryParse(options.ClusterId, out var cluster))
        {
            found.Add(
                $"ClusterId must be a GUID, the same on all nodes of the cluster; it is \"{options.ClusterId}\". Make one with `uuidgen`."
            );
        }

        if (!Core.NodeId.TryParse(options.NodeId, out var self))
        {
            found.Add($"NodeId must be n and a hexadecimal number from 1, like n1; it is \"{options.NodeId}\".");
        }

        var members = options.Members.Select((member, i) => ReadMember(member, $"Members[{i}]", found)).OfType<Member>().ToList();
        if (options.Members.Count == 0)
        {
            found.Add("Members must list every node of the cluster, this one among them; it is empty.");
        }
        else if (self != default && members.Count == options.Members.Count && members.All(member => member.Id != self))
        {
            found.Add(
                $"Members must contain this node, {options.NodeId}; it has {string.Join(", ", options.Members.Select(member => member.Id))}."
            );
        }

        var rules = options.Policies.Select((policy, i) => ReadPolicy(policy, $"Policies[{i}]", found)).OfType<PolicyRule>().ToList();
        CheckRange(found, nameof(options.ValueBytesMax), options.ValueBytesMax, 1, 64 << 20);
        CheckRange(found, nameof(options.SiblingsWarn), options.SiblingsWarn, 2, 10_000);
        CheckRange(found, nameof(options.SiblingsMax), options.SiblingsMax, 2, 10_000);
        CheckRange(found, nameof(options.RequestsMax), options.RequestsMax, 1, 1_000_000);
        CheckRange(found, nameof(options.Timeout) + " in milliseconds", (long)options.Timeout.TotalMilliseconds, 1, 60_000);
        CheckRange(found, nameof(options.ClockSkewMax) + " in milliseconds", (long)options.ClockSkewMax.TotalMilliseconds, 1, 3_600_000);
        CheckRange(found, nameof(options.FreeBytesReserve), options.FreeBytesReserve, 0, long.MaxValue);
        CheckRange(found, nameof(options.BlockCacheBytes), options.BlockCacheBytes, 8 << 20, 1L << 40);
        CheckRange(found, nameof(options.RecordCacheBytes), options.RecordCacheBytes, 0, 1L << 40);
        CheckRange(found, nameof(options.HintBytesMax), options.HintBytesMax, 1 << 20, 1L << 40);
        CheckRange(found, nameof(options.HintAgeMax) + " in seconds", (long)options.HintAgeMax.TotalSeconds, 60, 30 * 24 * 3600);
        CheckDurationOrNever(found, nameof(options.RemoveAfter), options.RemoveAfter);
        CheckDurationOrNever(found, nameof(options.AccessAge), options.AccessAge);
        if (!AuditOptions.IsData(options.Audit.Data))
        {
            found.Add($"Audit.Data must be prefixes like read=cards/,write=orders/; it is \"{options.Audit.Data}\".");
        }

        CheckDurationOrNever(found, "Backup.Every", options.Backup.Every);
        if (KeepRule.Read(options.Backup.Keep ?? "") is null)
        {
            found.Add($"Backup.Keep is not a valid rule: {KeepRule.Form}.");
        }

        if (options.Backup is { Place: null, To: { } to } && to.Contains("://", StringComparison.Ordinal))
        {
            found.Add("Backup.To must be the path of a directory. For any other place, set Backup.Place to an IBackupPlace.");
        }

        CheckRange(found, nameof(options.HintBytesPerSecond), options.HintBytesPerSecond, 64 << 10, 4L << 30);
        CheckRange(
            found,
            nameof(options.ScrubBytesPerSecond),
            options.ScrubBytesPerSecond,
            options.ScrubBytesPerSecond == 0 ? 0 : 64 << 10,
            4L << 30
        );
        CheckRange(found, nameof(options.ScrubPause) + " in seconds", (long)options.ScrubPause.TotalSeconds, 60, 90 * 24 * 3600);
        if (options.SentinelPort is < 1 or > ushort.MaxValue)
        {
            found.Add(FormattableString.Invariant($"SentinelPort must be 1 to {ushort.MaxValue}; it is {options.SentinelPort}."));
        }

        if (string.IsNullOrEmpty(options.SentinelName) || options.SentinelName.Any(char.IsWhiteSpace))
        {
            found.Add($"SentinelName must be one word, like mymaster; it is \"{options.SentinelName}\".");
        }

        if (options.OpenStore is null && options.Store == StoreKind.RocksDb && string.IsNullOrWhiteSpace(options.DataDirectory))
        {
            found.Add("DataDirectory must name the directory for this node's data; it is empty.");
        }

        if (options.OpenStore is not null && options.DataDirectory.Length > 0)
        {
            found.Add($"DataDirectory must be empty when OpenStore opens the store; it is \"{options.DataDirectory}\".");
        }

        CheckTls(options, found);
        var listen = ReadEndpoint(options.ListenPeer, nameof(options.ListenPeer), found);
        var keys = ReadKeys(options.ClusterKeys, found);
        var swim = ReadNetwork(options, found);
        var majority = (options.N / 2) + 1;
        var quorums = new Quorums(options.N, options.R ?? majority, options.W ?? majority);
        if (members.Count > SeedList.SeedsMax && !options.Joins)
        {
            found.Add(
                $"Members can list at most {SeedList.SeedsMax} founding nodes; there are {members.Count}. Let the others join later."
            );
        }

        if (options.Joins && options.Members.Count == 1)
        {
            found.Add($"Members must name a member of the cluster that this node joins; it has only {options.NodeId}, this node.");
        }

        var settings = new ClusterSettings(options.InitialOrder, options.InitialWithoutMajority)
        {
            RedisMode = (int)(options.RedisMode ?? NewCluster.Mode),
        };
        if (!settings.IsValid)
        {
            found.Add(
                "InitialOrder must be Slot or All, InitialWithoutMajority must be Merge or Refuse, and RedisMode must be Standalone, Cluster or Single."
            );
        }

        // A node that joins needs its topology only for the members' addresses. It learns the regions from them.
        var regionToJoin = options.Joins ? members.Find(member => member.Id == self)?.Region : null;
        var regions = options.Joins ? RegionLayout.None : ReadRegions(options, members, found);
        if (options.Joins)
        {
            members = members.ConvertAll(static member => member with { Region = null });
        }

        if (found.Count == 0)
        {
            found.AddRange(Topology.Problems(cluster, members, quorums, rules, regions));
        }

        problems = found;
        return found.Count == 0
            ? () =>
                new NodeSetup(self, Topology.Found(cluster, members, quorums, rules, regions))
                {
                    Joins = options.Joins,
                    RegionToJoin = regionToJoin,
                    WhyNotToFound = NewCluster.ProblemOf(options, regions),
                    ListenPeer = listen,
                    Keys = keys,
                    Swim = swim,
                    SettingsToFound = settings,
                    DefaultSettings = new ClusterSettings(NewCluster.Order, WithoutMajority.Merge),
                    PolicyToFound = NewCluster.Policy,
                }
            : null;
    }

    private static RegionLayout ReadRegions(ToystoreOptions options, List<Member> members, List<string> problems)
    {
        string[] names =
        [
            .. members.OrderBy(static member => member.Id).Select(static member => member.Region).OfType<string>().Distinct(),
        ];
        if (names.Length > 0 && members.Find(static member => member.Region is null) is { } without)
        {
            problems.Add($"Members must all have a region if one has; {without.Id} has none.");
        }

        CheckNames(nameof(options.VotingRegions), options.VotingRegions);
        CheckNames(nameof(options.Witnesses), options.Witnesses);
        return new RegionLayout(
            names.Select(name => new Region(name, options.Witnesses.Contains(name))),
            options.VotingRegions.Count > 0 ? options.VotingRegions : names.Except(options.Witnesses).Take(1),
            options.LocalPrefixes
        );

        void CheckNames(string option, IList<string> given) =>
            problems.AddRange(given.Except(names).Select(name => $"{option} must name regions of members; no member is in \"{name}\"."));
    }

    private static void CheckTls(ToystoreOptions options, List<string> problems)
    {
        var hasAuthority = !string.IsNullOrEmpty(options.PeerAuthority);
        if (options.PeerTlsInUse is null)
        {
            if (hasAuthority || options.PeerTls is not null || !string.IsNullOrEmpty(options.PeerKey))
            {
                problems.Add(
                    "PeerCertificate (--peer-certificate) must name this node's certificate for TLS between the nodes; it is empty."
                );
            }
        }
        else if (!hasAuthority)
        {
            problems.Add("PeerAuthority (--peer-ca) must name the authority of the other nodes' certificates; it is empty.");
        }
    }

    /// <summary>Reads cluster keys in Base64, and adds a sentence to <paramref name="problems"/> for each that is wrong.</summary>
    public static KeyRing ReadKeys(IList<string> texts, List<string> problems)
    {
        var ring = KeyRing.Empty;
        for (var i = 0; i < texts.Count; i++)
        {
            // The text itself is a secret, and must not appear in a message.
            if (!ClusterKey.TryParse(texts[i], out var key))
            {
                problems.Add($"ClusterKeys[{i}] must be Base64 of 16, 24 or 32 bytes. Make one with `openssl rand -base64 32`.");
            }
            else if (!ring.Add(key!, out ring))
            {
                problems.Add($"ClusterKeys can have at most {KeyRing.KeysMax} keys; there are {texts.Count}.");
                break;
            }
        }

        return ring;
    }

    private static SwimOptions ReadNetwork(ToystoreOptions options, List<string> problems)
    {
        if (!Enum.IsDefined(options.Network))
        {
            problems.Add($"Network must be Local, Lan or Wan; it is {options.Network}.");
            return SwimOptions.Lan;
        }

        var swim = options.Membership.Over(options.Network);
        problems.AddRange(swim.Problems().Select(problem => problem.Sentence($"{nameof(options.Membership)}.{problem.Option}")));
        return swim;
    }

    private static Member? ReadMember(MemberOptions options, string name, List<string> problems)
    {
        var before = problems.Count;
        if (!Core.NodeId.TryParse(options.Id, out var id))
        {
            problems.Add($"{name}.Id must be n and a hexadecimal number from 1, like n1; it is \"{options.Id}\".");
        }

        if (!Endpoint.TryParse(options.Peer, out var peer))
        {
            problems.Add($"{name}.Peer must be host:port; it is \"{options.Peer}\".");
        }

        if (!Member.IsZone(options.Zone))
        {
            problems.Add($"{name}.Zone must be 1 to {Member.ZoneCharsMax} letters, digits, '-', '.' or '_'; it is \"{options.Zone}\".");
        }

        var region = string.IsNullOrEmpty(options.Region) ? null : options.Region;
        if (region is not null && !Member.IsZone(region))
        {
            problems.Add($"{name}.Region must be 1 to {Member.ZoneCharsMax} letters, digits, '-', '.' or '_'; it is \"{region}\".");
        }

        CheckRange(problems, $"{name}.Weight", options.Weight, 1, Member.WeightMax);
        var http = ReadEndpoint(options.Http, $"{name}.Http", problems);
        var redis = ReadEndpoint(options.Redis, $"{name}.Redis", problems);
        return problems.Count == before
            ? new Member(id, peer)
            {
                Zone = options.Zone,
                Region = region,
                Weight = options.Weight,
                HttpEndpoint = http,
                RedisEndpoint = redis,
            }
            : null;
    }

    private static Endpoint? ReadEndpoint(string? text, string name, List<string> problems)
    {
        if (string.IsNullOrEmpty(text))
        {
            return null;
        }

        if (!Endpoint.TryParse(text, out var endpoint))
        {
            problems.Add($"{name} must be host:port; it is \"{text}\".");
        }

        return endpoint;
    }

    private static PolicyRule? ReadPolicy(PolicyOptions options, string name, List<string> problems)
    {
        if (PolicyNames.Find(options.Policy) is { } policy)
        {
            return new PolicyRule(Encoding.UTF8.GetBytes(options.Prefix), policy);
        }

        problems.Add(
            $"{name}.Policy: The policy of prefix \"{options.Prefix}\" must be replace, siblings, lww or counters; "
                + $"it is \"{options.Policy}\"."
        );
        return null;
    }

    private static void CheckDurationOrNever(List<string> problems, string name, TimeSpan? length) =>
        CheckRange(
            problems,
            name + " in seconds",
            (long)(length ?? TimeSpan.Zero).TotalSeconds,
            length is null || length == TimeSpan.Zero ? 0 : 60,
            30 * 24 * 3600
        );

    private static void CheckRange(List<string> problems, string name, long value, long min, long max)
    {
        if (value < min || value > max)
        {
            problems.Add($"{name} must be {min} to {max}; it is {value}.");
        }
    }
}
