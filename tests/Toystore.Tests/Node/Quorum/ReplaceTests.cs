using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Peers.Messages;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Quorum;

public sealed class ReplaceTests
{
    private static readonly Toystore.Core.Key Key = "new:k";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_later_of_two_writes_through_any_two_nodes_is_the_only_value(bool isLocal) =>
        TestCluster.Run(LogWorld.Five with { Set = options => options.LocalPrefixes = isLocal ? ["new:"] : [] }, async cluster =>
        {
            for (var write = 0; write < 25; write++)
            {
                await cluster.PutAsync(write % 5, Key, $"v{write}");
                await cluster.PutAsync(write / 5, Key, $"w{write}");
                for (var node = 0; node < 5; node++)
                {
                    Assert.Equal($"w{write}", await cluster.ReadAsync(node, Key, r: 3));
                }
            }
        });

    [Fact]
    public void Both_sides_of_a_partition_keep_what_they_wrote() => Dynamo.Run(new ClusterShape(W: 1), async cluster =>
        {
            await cluster.PutAsync(0, Key, "before");
            cluster.Isolate(0);
            await cluster.PutAsync(0, Key, "left");
            await cluster.PutAsync(1, Key, "right");
            cluster.Heal();
            var both = Assert.IsType<ReadOutcome.Found>(await cluster[2].GetAsync(Key, new ReadOptions { R = 3 }));
            Assert.Equal(2, both.Values.Count);
            await cluster.PutAsync(2, Key, "merged", both.Context);
            Assert.Equal("merged", await cluster.ReadAsync(0, Key, r: 3));
        });

    // The retry's coordinator has read the sibling, but has not replaced it.
    [Fact]
    public void The_context_returned_by_a_retry_does_not_cover_siblings() => Dynamo.Run(new ClusterShape(W: 1), async cluster =>
        {
            var same = new WriteOptions { RequestId = new Guid("00000000-0000-0000-0000-000000000007") };
            cluster.Isolate(0);
            Assert.IsType<WriteOutcome.Done>(await cluster[0].PutAsync(Key, TestCluster.Value("mine"), same));
            await cluster.PutAsync(1, Key, "yours");
            cluster.Heal();
            Assert.Equal(2, Assert.IsType<ReadOutcome.Found>(await cluster[0].GetAsync(Key, new ReadOptions { R = 3 })).Values.Count);
            var retried = Assert.IsType<WriteOutcome.Done>(await cluster[0].PutAsync(Key, TestCluster.Value("mine"), same));
            await cluster.PutAsync(0, Key, "next", retried.Context);
            var found = Assert.IsType<ReadOutcome.Found>(await cluster[2].GetAsync(Key, new ReadOptions { R = 3 }));
            Assert.Equal(["next", "yours"], found.Values.Select(value => System.Text.Encoding.UTF8.GetString(value.Bytes.Span)).Order());
        });

    [Fact]
    public void A_retry_through_another_owner_does_not_replace_newer_siblings() => Dynamo.Run(new ClusterShape(W: 1), async cluster =>
        {
            var same = new WriteOptions { RequestId = new Guid("00000000-0000-0000-0000-000000000007") };
            cluster.Isolate(0);
            Assert.IsType<WriteOutcome.Done>(await cluster[0].PutAsync(Key, TestCluster.Value("mine"), same));
            await cluster.PutAsync(1, Key, "yours");
            cluster.Heal();
            Assert.IsType<WriteOutcome.Done>(await cluster[1].PutAsync(Key, TestCluster.Value("mine"), same));
            var found = Assert.IsType<ReadOutcome.Found>(await cluster[2].GetAsync(Key, new ReadOptions { R = 3 }));
            Assert.Equal(["mine", "yours"], found.Values.Select(value => System.Text.Encoding.UTF8.GetString(value.Bytes.Span)).Order());
        });

