using System.Text;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Voting;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Requests;

/// <summary>
/// Plain requests beside rounds (docs/protocols/holds.md). Nodes 0 to 2 own the key, whose value is 1. Node 0 leads, and its clock is
/// ahead, so that a round which misses a write undoes it.
/// </summary>
public sealed class PlainOrderTests
{
    /// <summary>The client's node, an owner or not, and whether the request tries a batch first.</summary>
    public static TheoryData<int, bool> Paths =>
        new()
        {
            { 2, false },
            { 2, true },
            { 4, false },
            { 4, true },
        };

    [Theory]
    [MemberData(nameof(Paths))]
    public void A_free_key_needs_no_leader_and_no_more_messages_or_disk_writes_than_below_level_7(int node, bool isBatched)
    {
        Assert.Equal(CostAt(ClusterLevel.OfBallots), CostAt(ClusterLevel.OfOneOrder));

        (int Messages, int Writes) CostAt(int level)
        {
            var cost = default((int, int));
            Run(
                async (cluster, key) =>
                {
                    cluster.Nodes.ForEach(static each => each.Store.Asked.Clear());
                    Assert.Equal("OK", await SetAsync(cluster, node, key, "5", isBatched));
                    await cluster.PassAsync(10);
                    Assert.Equal("5", await GetAsync(cluster, node, key, isBatched));
                    Assert.DoesNotContain(cluster.Fabric.Sent, static sent => IsOfRound(sent.Request));
                    cost = (cluster.Fabric.Sent.Count, cluster.Nodes.Sum(static each => each.Store.Asked.Count));
                },
                VotingWorld.Five with
                {
                    Level = level,
                }
            );
            return cost;
        }
    }

    [Theory]
    [MemberData(nameof(Paths))]
    public void A_SET_of_a_held_key_follows_the_round(int node, bool isBatched)
    {
        foreach (var prefix in (string[])["key", "lww:", "new:"])
        {
            Run(
                async (cluster, key) =>
                {
                    var increment = await BeginSlowRoundAsync(cluster, key);
                    Assert.Equal(["OK", "2"], [await SetAsync(cluster, node, key, "50", isBatched), await increment]);
                    Assert.Equal("50", await GetAsync(cluster, 1, key));
                },
                prefix: prefix
            );
        }
    }

    [Theory]
    [MemberData(nameof(Paths))]
    public void A_GET_of_a_held_key_follows_the_round(int node, bool isBatched) =>
        Run(
            async (cluster, key) =>
            {
                var increment = await BeginSlowRoundAsync(cluster, key);
                Assert.Equal(["2", "2"], [await GetAsync(cluster, node, key, isBatched), await increment]);
            }
        );

    [Theory]
    [InlineData(2)]
    [InlineData(4)]
    public void An_applications_writes_of_a_held_key_follow_the_round_and_keep_their_type_W_and_context(int node) =>
        Run(
            async (cluster, key) =>
            {
                var increment = await BeginSlowRoundAsync(cluster, key);
                var written = await cluster[node].PutAsync(key, new Value("50"u8.ToArray(), "text/plain"), new WriteOptions { W = 3 });
                var done = Assert.IsType<WriteOutcome.Done>(written);
                var found = Assert.IsType<ReadOutcome.Found>(await cluster[1].GetAsync(key));
                Assert.Equal(
                    ("2", "50", "text/plain", 3),
                    (await increment, TestCluster.Text(found), found.Values[0].ContentType, done.Copies)
                );
                var unchanged = new WriteOptions { Precondition = new Precondition.Unchanged(done.Context) };
                Assert.IsType<WriteOutcome.Done>(await cluster[node].PutAsync(key, TestCluster.Value("60"), unchanged));

                increment = await BeginSlowRoundAsync(cluster, key);
                Assert.IsType<WriteOutcome.Done>(await cluster[node].DeleteAsync(key));
                Assert.Equal("61", await increment);
                Assert.IsType<ReadOutcome.NotFound>(await cluster[1].GetAsync(key));
            },
            prefix: "lww:"
        );

