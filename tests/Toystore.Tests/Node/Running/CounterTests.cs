using System.Globalization;
using System.Text;
using Toystore.Core.Placement;
using Toystore.Tests.Core.Placement;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Running;

/// <summary>
/// Concurrent increments of one key under faults. The total must include every acknowledged increment, and may include those with an
/// unknown outcome.
/// </summary>
public sealed class CounterTests
{
    private static readonly WriteOptions Options = new()
    {
        Policy = ConflictPolicy.LastWriteWins,
        Timeout = TimeSpan.FromMilliseconds(400),
    };
    private static readonly Passage[] Troubles =
    [
        Passage.Refuse,
        Passage.LoseRequest,
        Passage.LoseReply,
        Passage.BreakBefore,
        Passage.BreakAfter,
        Passage.Overload,
    ];

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 12)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void No_increment_is_lost_or_doubled_while_nodes_crash_and_links_fail(int seed) =>
        TestCluster.Run(
            new ClusterShape(Members: seed % 2 == 0 ? 3 : 5),
            async cluster =>
            {
                var random = new Random(seed);
                var counting = new Counting(cluster, random, "counter");
                var clients = counting.BeginAsync(clients: 6);
                for (var fault = 0; fault < 25; fault++)
                {
                    await cluster.PassAsync(random.Next(20, 400));
                    var one = random.Next(cluster.Nodes.Count);
                    var other = random.Next(cluster.Nodes.Count);
                    switch (random.Next(4))
                    {
                        case 0 when cluster.Nodes.All(node => node.IsUp):
                            cluster.Crash(one);
                            await cluster.PassAsync(random.Next(100, 1500));
                            await cluster.StartAsync(one);
                            break;
                        case 1:
                            cluster.Isolate(one, random.GetItems(Troubles, 1)[0]);
                            break;
                        case 2 when one != other:
                            cluster.Link(one, other).Rule = _ => random.Next(3) == 0 ? random.GetItems(Troubles, 1)[0] : Passage.Deliver;
                            break;
                        default:
                            cluster.Heal();
                            break;
                    }
                }

                cluster.Heal();
                counting.End();
                await clients;
                await counting.CheckAsync(minimum: 100);
            },
            seed
        );

    [Theory]
    [MemberData(nameof(Seeds))]
    [FullCheck]
    public void No_increment_is_lost_or_doubled_while_the_owners_change(int seed) =>
        TestCluster.Run(
            new ClusterShape(Members: 5),
            async cluster =>
            {
                var random = new Random(seed);
                var key = cluster.KeyWhere(owners => owners.Contains(3), $"counter{seed}:");
                foreach (var link in cluster.Fabric.Links)
                {
                    link.Delay = () => TimeSpan.FromMilliseconds(random.Next(1, 4));
                }

                var counting = new Counting(cluster, random, key);
                var clients = counting.BeginAsync(clients: 6);
                await cluster.PassAsync(200);
                var topology = cluster.Nodes[0].Engine.Snapshot.Topology;
                foreach (
                    var change in (TopologyChange[])
                        [
                            new TopologyChange.Leave(cluster.Nodes[3].Id),
                            new TopologyChange.Stay(cluster.Nodes[3].Id),
                            new TopologyChange.Leave(cluster.Nodes[4].Id),
                        ]
                )
                {
                    topology = topology.After(change);
                    await FollowAsync(topology);
                    await cluster.PassAsync(200);
                    topology = topology.Step(topology.Nothing()) ?? topology;
                    while (true)
                    {
                        await FollowAsync(topology);
                        await cluster.PassAsync(200); // since all go by it, whoever is to have the key has been given it
                        if (topology.Step(topology.AllDone()) is not { } next || next.Members.Length < 5)
                        {
                            break;
                        }

                        topology = next;
                    }
                }

                counting.End();
                await clients;
                await counting.CheckAsync(minimum: 100);

                Assert.True(counting.Unknown == 0, $"{counting.Unknown} are unknown, and nothing failed: {counting.LastUnknown}");

                async Task FollowAsync(Topology newer)
                {
                    foreach (var node in Enumerable.Range(0, 5).OrderBy(_ => random.Next()).ToList())
                    {
                        cluster.Follow(newer, [node]);
                        await cluster.PassAsync(random.Next(5));
                    }
                }
            },
            seed
        );

    private sealed class Counting(TestCluster cluster, Random random, Toystore.Core.Key key)
    {
        private bool _isOver;

        public int Acknowledged { get; private set; }

        public int Unknown { get; private set; }

        public WriteOutcome? LastUnknown { get; private set; }

        public Task BeginAsync(int clients) => Task.WhenAll(Enumerable.Range(0, clients).Select(_ => CountAsync()));

        public void End() => _isOver = true;

        public async Task CheckAsync(int minimum)
        {
            await cluster.PassAsync(10_000);
            var final = -1;
            while (final < 0)
            {
                final = await cluster[0].UpdateAsync(key, new Update.Add(0), Options) is WriteOutcome.Done { Update.Value: { } value }
                    ? int.Parse(Encoding.UTF8.GetString(value.Bytes.Span), CultureInfo.InvariantCulture)
                    : -1;
                await cluster.PassAsync(100);
            }

            Assert.InRange(final, Acknowledged, Acknowledged + Unknown);
            Assert.True(Acknowledged >= minimum, $"only {Acknowledged} were acknowledged");
        }

        private async Task CountAsync()
        {
            while (!_isOver)
            {
                await cluster.PassAsync(random.Next(1, 20));
                var node = random.Next(cluster.Nodes.Count);
                if (!cluster.Nodes[node].IsUp)
                {
                    continue;
                }

                var asking = cluster[node].UpdateAsync(key, new Update.Add(1), Options).AsTask();
                await Task.WhenAny(asking, cluster.PassAsync(1000)); // of a node that has died there is no answer
                var outcome = asking.IsCompleted ? await asking : null;
                LastUnknown = outcome as WriteOutcome.Unknown ?? LastUnknown;
                switch (outcome)
                {
                    case WriteOutcome.Done:
                        Acknowledged++;
                        break;
                    case null or WriteOutcome.Unknown:
                        Unknown++;
                        break;
                    case WriteOutcome.NotDone:
                        break;
                    case var other:
                        Assert.Fail($"{other}");
                        break;
                }
            }
        }
    }
}