    // As `toystore import` retries: the answer to its first try was lost, and somebody has edited the value since.
    [Fact]
    public void A_last_write_with_a_context_replaces_nothing_newer() =>
        TestCluster.Run(async cluster =>
        {
            var before = TestCluster.ContextOf(await cluster[0].GetAsync(Key));
            var imported = await cluster.PutAsync(0, Key, "imported");
            await cluster.PutAsync(1, Key, "edited", imported);
            Assert.IsType<WriteOutcome.Done>(
                await cluster[2]
                    .PutAsync(
                        Key,
                        TestCluster.Value("imported"),
                        new WriteOptions { Policy = ConflictPolicy.LastWriteWins, Context = before }
                    )
            );
            var found = Assert.IsType<ReadOutcome.Found>(await cluster[0].GetAsync(Key, new ReadOptions { R = 3 }));
            Assert.Contains(found.Values, value => value.Bytes.Span.SequenceEqual("edited"u8));
        });

    // The owners report a value that is too large to arrive in time.
    [Fact]
    public void A_delete_is_not_done_while_a_value_that_it_should_remove_cannot_be_seen() =>
        Dynamo.Run(async cluster =>
        {
            cluster.Isolate(0);
            await cluster.PutAsync(1, Key, "large", w: 2);
            cluster.Heal();
            foreach (var owner in (int[])[1, 2])
            {
                cluster.Link(0, owner).Rule = static request => request is PeerRequest.ReadContainer ? Passage.LoseReply : Passage.Deliver;
            }

            Assert.Equal(NotDoneReason.Unavailable, Assert.IsType<WriteOutcome.NotDone>(await cluster[0].DeleteAsync(Key)).Reason);
            cluster.Heal();
            Assert.IsType<WriteOutcome.Done>(await cluster[0].DeleteAsync(Key));
            Assert.Equal("-", await cluster.ReadAsync(2, Key, r: 3));
        });

    [Fact]
    public void A_write_with_a_context_replaces_only_the_versions_in_it() =>
        TestCluster.Run(async cluster =>
        {
            var empty = TestCluster.ContextOf(await cluster[0].GetAsync(Key));
            var one = await cluster.PutAsync(0, Key, "one");
            await cluster.PutAsync(1, Key, "two", empty);
            await cluster.PutAsync(2, Key, "three", one);
            var found = Assert.IsType<ReadOutcome.Found>(await cluster[0].GetAsync(Key));
            Assert.Equal(["two", "three"], found.Values.Select(value => System.Text.Encoding.UTF8.GetString(value.Bytes.Span)));
        });

    [Fact]
    public void A_delete_removes_all_values_and_leaves_no_record_for_a_missing_key() =>
        TestCluster.Run(async cluster =>
        {
            Assert.IsType<WriteOutcome.Done>(await cluster[0].DeleteAsync(Key));
            Assert.All(cluster.Nodes, node =>
                Assert.DoesNotContain(node.Store.Asked, asked => asked.Batch.Changes[0].Key.Area == Toystore.Storage.StoreArea.Data)
            );
            await cluster.PutAsync(0, Key, "a");
            Assert.IsType<WriteOutcome.Done>(await cluster[1].DeleteAsync(Key));
            Assert.Equal("-", await cluster.ReadAsync(2, Key, r: 3));
        });

    // Redis commands write this way.
    [Fact]
    public void A_last_write_leaves_no_siblings() =>
        TestCluster.Run(async cluster =>
        {
            var options = new WriteOptions { Policy = ConflictPolicy.LastWriteWins };
            for (var node = 0; node < 3; node++)
            {
                Assert.IsType<WriteOutcome.Done>(await cluster[node].PutAsync(Key, TestCluster.Value($"v{node}"), options));
                Assert.Equal($"v{node}", await cluster.ReadAsync((node + 1) % 3, Key, r: 3));
            }
        });

    [Fact]
    public void A_silent_owner_does_not_keep_a_write_from_replacing_the_values_of_the_others() =>
        Dynamo.Run(new ClusterShape(W: 1), async cluster =>
        {
            await cluster.PutAsync(1, Key, "old", w: 3);
            await cluster.PutAsync(1, Key, "new", TestCluster.ContextOf(await cluster[1].GetAsync(Key)), w: 2);
            cluster.Isolate(2);
            await cluster.PutAsync(0, Key, "newest");
            Assert.Equal("newest", await cluster.ReadAsync(1, Key, r: 2));
        });

