using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Workloads;

namespace Toystore.EndToEnd.Healing;

/// <summary>
/// A cluster that was hurt repairs itself, with nobody asking: a node killed, a disk wiped, a node cut off meanwhile, one after the
/// other under load.
/// </summary>
[ManyProcessors]
public sealed class HealingTests : RealProcessTests
{
    private const int ClientsPerNode = 2;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(15);

    private readonly List<string> _times = [];
    private long _since;

    [Theory]
    [InlineData(1000, 0)]
    [InlineData(4000, 60, Traits = ["Category", "FullCheck"])]
    public async Task Killed_wiped_and_partitioned_nodes_heal_without_losing_writes_or_reviving_deletes(int keysBefore, int cutSecondsMin)
    {
        var network = KeepLongest(await PrivateNetwork.CreateAsync(Cancel));
        var cluster = await StartClusterAsync(
            new ClusterShape(5)
            {
                Token = "known-to-all-five-nodes",
                PlaceOf = node => node == 5 ? network.There : new NodePlace(network.Here, []),
            }
        );
        var killed = cluster[2];
        var wiped = cluster[3];
        var cut = cluster[5];
        var history = new WriteHistory();
        await Copies.WriteAsync(cluster[1], history, keysBefore, longest: 500);
        using var load = new Load(history) { Timeout = TimeSpan.FromSeconds(5), DeleteEvery = 7 };
        var clients = Task.WhenAll(
            cluster.Nodes.SelectMany(node => Enumerable.Range(0, ClientsPerNode).Select(i => load.RunAsync(node, $"{node.Id}.{i}")))
        );
        await WorkAsync(load, clients);

        await network.CutAsync(but: cut.HttpPort, Cancel);
        var cutAt = TimeProvider.System.GetTimestamp();
        foreach (var node in cluster.Nodes.Where(node => node != cut))
        {
            await RealCluster.UntilStatusAsync(
                node,
                "n5 is held dead",
                status => status.Members.Single(member => member.Id == cut.Id).Membership?.State == "dead",
                Cancel
            );
        }

        await killed.KillAsync();
        await WorkAsync(load, clients);
        Begin();
        await killed.StartAsync(Cancel);
        Took("n2, killed: from its start until it takes requests");
        await Copies.UntilNoHintsAsync(cluster[1], killed.Id);
        Took("n2: until it has been given all hints");

        await wiped.StopAsync(Cancel);
        Directory.Delete(wiped.DataDirectory, recursive: true);
        await WorkAsync(load, clients);
        Begin();
        await wiped.StartAsync(Cancel);
        Took("n3, wiped: from its start until it takes requests");
        await UntilComparedAsync(wiped);
        Took("n3: until it has been given back all that those have whom it can reach, under load");

        await Polling.UntilAsync(
            "n5 has been cut off long enough",
            () => TimeProvider.System.GetElapsedTime(cutAt).TotalSeconds > cutSecondsMin || clients.IsCompleted,
            Cancel
        );
        await network.RepairAsync(Cancel);
        _times.Add($"n5 was cut off for {TimeProvider.System.GetElapsedTime(cutAt).TotalSeconds:0} s");
        Begin();
        foreach (var node in cluster.Nodes)
        {
            await RealCluster.UntilStatusAsync(
                node,
                "all is well again",
                status => status.Healthy && status.Members.All(member => member.Membership?.State == "alive"),
                Cancel
            );
        }

        Took("n5: until every node reaches every other");
        await UntilKnowingAsync(wiped);
        Took("n3: until it vouches for all its slots, under load");
        await WorkAsync(load, clients);
        load.End();
        await clients;
        Begin();
        await Copies.UntilNoHintsAsync(cluster[1]);
        Took("the cluster, once nobody writes: until no hints are left");
        await Copies.UntilEqualAsync(cluster[1]);
        Took("until all trees are equal");
        foreach (var node in cluster.Nodes)
        {
            await Copies.CheckAsync(node, history);
        }

        Took($"{history.Keys().Count} keys read from one copy through each of five nodes");
        TestContext.Current.TestOutputHelper?.WriteLine(
            $"{history.Acknowledged} writes and deletes acknowledged\n{string.Join('\n', _times)}"
        );
    }

    private static Task WorkAsync(Load load, Task clients)
    {
        var until = load.Requests + 300;
        return Polling.UntilAsync("more work is done", () => load.Requests > until || clients.IsCompleted, Cancel);
    }

    // It has merged from enough others: from both other owners of a slot, so not before all of them are there.
    private static async Task UntilKnowingAsync(RealNode node)
    {
        using var client = node.Connect();
        await Polling.UntilAsync(
            $"{node.Id} knows all its slots",
            async () =>
                (await client.RepairAsync(cancellationToken: Cancel)).Members.SingleOrDefault(member => member.Id == node.Id)
                    is { SlotsUnknown: 0 },
            Cancel,
            Limit
        );
    }

    // With everybody that it can reach.
    private static async Task UntilComparedAsync(RealNode node)
    {
        using var client = node.Connect();
        await Polling.UntilAsync(
            $"{node.Id} has been compared with all others to the end",
            async () =>
                (await client.RepairAsync(cancellationToken: Cancel)).Members.SingleOrDefault(member => member.Id == node.Id) is { } own
                && own.Peers.All(peer => peer.Away || peer is { BeganSeconds: not null, SlotsUnfinished: 0, Problem: null }),
            Cancel,
            Limit
        );
    }

    private void Begin() => _since = TimeProvider.System.GetTimestamp();

    private void Took(string what)
    {
        _times.Add(FormattableString.Invariant($"{what}: {TimeProvider.System.GetElapsedTime(_since).TotalSeconds:0.0} s"));
        Begin();
    }
}
