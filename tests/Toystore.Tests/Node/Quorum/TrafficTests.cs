using System.Globalization;
using System.Text;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tests.Core.Placement;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Quorum;

/// <summary>
/// Clients write, read and create keys while members leave and rejoin, and nodes learn each topology at random times. Every later read must
/// include the values that were acknowledged or read, and only one creation of a key may win. Set TOYSTORE_TRAFFIC_RUNS to run more seeds.
/// </summary>
public sealed class TrafficTests
{
    private const int Cycles = 3;
    private const int Clients = 6;

    public static TheoryData<int> Seeds =>
        new(
            Enumerable.Range(1, int.Parse(Environment.GetEnvironmentVariable("TOYSTORE_TRAFFIC_RUNS") ?? "4", CultureInfo.InvariantCulture))
        );

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Requests_keep_their_guarantees_while_slots_move(int seed) =>
        TestCluster.Run(new ClusterShape(Members: 5), cluster => new Traffic(cluster, new Random(seed)).RunAsync(), seed);

    private sealed class Traffic(TestCluster cluster, Random random)
    {
        private readonly Key[] _written = [.. Enumerable.Range(0, 4).Select(i => (Key)$"written{i}")];
        private readonly Key[] _created = [.. Enumerable.Range(0, 60).Select(i => (Key)$"created{i}")];
        private readonly Dictionary<Key, HashSet<string>> _seen = [];
        private readonly Dictionary<Key, int> _winners = [];
        private Topology _newest = cluster.Nodes[0].Engine.Snapshot.Topology;
        private bool _isOver;
        private int _writes;
        private int _reads;

        public async Task RunAsync()
        {
            foreach (var key in _written)
            {
                _seen[key] = [];
            }

            for (var one = 0; one < 5; one++)
            {
                cluster.Nodes[one].Engine.Current.HeardOf = HearLater(cluster.Nodes[one]);
                for (var other = 0; other < 5; other++)
                {
                    cluster.Link(one, other).Delay = () => TimeSpan.FromMilliseconds(random.Next(12));
                }
            }

            var clients = Enumerable.Range(0, Clients).Select(ClientAsync).ToList();
            for (var cycle = 0; cycle < Cycles; cycle++)
            {
                await MoveAsync(random.Next(5), random.Next(5));
            }

            _isOver = true;
            await Task.WhenAll(clients);
            Assert.True(
                _writes > 20 && _reads > 20 && _winners.Count > 10,
                $"{_writes} writes, {_reads} reads, {_winners.Count} creations"
            );
        }

        // These two leave, all others stay or come back.
        private async Task MoveAsync(int one, int other)
        {
            TopologyChange[] changes =
            [
                .. Enumerable
                    .Range(0, 5)
                    .Select(node =>
                        (TopologyChange)(
                            node == one || node == other
                                ? new TopologyChange.Leave(cluster.Nodes[node].Id)
                                : new TopologyChange.Stay(cluster.Nodes[node].Id)
                        )
                    ),
            ];
            if (_newest.Change(changes) is ChangeOutcome.Made made)
            {
                await PublishAsync(made.Next);
            }

            for (var steps = 0; steps < 12 && _newest.Advance(await FactsAsync(), Moving.NoLimits) is { } next; steps++)
            {
                await PublishAsync(next);
            }
        }

        private async Task PublishAsync(Topology next)
        {
            _newest = next;
            Follow(cluster.Nodes[random.Next(5)], next);
            await cluster.PassAsync(random.Next(60));
        }

        private static void Follow(TestNode node, Topology topology)
        {
            var next = new ClusterSnapshot(node.Id, topology, new Ring(topology));
            if (node.Engine.Current.Follow(next))
            {
                node.Engine.Current.Settle(next);
            }
        }

        private Action<NodeId, Epoch> HearLater(TestNode node) =>
            (from, epoch) => LearnAsync(node, cluster.Nodes.Single(other => other.Id == from), epoch);

        private async void LearnAsync(TestNode node, TestNode from, Epoch epoch)
        {
            await cluster.PassAsync(random.Next(20));
            if (from.Engine.Snapshot.Epoch.Number >= epoch.Number)
            {
                Follow(node, from.Engine.Snapshot.Topology);
            }
        }

