using System.Globalization;
using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization;
using Toystore.Client;
using Toystore.Core;
using Toystore.Storage;

namespace Toystore.Cli.Serve;

/// <summary>
/// The settings that a joining node gets from its cluster: the cluster's id, its members and a free node id. The node asks a member for
/// them and keeps them in its own directory, so that it can restart when no member answers.
/// </summary>
internal sealed class ClusterToJoin : ISettingSource
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan FirstTimeout = TimeSpan.FromSeconds(30); // longer, because a busy member is better than none
    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    };

    private readonly ClusterFile _cluster;
    private readonly NodeId _id;
    private readonly Setting _self;

    private ClusterToJoin(ClusterFile cluster, NodeId id, Setting self)
    {
        _cluster = cluster;
        _id = id;
        _self = self;
    }

    /// <summary>The node settings that were inherited from the cluster. They apply where no other source has a value.</summary>
    public required ISettingSource Inherited { get; init; }

    /// <summary>The addresses of the members that the node asks.</summary>
    public required Setting Join { get; init; }

    /// <summary>Asks the members for the cluster keys; null if none of them answers.</summary>
    public required Func<CancellationToken, Task<string[]>>? FetchKeys { get; init; }

    /// <inheritdoc/>
    public IReadOnlyList<Setting> Find(string name) =>
        name switch
        {
            SettingNames.Id => [new Setting(_id.ToString(), OwnId.FileName)],
            SettingNames.Join => [Join],
            SettingNames.Member =>
            [
                .. _cluster.Find(name).Where(member => !member.Text.StartsWith(_id + ",", StringComparison.Ordinal)),
                _self,
            ],
            _ => _cluster.Find(name),
        };

    private const string FileNameOfCluster = "joined.json";

    /// <summary>Asks the cluster if these settings say that the node joins one; otherwise returns null.</summary>
    /// <exception cref="UsageException">A necessary setting is missing or malformed.</exception>
    /// <exception cref="ClusterUnreachableException">No member answers, and the directory has no settings from an earlier
    /// start.</exception>
    public static async Task<ClusterToJoin?> FindAsync(
        IReadOnlyList<ISettingSource> sources,
        Func<IReadOnlyList<Uri>, ToystoreHttpOptions> clientOf,
        CancellationToken cancellationToken
    )
    {
        var hasJoined = Said(SettingNames.Data) is { } data && File.Exists(Path.Combine(data.Text, FileNameOfCluster));
        var isEmpty = Said(SettingNames.Data) is { } own && !RetiredStore.IsStore(own.Text);
        var pod = Said(SettingNames.Join) is null
            ? await JoiningPod.FindAsync(sources, hasJoined, isEmpty, members => ClientAsync(members, WaitTimeout), cancellationToken)
            : null;
        if (pod is not null)
        {
            sources = [pod, .. sources];
        }

        if (Said(SettingNames.Join) is not { } join)
        {
            return null;
        }

        var directory = Said(SettingNames.Data)?.Text
            ?? throw new UsageException($"The data directory is missing: set --data DIR or {SettingNames.Variable(SettingNames.Data)}.");
        var peer = AddressForOthers(Said(SettingNames.Peer));
        var client = await ClientAsync(join, hasJoined ? WaitTimeout : FirstTimeout);
        var isSwitchedToTls = !client.Nodes.SequenceEqual(clientOf(AddressesIn(join)).Nodes);
        var (cluster, report) = await AskAsync(client, Path.Combine(directory, FileNameOfCluster), isSwitchedToTls, cancellationToken);
        var named = pod is null ? Said(SettingNames.Id) : pod.IdIn(report);
        var id = new OwnId(directory).Find(named is null ? null : Named(named), report, TimeProvider.System.GetUtcNow());
        var isNew = !RetiredStore.IsStore(directory);

        // An id that this node chose at an earlier start may have gone to another node since.
        var entry = report?.Members.FirstOrDefault(member =>
            member.Id == id.ToString() && (Said(SettingNames.Id) is not null || member.Peer == peer.ToString())
        );
        if (entry is not null && Said(SettingNames.Region) is { } region && region.Text != entry.Region)
        {
            throw new UsageException(
                $"{region.Origin} is '{region.Text}', but {id} is in {entry.Region ?? "no region"}, and a member cannot change its region. Omit it, or join with an empty directory."
            );
        }

        if (isNew && report is not null)
        {
            using var members = new ToystoreHttpClient(client with { Timeout = FirstTimeout });
            var status = await members.StatusAsync(cancellationToken);
            if (entry is null)
            {
                CheckRegion(Said(SettingNames.Region), status);
            }

            InheritedSettings.Write(directory, status.Members, Said(SettingNames.Redis)?.Text);
        }

        var http = Said(SettingNames.Http)?.Text ?? new NodeAddress(peer.Host, 8101).ToString();
        var self = string.Create(CultureInfo.InvariantCulture, $"{id},peer={peer},http={http}");
        foreach (var name in (string[])[SettingNames.Redis, SettingNames.Region, SettingNames.Zone, SettingNames.Weight])
        {
            self += Said(name) is { } said ? $",{name}={said.Text}" : "";
        }

        return new ClusterToJoin(cluster, id, new Setting(self, "this node"))
        {
            Join = join,
            Inherited = InheritedSettings.Read(directory),
            FetchKeys = report is null ? null : stopping => FetchKeysAsync(client, isNew, stopping),
        };

        Setting? Said(string name) => sources.Select(source => source.Find(name)).FirstOrDefault(found => found.Count > 0)?[^1];

        Task<ToystoreHttpOptions> ClientAsync(Setting members, TimeSpan timeout)
        {
            var given = clientOf(AddressesIn(members)) with { Timeout = timeout };
            return JoinTls.SecureAsync(given, name => Said(name) is not null, cancellationToken);
        }
    }

    private static Uri[] AddressesIn(Setting join) =>
        [
            .. NodeAddress
                .ParseAll(join.Text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries), join.Origin)
                .Select(static address => address.ToUri()),
        ];

    // A node that has run before goes on if the member fails to answer: its cluster may have no key, and the handshake says if it has.
    private static async Task<string[]> FetchKeysAsync(ToystoreHttpOptions client, bool isNew, CancellationToken cancellationToken)
    {
        using var members = new ToystoreHttpClient(client);
        try
        {
            return await members.ExportKeysAsync(cancellationToken);
        }
        catch (ClusterUnreachableException e) when (e.IsRejection)
        {
            throw new UsageException(
                $"This node needs the cluster key, and the member did not give it. {e.Message} Set TOYSTORE_TOKEN, or TOYSTORE_USER and TOYSTORE_SECRET of an admin, or the key itself in TOYSTORE_CLUSTER_KEYS."
            );
        }
        catch (ClusterUnreachableException e) when (isNew)
        {
            throw new UsageException($"The member did not say whether the cluster has a key. {e.Message}");
        }
        catch (ClusterUnreachableException)
        {
            return [];
        }
    }

    private static void CheckRegion(Setting? region, ClusterStatus status)
    {
        string[] names = [.. (status.Layout?.Regions ?? []).Where(static each => each.Role != "leaving").Select(static each => each.Name)];
        if (region is null && names.Length > 0)
        {
            throw new UsageException($"The cluster has regions: set --region to one of {string.Join(", ", names)}.");
        }

        if (region is not null && !names.Contains(region.Text))
        {
            var known = names.Length == 0 ? "the cluster has no regions" : $"the regions to join are {string.Join(", ", names)}";
            throw new UsageException($"{region.Origin} is '{region.Text}', but {known}. `toystore region add` adds one.");
        }
    }

    private static NodeAddress AddressForOthers(Setting? peer)
    {
        const string Right = "Set --peer HOST:PORT to an address of this machine that the other nodes can reach.";
        return peer is null ? throw new UsageException(Right)
            : !NodeAddress.TryParse(peer.Text, out var address)
                ? throw new UsageException($"{peer.Origin} is '{peer.Text}', which is not an address. {Right}")
            : IPAddress.TryParse(address.Host, out var ip) && (ip.Equals(IPAddress.Any) || ip.Equals(IPAddress.IPv6Any))
                ? throw new UsageException($"{peer.Origin} is '{peer.Text}', which other machines cannot connect to. {Right}")
            : address;
    }

    private static NodeId Named(Setting setting) =>
        NodeId.TryParse(setting.Text, out var id)
            ? id
            : throw new UsageException(
                $"{setting.Origin} is '{setting.Text}', which is not a node id: write n and a hexadecimal number from 1, like n1 or n2f."
            );

    private static async Task<(ClusterFile Cluster, TopologyReport? Report)> AskAsync(
        ToystoreHttpOptions client,
        string path,
        bool isSwitchedToTls,
        CancellationToken cancellationToken
    )
    {
        try
        {
            using var members = new ToystoreHttpClient(client);
            var report = await members.TopologyAsync(cancellationToken);
            if (report.Epoch is null)
            {
                throw new ClusterUnreachableException(
                    $"{string.Join(", ", client.Nodes.Select(node => node.Authority))} has no topology yet: {report.Summary}"
                );
            }

            var text = JsonSerializer.Serialize(
                new
                {
                    report.ClusterId,
                    report.N,
                    report.R,
                    report.W,
                    report.Policies,
                    Members = report.Members.Select(member => new
                    {
                        member.Id,
                        member.Zone,
                        member.Weight,
                        member.Peer,
                        member.Http,
                        member.Redis,
                    }),
                },
                Json
            );
            DurableFile.Write(path, text);
            return (ClusterFile.Parse(text, FileNameOfCluster), report);
        }
        catch (ClusterUnreachableException) when (File.Exists(path))
        {
            return (ClusterFile.Parse(TextFile.Read(path), FileNameOfCluster), null);
        }
        catch (ClusterUnreachableException e) when (e.IsRejection)
        {
            throw new UsageException($"The cluster to join refused this node's request. {e.Message}");
        }
        catch (ClusterUnreachableException e)
        {
            var tls = isSwitchedToTls ? " This node has certificates, so it changed the addresses to https://." : "";
            throw new ClusterUnreachableException(
                $"No member of the cluster to join answers. {e.Message}{tls} Give --join HOST:PORT the HTTP addresses of running members.",
                e
            );
        }
    }
}