    [Fact]
    public void The_retry_of_an_unknown_write_does_not_replace_a_write_that_built_on_it() =>
        Dynamo.Run(async cluster =>
        {
            await cluster.PutAsync(0, Key, "before");
            cluster.Link(0, 1).Rule = static request => request is PeerRequest.Store ? Passage.LoseRequest : Passage.Deliver;
            cluster.Link(0, 2).Rule = static request => request is PeerRequest.Store ? Passage.LoseReply : Passage.Deliver;
            var options = new WriteOptions
            {
                RequestId = Guid.NewGuid(),
                Sloppy = false,
                Timeout = TimeSpan.FromMilliseconds(200),
            };
            var unknown = Assert.IsType<WriteOutcome.Unknown>(await cluster[0].PutAsync(Key, TestCluster.Value("first"), options));
            cluster.Heal();
            await cluster.PutAsync(2, Key, "later", TestCluster.ContextOf(await cluster[2].GetAsync(Key)));

            // Another owner coordinates the retry, and has heard of the first try only that it was replaced.
            Assert.IsType<WriteOutcome.Done>(
                await cluster[1].PutAsync(Key, TestCluster.Value("first"), options with { Context = Assert.NotNull(unknown.Context) })
            );
            var found = Assert.IsType<ReadOutcome.Found>(await cluster[0].GetAsync(Key, new ReadOptions { R = 3 }));
            Assert.Contains(found.Values, value => value.Bytes.Span.SequenceEqual("later"u8));
        });

    // The other owners hold another value, and one of them says so with a digest before it is known that the last one does not answer.
    [Fact]
    public void The_value_of_one_owner_is_replaced_even_if_another_is_unreachable() => Dynamo.Run(new ClusterShape(W: 1), async cluster =>
        {
            await cluster.PutAsync(0, Key, "old", w: 3);
            cluster.Isolate(0);
            await cluster.PutAsync(1, Key, "new", TestCluster.ContextOf(await cluster[1].GetAsync(Key)), w: 2);
            cluster.Link(0, 1).Rule = static _ => Passage.Deliver; // and nobody brings it what it has missed
            await cluster.PutAsync(0, Key, "newest");
            cluster.Heal();
            Assert.Equal("newest", await cluster.ReadAsync(2, Key, r: 3));
        });

    [Fact]
    public void Owners_that_are_overloaded_for_a_moment_are_asked_again() =>
        Dynamo.Run(async cluster =>
        {
            await MissAsync(cluster, "old");
            cluster.Link(0, 1).Rule = cluster.Link(0, 2).Rule = static request => IsQuestion(request) ? Passage.Overload : Passage.Deliver;
            var writing = cluster.PutAsync(0, Key, "new");
            await cluster.PassAsync(20);
            cluster.Heal();
            await writing;
            Assert.Equal("new", await cluster.ReadAsync(2, Key, r: 3));
        });

    [Fact]
    public void Owners_that_stay_overloaded_are_asked_a_few_times_and_the_write_goes_on() =>
        Dynamo.Run(async cluster =>
        {
            await MissAsync(cluster, "old");
            cluster.Link(0, 1).Rule = cluster.Link(0, 2).Rule = static request => IsQuestion(request) ? Passage.Overload : Passage.Deliver;
            cluster.Fabric.Sent.Clear();
            await cluster.PutAsync(0, Key, "new");
            await cluster.PassAsync(5000);
            Assert.InRange(cluster.Fabric.Sent.Count(sent => IsQuestion(sent.Request)), 4, 40);
        });

    [Fact]
    public void Owners_whose_disks_fail_for_a_moment_are_asked_again() =>
        Dynamo.Run(async cluster =>
        {
            await MissAsync(cluster, "old");
            cluster.Nodes[1].Store.MakeUnreadable(Key);
            cluster.Nodes[2].Store.MakeUnreadable(Key);
            var writing = cluster.PutAsync(0, Key, "new");
            await cluster.PassAsync(20);
            cluster.Nodes[1].Store.MakeReadable(Key);
            cluster.Nodes[2].Store.MakeReadable(Key);
            await writing;
            cluster.Heal();
            Assert.Equal("new", await cluster.ReadAsync(2, Key, r: 3));
        });