        // Copies the old owners' data to the new owners, and reports that progress.
        private async Task<MoveFacts> FactsAsync()
        {
            var topology = _newest;
            var isCopied = true;
            foreach (var key in _written.Concat(_created).Where(key => topology.StageOf(Slot.Of(key)) == MoveStage.ReadOld))
            {
                var slot = Slot.Of(key);
                foreach (var gainer in topology.GainingOf(slot).Except(topology.OwnersOf(slot)))
                {
                    isCopied &= await CopyAsync(topology, key, gainer);
                }
            }

            // A node that has not heard of a move for long would hold it up for ever.
            Follow(cluster.Nodes[random.Next(5)], topology);
            var ids = cluster.Nodes.Select(node => node.Id).ToArray();
            return new MoveFacts
            {
                AsOf = topology.Epoch,
                Knowing = isCopied ? ids.ToDictionary(id => id, _ => SlotSet.All()) : new Dictionary<NodeId, SlotSet>(),
                Acknowledged = cluster.Nodes.ToDictionary(node => node.Id, node => node.Engine.Snapshot.Epoch.Number),
            };
        }

        private async Task<bool> CopyAsync(Topology topology, Key key, NodeId gainer)
        {
            var slot = Slot.Of(key);
            var epoch = new Epoch(topology.Epoch.Lineage, topology.SinceOf(slot));
            var merged = Toystore.Core.Versions.Container.Empty;
            var sources = 0;
            foreach (var owner in topology.OwnersOf(slot))
            {
                if (
                    sources < 2
                    && await Of(gainer).Network.CallAsync(owner, epoch, new PeerRequest.ReadContainer(key), Soon(), CancellationToken.None)
                        is PeerReply.Held { Unknowing: false } held
                )
                {
                    merged = merged.Merge(held.Container);
                    sources++;
                }
            }

            var store = new PeerRequest.Store(key, merged, Durability.Fsync, TellHigher: false, Completes: true);
            var from = Of(topology.OwnersOf(slot)[0]).Network;
            var reply = await from.CallAsync(gainer, epoch, store, Soon(), CancellationToken.None);
            if (reply is PeerReply.Stale(var stamp))
            {
                reply = await from.CallAsync(gainer, epoch, store with { Stamp = stamp }, Soon(), CancellationToken.None);
            }

            return sources == 2 && reply is PeerReply.Stored;
        }

        private TestNode Of(NodeId id) => cluster.Nodes.Single(node => node.Id == id);

        private Deadline Soon() => Deadline.After(TimeSpan.FromSeconds(1), cluster.Time);

        private async Task ClientAsync(int client)
        {
            for (var i = 0; !_isOver; i++)
            {
                await cluster.PassAsync(random.Next(25));
                var at = cluster[random.Next(5)];
                var key = _written[random.Next(_written.Length)];
                switch (random.Next(4))
                {
                    case 0 when _seen[key].Count < 60:
                        var text = string.Create(CultureInfo.InvariantCulture, $"{client}.{i}");
                        if (await at.PutAsync(key, TestCluster.Value(text)) is WriteOutcome.Done)
                        {
                            _seen[key].Add(text);
                            _writes++;
                        }

                        break;
                    case 1:
                        await CreateAsync(
                            at,
                            _created[random.Next(_created.Length)],
                            string.Create(CultureInfo.InvariantCulture, $"{client}.{i}")
                        );
                        break;
                    default:
                        await ReadAsync(at, key);
                        break;
                }
            }
        }

        private async Task CreateAsync(IToystore at, Key key, string text)
        {
            if (
                await at.PutAsync(key, TestCluster.Value(text), new WriteOptions { Precondition = new Precondition.Absent() })
                is WriteOutcome.Done
            )
            {
                _winners[key] = _winners.GetValueOrDefault(key) + 1;
                Assert.True(_winners[key] == 1, $"{key} was created twice");
            }
        }

        private async Task ReadAsync(IToystore at, Key key)
        {
            string[] before = [.. _seen[key]];
            var outcome = await at.GetAsync(key);
            if (outcome is ReadOutcome.Found found)
            {
                var values = found.Values.Select(value => Encoding.UTF8.GetString(value.Bytes.Span)).ToArray();
                Assert.Equal(values.Length, values.Distinct().Count());
                Assert.Empty(before.Except(values));
                _seen[key].UnionWith(values);
                _reads++;
            }
            else if (outcome is ReadOutcome.NotFound)
            {
                Assert.Empty(before);
            }
            else
            {
                Assert.IsType<ReadOutcome.Unavailable>(outcome);
            }
        }
    }
}
