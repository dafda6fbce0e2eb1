using System.Globalization;
using Toystore.Client;

namespace Toystore.Cli.Serve;

/// <summary>
/// The settings with which a pod of a StatefulSet joins its cluster. All pods have the same arguments and founders, so each works out from
/// its name whether it is a founder. It joins if it comes after the founders, if its founder is no longer a member, or if it is the only
/// founder and has lost its volume.
/// </summary>
/// <remarks>
/// A pod's addresses follow those of the first founder. If <c>toystore-0</c> announces <c>toystore-0.toystore:9101</c> and
/// <c>k8s.example:30701</c>, then <c>toystore-3</c> announces <c>toystore-3.toystore:9101</c> and <c>k8s.example:30704</c>.
/// </remarks>
internal sealed class JoiningPod : ISettingSource
{
    /// <summary>The setting with the address through which pods join. It is only a variable.</summary>
    public const string SettingName = "pods-join";

    private readonly Setting _join;
    private readonly ServeMember _self;

    private JoiningPod(Setting join, ServeMember self)
    {
        _join = join;
        _self = self;
    }

    /// <summary>Returns the settings of a pod that joins; null for a founder, and for a node that is no pod.</summary>
    /// <param name="sources">The node's own settings.</param>
    /// <param name="hasJoined">True if the data directory belongs to a node that has joined.</param>
    /// <param name="isEmpty">True if the data directory has no store.</param>
    /// <param name="clientOf">Returns the options of a client, with a short timeout, for the addresses in a setting.</param>
    /// <param name="cancellationToken">Stops the wait for a member.</param>
    public static async Task<JoiningPod?> FindAsync(
        IReadOnlyList<ISettingSource> sources,
        bool hasJoined,
        bool isEmpty,
        Func<Setting, Task<ToystoreHttpOptions>> clientOf,
        CancellationToken cancellationToken
    )
    {
        if (All(SettingName) is not [.., var join] || All(SettingNames.Id) is not [.., var name])
        {
            return null;
        }

        List<ServeMember> founders = [.. All(SettingNames.Member).Select(Parse).OfType<ServeMember>()];
        if (EntryOf(name.Text, founders) is not { } self)
        {
            return null;
        }

        var founder = founders.Find(member => member.Peer == self.Peer);
        var wouldFoundAlone = isEmpty && founders.Count == 1;
        var joins = founder is null || hasJoined || await MustJoinAsync(founder, wouldFoundAlone, await clientOf(join), cancellationToken);
        return joins ? new JoiningPod(join, founder ?? self) : null;

        IReadOnlyList<Setting> All(string setting) =>
            sources.Select(source => source.Find(setting)).FirstOrDefault(static found => found.Count > 0) ?? [];

        static ServeMember? Parse(Setting setting) => MemberText.TryParse(setting.Text, out var member, out _) ? member : null;
    }

    /// <inheritdoc/>
    public IReadOnlyList<Setting> Find(string name)
    {
        var text = name switch
        {
            SettingNames.Join => _join.Text,
            SettingNames.Peer => _self.Peer.ToString(),
            SettingNames.Http => _self.Http?.ToString(),
            SettingNames.Redis => _self.Redis?.ToString(),
            SettingNames.Zone => _self.Zone,
            _ => null,
        };
        return text is null ? [] : [new Setting(text, _join.Origin)];
    }

    /// <summary>Returns the id of any member at this pod's address. A pod that has lost its volume keeps that id.</summary>
    public Setting? IdIn(TopologyReport? report) =>
        report?.Members.FirstOrDefault(member => member.Peer == _self.Peer.ToString()) is { } member
            ? new Setting(member.Id, _join.Origin)
            : null;

    // Returns null unless the name is SET-ORDINAL, and a founder is at SET-0. The id in the result means nothing.
    private static ServeMember? EntryOf(string pod, List<ServeMember> founders)
    {
        var dash = pod.LastIndexOf('-');
        var firstPod = pod[..(dash + 1)] + "0.";
        if (
            !ushort.TryParse(pod.AsSpan(dash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var ordinal)
            || founders.Find(member => IsOfFirstPod(member.Peer)) is not { } first
        )
        {
            return null;
        }

        string[] zones = [.. founders.Select(static member => member.Zone).Distinct()];
        return first with
        {
            Zone = zones[ordinal % zones.Length],
            Peer = Following(first.Peer),
            Http = first.Http is { } http ? Following(http) : null,
            Redis = first.Redis is { } redis ? Following(redis) : null,
        };

        bool IsOfFirstPod(NodeAddress address) => address.Host.StartsWith(firstPod, StringComparison.Ordinal);

        NodeAddress Following(NodeAddress address) =>
            IsOfFirstPod(address)
                ? address with
                {
                    Host = $"{pod}.{address.Host[firstPod.Length..]}",
                }
                : address with
                {
                    Port = address.Port + ordinal,
                };
    }

    // Nobody answers while the cluster is being founded, or while all pods start at once.
    private static async Task<bool> MustJoinAsync(
        ServeMember founder,
        bool wouldFoundAlone,
        ToystoreHttpOptions client,
        CancellationToken cancellationToken
    )
    {
        using var members = new ToystoreHttpClient(client);
        try
        {
            var report = await members.TopologyAsync(cancellationToken);
            return report.Gone.Contains(founder.Id.ToString()) || (wouldFoundAlone && report.Epoch is not null);
        }
        catch (ClusterUnreachableException)
        {
            return false;
        }
    }
}