    // The read gives up on its quorum before the only possible answer arrives.
    [Fact]
    public void The_last_owner_that_can_answer_is_waited_for() =>
        Dynamo.Run(async cluster =>
        {
            await MissAsync(cluster, "old");
            cluster.Nodes[0].Store.MakeUnreadable(Key);
            cluster.Link(0, 1).Delay = static () => TimeSpan.FromMilliseconds(20);
            cluster.Link(0, 2).Rule = _ =>
            {
                cluster.Nodes[0].Store.MakeReadable(Key);
                return Passage.Refuse;
            };
            await cluster.PutAsync(0, Key, "new");
            cluster.Heal();
            Assert.Equal("new", await cluster.ReadAsync(2, Key, r: 3));
        });

    [Fact]
    public void Another_owner_is_asked_if_the_container_behind_a_digest_does_not_come() =>
        Dynamo.Run(async cluster =>
        {
            await MissAsync(cluster, "old");
            var containers = 0;
            cluster.Link(0, 1).Rule = cluster.Link(0, 2).Rule = request =>
                request is PeerRequest.ReadContainer && containers++ == 0 ? Passage.LoseReply : Passage.Deliver;
            await cluster.PutAsync(0, Key, "new");
            cluster.Heal();
            Assert.Equal("new", await cluster.ReadAsync(2, Key, r: 3));
        });

    // All three owners are needed. One sends a digest that differs, and then the other turns out to be away.
    [Fact]
    public void A_delete_is_done_if_the_container_behind_a_digest_comes_later() => Dynamo.Run(new ClusterShape(W: 1), async cluster =>
        {
            await MissAsync(cluster, "old");
            cluster.Link(0, 2).Rule = static _ => Passage.LoseRequest;
            Assert.IsType<WriteOutcome.Done>(await cluster[0].DeleteAsync(Key));
            cluster.Heal();
            Assert.Equal("-", await cluster.ReadAsync(2, Key, r: 3));
        });

    // The clock of its coordinator is behind the marks of the others, who take only the second try.
    [Theory]
    [InlineData("new:k")]
    [InlineData("key-with-siblings")]
    public void A_write_that_is_minted_again_replaces_nothing_that_has_come_since_its_first_try(string key) =>
        Dynamo.Run(async cluster =>
        {
            var empty = TestCluster.ContextOf(await cluster[0].GetAsync(key));
            var mark = HybridTime.At(UnixTime.From(cluster.Time.GetUtcNow()) + TimeSpan.FromMinutes(1));
            foreach (var other in (int[])[1, 2])
            {
                Assert.True(await cluster.Nodes[other].Engine.Marks.RaiseAsync(mark));
                var link = cluster.Link(0, other);
                link.Rule = request =>
                {
                    if (request is PeerRequest.Store)
                    {
                        link.Hold();
                    }

                    return Passage.Deliver;
                };
            }

            var writing = cluster[0].PutAsync(key, TestCluster.Value("mine"));
            await cluster.PassAsync(50);
            await cluster.PutAsync(1, key, "yours", empty);
            cluster.Heal();
            Assert.IsType<WriteOutcome.Done>(await writing);
            var found = Assert.IsType<ReadOutcome.Found>(await cluster[2].GetAsync(key, new ReadOptions { R = 3 }));
            Assert.Equal(["mine", "yours"], found.Values.Select(value => System.Text.Encoding.UTF8.GetString(value.Bytes.Span)).Order());
        });

    private static bool IsQuestion(PeerRequest request) => request is PeerRequest.ReadDigest or PeerRequest.ReadContainer;

    // Writes a value that the first node does not get: it can ask the others, and they cannot reach it.
    private static async Task MissAsync(TestCluster cluster, string text)
    {
        cluster.Isolate(0);
        await cluster.PutAsync(1, Key, text, w: 2);
        cluster.Link(0, 1).Rule = cluster.Link(0, 2).Rule = static _ => Passage.Deliver;
    }
}
