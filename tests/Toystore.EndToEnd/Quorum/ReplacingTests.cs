using System.Globalization;
using System.Text;
using Toystore.Client;
using Toystore.Core;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Quorum;

/// <summary>Writing twice simply works, and both sides of a broken network keep what they wrote.</summary>
[ManyProcessors]
public sealed class ReplacingTests : RealProcessTests
{
    private const int KillEvery = 60;

    private static readonly ClusterShape Five = new(5) { Policy = "replace", Durability = "os" };

    // How many pairs of writes; set for a longer look.
    private static readonly int Pairs = int.Parse(
        Environment.GetEnvironmentVariable("TOYSTORE_TEST_PAIRS") ?? "300",
        CultureInfo.InvariantCulture
    );

    [Fact]
    [FullCheck]
    public async Task The_later_of_two_writes_is_what_every_node_shows_although_nodes_are_killed()
    {
        var cluster = await StartClusterAsync(Five);
        var clients = cluster.Nodes.Select(node => node.Connect()).ToArray();
        Task starting = Task.CompletedTask;
        var down = -1;
        for (var pair = 0; pair < Pairs; pair++)
        {
            if (pair % KillEvery == KillEvery / 2)
            {
                await starting;
                down = pair / KillEvery % 5;
                await cluster.Nodes[down].KillAsync();
            }
            else if (pair % KillEvery == KillEvery - 1)
            {
                starting = cluster.Nodes[down].StartAsync(Cancel);
            }

            if (starting.IsCompleted && pair % KillEvery < KillEvery / 2)
            {
                down = -1;
            }

            Key key = $"k{pair % 7}";
            await PutAsync(clients, key, $"a{pair}", pair, down);
            await PutAsync(clients, key, $"b{pair}", (pair * 3) + 1, down);
            for (var node = 0; node < 5; node++)
            {
                if (node != down)
                {
                    var found = Assert.IsType<ReadOutcome.Found>(await clients[node].GetAsync(key, cancellationToken: Cancel));
                    Assert.Equal([$"b{pair}"], found.Values.Select(value => Encoding.UTF8.GetString(value.Bytes.Span)));
                }
            }
        }

        await starting;
        Array.ForEach(clients, client => client.Dispose());
    }

    [Fact]
    public async Task Both_sides_of_a_partition_keep_what_they_wrote_and_every_node_shows_both_afterwards()
    {
        var network = KeepLongest(await PrivateNetwork.CreateAsync(Cancel));
        var cluster = await StartClusterAsync(
            Five with
            {
                Token = "known-to-all-five-nodes",
                PlaceOf = node => node >= 4 ? network.There : new NodePlace(network.Here, []),
            }
        );
        using var here = cluster[1].Connect();
        using var there = cluster[5].Connect();
        Expect.Done(await here.PutAsync("cart", Text("begun"), cancellationToken: Cancel));

        await network.CutAsync(but: cluster[5].HttpPort, Cancel);
        await RealCluster.UntilStatusAsync(
            cluster[1],
            "n4 and n5 are held dead",
            status => status.Members.Count(member => member.Membership?.State == "dead") == 2,
            Cancel
        );
        await RealCluster.UntilStatusAsync(
            cluster[5],
            "n1 to n3 are held dead",
            status => status.Members.Count(member => member.Membership?.State == "dead") == 3,
            Cancel
        );
        Expect.Done(await here.PutAsync("cart", Text("eggs"), cancellationToken: Cancel));
        Expect.Done(await there.PutAsync("cart", Text("milk"), cancellationToken: Cancel));
        await network.RepairAsync(Cancel);

        foreach (var node in cluster.Nodes)
        {
            using var client = node.Connect();
            await Polling.UntilAsync(
                $"{node.Id} shows both",
                async () =>
                    await client.GetAsync("cart", cancellationToken: Cancel) is ReadOutcome.Found found
                    && found.Values.Select(value => Encoding.UTF8.GetString(value.Bytes.Span)).Order().SequenceEqual(["eggs", "milk"]),
                Cancel
            );
        }
    }

    // Through the node whose turn it is, or the next one if that is down. Who was asked in the moment of a kill does not know: then it is
    // sent again.
    private static async Task PutAsync(ToystoreHttpClient[] clients, Key key, string text, int turn, int down)
    {
        var node = turn % 5 == down ? turn + 1 : turn;
        var options = new WriteOptions { Timeout = TimeSpan.FromSeconds(20), RequestId = Guid.NewGuid() };
        WriteOutcome outcome;
        do
        {
            outcome = await clients[node % 5].PutAsync(key, Text(text), options, Cancel);
            options = options with { Context = (outcome as WriteOutcome.Unknown)?.Context ?? options.Context };
        } while (outcome is WriteOutcome.Unknown);
        Assert.True(outcome is WriteOutcome.Done, $"{text} through n{(node % 5) + 1}, n{down + 1} being down: {outcome}");
    }

    private static Value Text(string text) => new(Encoding.UTF8.GetBytes(text));
}