    [Fact]
    public void A_write_that_keeps_siblings_does_not_wait_for_a_round() =>
        Run(
            async (cluster, key) =>
            {
                var increment = await BeginSlowRoundAsync(cluster, key);
                await cluster.PutAsync(2, key, "beside");
                Assert.False(increment.IsCompleted);
                await increment;
                Assert.Equal(2, Assert.IsType<ReadOutcome.Found>(await cluster[1].GetAsync(key)).Values.Count);
            }
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_round_waits_for_a_SET_that_has_asked(bool isBatched) =>
        Run(
            async (cluster, key) =>
            {
                Delay(cluster, 2, request => IsStore(request) ? 100 : 0);
                var set = SetAsync(cluster, 2, key, "50", isBatched);
                Assert.Equal(["51", "OK"], [await IncrementWithoutNode2Async(cluster, key), await set]);
            }
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_SET_that_a_round_has_stopped_waiting_for_is_unknown_and_is_not_minted_again(bool isBatched) =>
        Run(
            async (cluster, key) =>
            {
                Delay(cluster, 2, request => IsStore(request) ? 1200 : 0);
                var set = SetAsync(cluster, 2, key, "50", isBatched);
                Assert.Equal("2", await IncrementWithoutNode2Async(cluster, key));
                Assert.StartsWith("UNKNOWN", await set, StringComparison.Ordinal);
                Assert.Equal("2", await GetAsync(cluster, 1, key));
            }
        );

    [Fact]
    public void A_notice_does_not_count_if_its_answer_came_after_the_dot() =>
        Run(
            async (cluster, key) =>
            {
                // Node 0 is asked first. The question reaches it after the round, and before the write.
                cluster.Link(2, 1).Believed = PeerState.Suspect;
                Delay(cluster, 2, request => IsStore(request) ? 1400 : 0);
                Delay(cluster.Link(2, 0), request => request is PeerRequest.ReadLast ? 1300
                    : IsStore(request) ? 1400
                    : 1900);
                var set = SetAsync(cluster, 2, key, "50");
                Assert.Equal("2", await IncrementWithoutNode2Async(cluster, key));
                Assert.StartsWith("UNKNOWN", await set, StringComparison.Ordinal);
            }
        );

    [Fact]
    public void A_GET_does_not_show_a_write_that_a_round_has_missed() =>
        Run(
            async (cluster, key) =>
            {
                cluster.Part(2, 3);
                Assert.Equal("OK", await SetAsync(cluster, 2, key, "50"));
                cluster.Link(2, 0).Believed = cluster.Link(2, 1).Believed = cluster.Link(0, 2).Believed = null;
                Delay(cluster, 2, request => IsStore(request) ? 300 : 0);
                var get = GetAsync(cluster, 2, key);
                Assert.Equal(["2", "2"], [await IncrementWithoutNode2Async(cluster, key), await get]);
            }
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_SET_that_does_not_begin_keeps_no_round_waiting(bool isBatched) =>
        Run(
            async (cluster, key) =>
            {
                cluster.Nodes[2].Store.Rule = static _ => Toystore.Storage.StoreWrite.Overloaded;
                Assert.Equal("OK", await SetAsync(cluster, 2, key, "50", isBatched)); // through another owner
                await cluster.PassAsync(1);
                var began = cluster.Time.GetTimestamp();
                Assert.Equal("51", await cluster.AskAsync(0, $"incr {key}"));
                Assert.InRange(cluster.Time.GetElapsedTime(began).TotalMilliseconds, 0, 50);
            }
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_coordinator_whose_clock_is_below_the_marks_mints_above_them_at_once(bool isBatched) =>
        Run(
            async (cluster, key) =>
            {
                foreach (var node in cluster.Nodes[..2])
                {
                    node.Clock.Ahead = TimeSpan.FromHours(2);
                    await node.Engine.Marks.RaiseAsync(HybridTime.At(UnixTime.From(cluster.Time.GetUtcNow().AddHours(1))));
                }

                Assert.Equal("OK", await SetAsync(cluster, 2, key, "50", isBatched));
                Assert.Equal(2, cluster.Fabric.Sent.Count(static sent => IsStore(sent.Request)));
            }
        );

    [Theory]
    [MemberData(nameof(Paths))]
    public void Requests_ask_the_other_owners_while_one_has_just_restarted(int node, bool isBatched) =>
        Run(
            async (cluster, key) =>
            {
                cluster.Crash(2);
                await cluster.StartAsync(2);
                cluster.Lose(0, VoteKind.Propose, 1, 2); // no job could end
                Assert.Equal("OK", await SetAsync(cluster, node, key, "50", isBatched));
                Assert.Equal("50", await GetAsync(cluster, node, key, isBatched));
            }
        );

    [Theory]
    [MemberData(nameof(Paths))]
    public void A_key_that_was_held_when_a_partition_began_is_written_and_read_at_once(int node, bool isBatched) =>
        Run(
            async (cluster, key) =>
            {
                cluster.Lose(0, VoteKind.Store, 2);
                cluster.Lose(0, VoteKind.Propose, 1);
                Assert.Equal("2", await cluster.AskAsync(0, $"incr {key}"));
                Assert.True(
                    await cluster[2].GetAsync(key, new ReadOptions { IsOrdered = true }) is ReadOutcome.Unavailable { IsHeld: true }
                );
                cluster.Part(2, 4);
                var began = cluster.Time.GetTimestamp();
                Assert.Equal("OK", await SetAsync(cluster, node, key, "50", isBatched));
                Assert.Equal(1, Fallbacks(cluster));
                Assert.Equal("50", await GetAsync(cluster, node, key, isBatched));
                Assert.IsType<WriteOutcome.Done>(await cluster[node].DeleteAsync(key));
                Assert.InRange(cluster.Time.GetElapsedTime(began).TotalMilliseconds, 0, 10);
            },
            prefix: "lww:"
        );

    [Theory]
    [MemberData(nameof(Paths))]
    public void The_setting_refuse_ends_fallbacks_and_stale_reads_for_Redis_clients_only(int node, bool isBatched) =>
        Run(
            async (cluster, key) =>
            {
                Assert.Equal("OK", await SetAsync(cluster, node, key, "2", isBatched));
                await cluster.PassAsync(10);
                cluster.Part(2, 4);
                Assert.StartsWith("CLUSTERDOWN", await SetAsync(cluster, node, key, "50", isBatched), StringComparison.Ordinal);
                Assert.Equal("2", await cluster.ReadAsync(node, key));
                await cluster.PutAsync(node, key, "60");
                Assert.StartsWith("CLUSTERDOWN", await GetAsync(cluster, node, key, isBatched), StringComparison.Ordinal);
            },
            VotingWorld.Five with
            {
                Settings = new ClusterSettings(CommandOrder.Slot, WithoutMajority.Refuse),
                Set = static options => options.StaleReads = true,
            },
            "lww:"
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_owner_that_is_cut_off_does_not_fall_back_for_a_node_that_reaches_a_majority(bool isBatched) =>
        Run(
            async (cluster, key) =>
            {
                cluster.Cut(2, 0);
                cluster.Cut(2, 1);
                for (var value = 0; value < 20; value++)
                {
                    Assert.Equal("OK", await SetAsync(cluster, 4, key, $"{value}", isBatched));
                    Assert.Equal($"{value}", await GetAsync(cluster, 0, key));
                }

                Assert.Contains(cluster.Fabric.Sent, sent => sent.To == cluster.Nodes[2].Id && sent.Request is PeerRequest.CoordinateWrite);
                Assert.Equal(0, Fallbacks(cluster));
            }
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_GET_that_a_majority_has_answered_goes_to_the_leader_rather_than_be_stale(bool losesWriteBack) =>
        Run(
            async (cluster, key) =>
            {
                cluster.Link(2, 1).Rule = request =>
                    IsStore(request) || (request is PeerRequest.ReadContainer && !losesWriteBack) ? Passage.LoseRequest : Passage.Deliver;
                Assert.Equal("OK", await SetAsync(cluster, 2, key, "50"));
                cluster.Link(2, 0).Rule = static request => request is PeerRequest.OfKey ? Passage.Overload : Passage.Deliver;
                Assert.Equal(("50", 0), (await GetAsync(cluster, 2, key), cluster.Nodes[2].Engine.Counters.StaleReads));
            },
            VotingWorld.Five with
            {
                Set = static options => options.StaleReads = true,
            }
        );

    [Fact]
    public void A_slow_GET_does_not_apply_an_expiry_that_was_removed_in_time() =>
        Run(
            async (cluster, key) =>
            {
                cluster.Nodes[0].Clock.Ahead = default;
                Assert.Equal("OK", await SetAsync(cluster, 2, key, "50 px 150"));
                cluster.Link(2, 0).Delay = cluster.Link(2, 1).Delay = static () => TimeSpan.FromMilliseconds(100);
                var get = GetAsync(cluster, 2, key);
                await cluster.PassAsync(130);
                Assert.Equal(["1", "50"], [await cluster.AskAsync(0, $"persist {key}"), await get]);
            }
        );

    [Fact]
    public void A_round_that_passes_during_a_slow_question_does_not_make_the_SET_unknown() =>
        Run(
            async (cluster, key) =>
            {
                cluster.Crash(1);
                Delay(cluster.Link(2, 0), static request => request is PeerRequest.ReadLast ? 600 : 0);
                var set = SetAsync(cluster, 2, key, "50");
                Assert.Equal(["2", "OK", "50"], [await cluster.AskAsync(0, $"incr {key}"), await set, await GetAsync(cluster, 0, key)]);
            }
        );

    [Fact]
    public void An_applications_write_does_not_fall_back_because_the_leader_is_cut_off() =>
        Run(
            async (cluster, key) =>
            {
                cluster.Lose(0, VoteKind.Store, 2);
                cluster.Lose(0, VoteKind.Propose, 1);
                Assert.Equal("2", await cluster.AskAsync(0, $"incr {key}"));
                cluster.Link(0, 1).Rule = cluster.Link(0, 2).Rule = static _ => Passage.Refuse;
                var put = cluster.PutAsync(2, key, "50");
                await cluster.PassAsync(100);
                cluster.Heal();
                await put;
                Assert.Equal(("50", 0), (await GetAsync(cluster, 1, key), Fallbacks(cluster)));
            },
            prefix: "lww:"
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_SET_that_a_move_and_another_SET_overtake_is_done(bool isBatched) =>
        Run(
            async (cluster, key) =>
            {
                Delay(cluster, 2, request => IsStore(request) ? 50 : 0);
                var set = SetAsync(cluster, 2, key, "50", isBatched);
                await cluster.PassAsync(10);
                Assert.Equal("OK", await SetAsync(cluster, 0, key, "60"));
                cluster.FollowAll(cluster.Leaving(1));
                Assert.Equal(["OK", "60"], [await set, await GetAsync(cluster, 0, key)]);
            }
        );

    [Fact]
    public void A_slow_owner_is_no_reason_to_ask_a_stand_in() =>
        Run(
            async (cluster, key) =>
            {
                cluster.Crash(1);
                Assert.Equal("OK", await SetAsync(cluster, 2, key, "50"));
                Delay(cluster.Link(2, 0), static _ => 700);
                Assert.Equal("50", await GetAsync(cluster, 2, key));
                Assert.DoesNotContain(cluster.Fabric.Sent, static sent => sent.Request is PeerRequest.ReadKept);
            }
        );

    [Theory]
    [InlineData(1, 1)]
    [InlineData(3, 1)]
    [InlineData(3, 3)]
    [InlineData(5, 3)]
    [InlineData(5, 5)]
    public void A_healthy_cluster_refuses_nothing_because_clients_contend_for_a_key(int members, int copies) =>
        TestCluster.Run(
            new ClusterShape(members, copies, (copies / 2) + 1, (copies / 2) + 1) { Level = ClusterLevel.Newest },
            async cluster =>
            {
                var random = new Random(1);
                for (var link = 0; link < members * members; link++)
                {
                    cluster.Link(link / members, link % members).Delay = () => TimeSpan.FromMilliseconds(random.NextDouble() * 3);
                }

                await Task.WhenAll(Enumerable.Range(0, 12).Select(client => ContendAsync(cluster, client % members, random)));
                Assert.Equal(0, Fallbacks(cluster));
            }
        );

    private static async Task ContendAsync(TestCluster cluster, int node, Random random)
    {
        const string Hot = "lww:hot";
        for (var request = 0; request < 60; request++)
        {
            await cluster.PassAsync(random.Next(4 * request)); // from a key that is always held to one that is mostly free
            var reply = random.Next(8) switch
            {
                0 => await cluster.CallAsync(node, $"incr {Hot}"),
                1 => await cluster.CallAsync(node, $"del {Hot}"),
                2 => TextOf(await cluster[node].PutAsync(Hot, TestCluster.Value("7"))),
                3 or 4 => await GetAsync(cluster, node, Hot, isBatched: request % 2 == 0),
                _ => await SetAsync(cluster, node, Hot, "100", isBatched: request % 2 == 0),
            };
            Assert.Matches(@"^(OK|nil|\d+)$", reply);
        }
    }

    private static void Run(Func<TestCluster, Key, Task> scenario, ClusterShape? shape = null, string prefix = "key") =>
        TestCluster.Run(shape ?? VotingWorld.Five, async cluster =>
        {
            var key = cluster.KeyWhere(static owners => owners[0] == 0 && owners.Max() == 2, prefix);
            Assert.Equal("1", await cluster.AskAsync(0, $"incr {key}"));
            await cluster.PassAsync(250);
            cluster.Nodes[0].Clock.Ahead = TimeSpan.FromMilliseconds(400);
            cluster.Fabric.Sent.Clear();
            await scenario(cluster, key);
        });

    // Begins an INCR that is chosen, and whose records reach the other owners after 100 ms.
    private static async Task<Task<string>> BeginSlowRoundAsync(TestCluster cluster, Key key)
    {
        Delay(cluster, 0, static request => request is PeerRequest.Votes { Kind: VoteKind.Store } ? 100 : 0);
        var increment = cluster.AskAsync(0, $"incr {key}");
        await cluster.PassAsync(10);
        return increment;
    }

    private static async Task<string> IncrementWithoutNode2Async(TestCluster cluster, Key key)
    {
        cluster.Link(0, 2).Rule = static _ => Passage.Refuse;
        await cluster.PassAsync(30);
        return await cluster.AskAsync(0, $"incr {key}");
    }

    // Delays a node's requests to the owners by so many milliseconds.
    private static void Delay(TestCluster cluster, int from, Func<PeerRequest, int> delayOf)
    {
        foreach (var to in Enumerable.Range(0, 3).Where(to => to != from))
        {
            Delay(cluster.Link(from, to), delayOf);
        }
    }

    // A link asks for the delay of a request right after its rule. Answers take no time.
    private static void Delay(Link link, Func<PeerRequest, int> delayOf)
    {
        var next = 0;
        link.Delay = () => TimeSpan.FromMilliseconds(Interlocked.Exchange(ref next, 0));
        link.Rule = request =>
        {
            next = delayOf(request);
            return Passage.Deliver;
        };
    }

    private static bool IsStore(PeerRequest request) => request is PeerRequest.Store or PeerRequest.StorePlain;

    private static bool IsOfRound(PeerRequest request) => request is PeerRequest.RunJobs or PeerRequest.Votes or PeerRequest.ToLeader;

    private static long Fallbacks(TestCluster cluster) => cluster.Nodes.Sum(static node => node.Engine.Counters.Fallbacks);

    private static string TextOf(WriteOutcome outcome) => outcome is WriteOutcome.Done ? "OK" : Asking.Text(Errors.Of(outcome));

    private static async Task<string> SetAsync(TestCluster cluster, int node, Key key, string value, bool isBatched = false)
    {
        var batch = cluster.Nodes[node].Engine.BatchAfter(null);
        if (isBatched && batch.TryWrite(key, Encoding.UTF8.GetBytes(value)))
        {
            await batch.EndAsync();
            if (batch.OutcomeOf(0) is { } outcome)
            {
                return TextOf(outcome);
            }
        }

        return await cluster.CallAsync(node, $"set {key} {value}");
    }

    private static async Task<string> GetAsync(TestCluster cluster, int node, Key key, bool isBatched = false)
    {
        var (batch, buffer) = (cluster.Nodes[node].Engine.BatchAfter(null), new byte[1000]);
        if (isBatched && batch.TryRead(key, buffer, out var range) is not BatchRead.NotTaken and var read)
        {
            await batch.EndAsync();
            if (batch.IsConfirmed(0))
            {
                return batch.TryValueOf(0, out var sent) ? Asking.Text(Reply.OrNull(sent))
                    : read == BatchRead.Found ? Encoding.UTF8.GetString(buffer[range])
                    : "nil";
            }
        }

        return await cluster.CallAsync(node, $"get {key}");
    }
}
