using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Rounds;

/// <summary>Three nodes, N = 3, R = W = 2: work for many slots that the first node leads.</summary>
public sealed class SharedRoundTests
{
    private const int Count = 12;
    private static readonly WriteOptions IfAbsent = new() { Precondition = new Precondition.Absent() };

    [Fact]
    public void Atomic_operations_of_many_slots_take_two_messages_to_each_owner() =>
        Run(
            async (cluster, keys) =>
            {
                await Task.WhenAll(keys.Select(key => cluster.AskAsync(0, $"getdel {key}")));
                await cluster.PassAsync(1000);
                cluster.Fabric.Sent.Clear();
                var commands = keys[1..].Select(key => cluster.AskAsync(0, $"incr {key}")).ToList();
                Assert.IsType<WriteOutcome.Done>(await cluster[0].PutAsync(keys[0], TestCluster.Value("v"), IfAbsent));
                Assert.Equal(Enumerable.Repeat("1", Count - 1), await Task.WhenAll(commands));
                Assert.Equal(
                    [(VoteKind.Propose, Count), (VoteKind.Propose, Count), (VoteKind.Store, Count), (VoteKind.Store, Count)],
                    cluster
                        .Fabric.Sent.Select(static sent => Assert.IsType<PeerRequest.Votes>(sent.Request))
                        .Select(static votes => (votes.Kind, votes.Each.Length))
                );
            }
        );

    [Fact]
    public void In_a_fallback_a_slot_whose_records_no_disk_takes_fails_alone() =>
        Run(new ClusterShape(Members: 5, N: 5), async (cluster, keys) =>
        {
            cluster.Part(0, 1);
            cluster.Nodes.ForEach(node =>
                node.Store.Rule = batch =>
                    batch.Changes.ToArray().Any(change => change.Key.Key == keys[3]) ? StoreWrite.Full : StoreWrite.Done
            );
            var replies = await Task.WhenAll(keys.Select(key => cluster.AskAsync(0, $"sadd {key} a")));
            Assert.Equal(keys.Select(key => key == keys[3] ? "OOM" : "1"), replies);
        });

    [Fact]
    public void A_write_that_waits_for_all_owners_holds_up_no_other_slot() =>
        Run(
            async (cluster, keys) =>
            {
                cluster.Nodes[2].Store.HoldWrites();
                var atAll = cluster[0].PutAsync(keys[0], TestCluster.Value("v"), IfAbsent with { W = 3 }).AsTask();
                Assert.Equal("1", await cluster.AskAsync(0, $"incr {keys[1]}"));
                Assert.False(atAll.IsCompleted);
                cluster.Nodes[2].Store.ReleaseWrites();
                Assert.Equal(3, Assert.IsType<WriteOutcome.Done>(await atAll).Copies);
            }
        );

    [Fact]
    public void A_slot_that_has_to_load_a_collection_leaves_the_round() =>
        Run(
            async (cluster, keys) =>
            {
                await cluster.AskAsync(0, $"sadd {keys[0]} {new string('a', 3000)}"); // too large to be packed
                await cluster.StopAsync(0);
                await cluster.StartAsync(0);
                var disk = new TaskCompletionSource();
                cluster.Nodes[0].Store.Naming = () => disk.Task;
                var began = cluster.Time.GetTimestamp();
                var loading = cluster.AskAsync(0, $"scard {keys[0]}");
                Assert.Equal("1", await cluster.AskAsync(0, $"incr {keys[1]}"));
                Assert.InRange(cluster.Time.GetElapsedTime(began).TotalMilliseconds, 0, 150); // their shared batch waits briefly
                Assert.False(loading.IsCompleted);
                disk.SetResult();
                Assert.Equal("1", await loading);
            }
        );

    [Fact]
    public void Updates_and_commands_of_one_key_exclude_each_other() =>
        Run(
            async (cluster, keys) =>
            {
                var all = Enumerable
                    .Range(0, 30)
                    .Select(
                        Task (index) =>
                            index % 4 < 2
                                ? cluster.AskAsync(index % 3, $"incr {keys[0]}")
                                : cluster[index % 3].UpdateAsync(keys[0], new Update.Add(1)).AsTask()
                    );
                await Task.WhenAll(all);
                Assert.Equal("30", await cluster.ReadAsync(1, keys[0]));
            }
        );

    [Fact]
    public void Each_of_two_conditional_writes_of_a_key_is_stored_with_its_request_id() =>
        Run(
            async (cluster, keys) =>
            {
                await cluster.PutAsync(0, keys[0], "a");
                Guid[] ids = [new(1, 0, 0, new byte[8]), new(2, 0, 0, new byte[8])];
                cluster.Fabric.Sent.Clear();
                var puts = ids.Select(id =>
                    cluster[0]
                        .PutAsync(
                            keys[0],
                            TestCluster.Value("b"),
                            new WriteOptions { Precondition = new Precondition.Present(), RequestId = id }
                        )
                        .AsTask()
                );
                Assert.All(await Task.WhenAll(puts), static outcome => Assert.IsType<WriteOutcome.Done>(outcome));
                var voted = cluster
                    .Fabric.Sent.Select(static sent => sent.Request)
                    .OfType<PeerRequest.Votes>()
                    .SelectMany(static votes => votes.Each)
                    .SelectMany(static question => question.Vote.Records)
                    .Select(static record => ContainerCodec.TryRead(record.Container, out var container, out _) ? container : null);
                Assert.Equal(ids, voted.Select(static container => container!.LastWrite!.RequestId!.Value).Distinct());
            }
        );

    private static void Run(Func<TestCluster, Key[], Task> scenario) => Run(new ClusterShape(), scenario);

    private static void Run(ClusterShape shape, Func<TestCluster, Key[], Task> scenario) => TestCluster.Run(shape, cluster =>
        {
            cluster.Fabric.Sent.Clear();
            return scenario(
                cluster,
                [.. Enumerable.Range(0, Count).Select(index => cluster.KeyWhere(static owners => owners[0] == 0, $"k{index}:"))]
            );
        });
}
