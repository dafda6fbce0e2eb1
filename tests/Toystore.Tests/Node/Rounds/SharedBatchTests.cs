using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Voting;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Rounds;

/// <summary>
/// Shared batches at their leader (docs/protocols/rounds.md), sent as node 4 would. Node 1 leads the keys a, b and c, which begin at 0.
/// Their next owners are nodes 2, 3 and 3. Node 0 is the hub, and owns none of them.
/// </summary>
public sealed class SharedBatchTests
{
    private const string Long = "for i = 1, 200000 do end return redis.call('incr', KEYS[1])";

    private readonly TaskCompletionSource _threads = new(); // long scripts run once it is set
    private TestCluster _cluster = null!;
    private Receipt _receipt = null!; // of the last batch
    private Key _a;
    private Key _b;
    private Key _c;

    [Fact]
    public void Jobs_of_many_slots_share_one_proposal_and_one_receipt() =>
        Run(async () =>
        {
            Assert.Equal("1 1 2 1", await SendAsync(Incr(_a), Incr(_b), Incr(_a), Incr(_c)));
            Assert.Equal(5, _cluster.Fabric.Sent.Count);
            var votes = Sent(VoteKind.Propose)[0].Each.Select(static question => question.Vote).ToList();
            Assert.Single(votes.DistinctBy(static vote => vote.Open!.Name));
            Assert.Single(votes.SelectMany(static vote => vote.Records), static record => Receipt.IsKey(record.Key));
        });

    [Fact]
    public void New_slots_share_one_election() =>
        Run(async () =>
        {
            Assert.Equal("1 1 1", await SendAsync(Incr(_a), Incr(KeyOf("d", 1, 2, 3)), Incr(KeyOf("e", 1, 3, 2))));
            Assert.Equal([2, 2], Sent(VoteKind.Promise).Select(static promise => promise.Each.Length));
        });

    [Theory]
    [InlineData(Long)]
    [InlineData("redis.call('incr', KEYS[1]) return redis.call('keys', '*')")]
    [InlineData("redis.call('incr', KEYS[1]) return redis.call('incr', 'elsewhere')")]
    public void A_job_that_would_wait_is_undone_and_skipped_with_the_later_jobs_of_its_slot(string script) =>
        Run(async () =>
        {
            Assert.Equal("1 alone again 1", await SendAsync(Incr(_a), Eval(script, _a), Incr(_a), Incr(_b)));
            Assert.Equal("1 alone again 1", await AskForReceiptAsync(1));
            Assert.Equal("1 1 0", await ValuesAsync());
        });

    [Theory]
    [InlineData(false, "alone 1 2 1")]
    [InlineData(true, "alone again again 1")]
    public void A_skipped_job_holds_back_its_client_if_all_slots_are_ordered(bool ordersAll, string replies) =>
        Run(
            async () =>
            {
                var one = new ClientState();
                var other = new ClientState();
                var third = new ClientState();
                Assert.Equal(
                    replies,
                    await SendAsync(Eval(Long, _a) with { Client = one }, Incr(_b, one), Incr(_b, other), Incr(_c, third))
                );
            },
            ordersAll ? CommandOrder.All : CommandOrder.Slot
        );

    [Fact]
    public void A_large_read_stays_out_of_the_receipt() =>
        Run(async () => Assert.Equal("1 alone", await SendAsync(Incr(_a), Eval("return string.rep('x', 40000)", _b))));

    [Fact]
    public void A_script_without_keys_does_not_keep_the_hub_from_borrowing() =>
        Run(async () =>
            Assert.Equal(
                "1 1 7",
                await SendAsync(0, LeaderRole.Borrower, Incr(_a), Incr(_b), new Job([Words.Of("eval", "return 7", 0).Kept()]))
            )
        );

    [Fact]
    public void Two_owners_that_each_need_a_slot_of_the_other_do_not_wait_for_each_other() =>
        Run(async () =>
        {
            _cluster.Isolate(1);
            await _cluster.PassAsync(1000);
            Assert.Equal(("1", "1"), (await SendAsync(3, LeaderRole.Owner, Incr(_a)), await SendAsync(2, LeaderRole.Owner, Incr(_b))));
            var both = Task.WhenAll(SendAsync(2, LeaderRole.Owner, Incr(_a), Incr(_b)), SendAsync(3, LeaderRole.Owner, Incr(_b), Incr(_a)));
            await _cluster.PassAsync(100);
            Assert.True(both.IsCompleted);
        });

    [Fact]
    public void A_slot_with_other_owners_goes_alone() =>
        Run(async () =>
            Assert.Equal("1 alone alone 1", await SendAsync(Incr(_a), Incr(KeyOf("d", 1, 2, 4)), Incr(KeyOf("e", 2, 3, 4)), Incr(_b)))
        );

    [Fact]
    public void A_batch_is_redirected_only_if_all_its_slots_are_led_elsewhere() =>
        Run(async () =>
        {
            await _cluster.ExecAsync(0, $"incr {_a}", $"incr {_b}");
            Assert.Equal("to Hub", await SendAsync(Incr(_a), Incr(_b)));
            Assert.Equal("1 alone", await SendAsync(Incr(_c), Incr(_b)));
            Assert.Equal("alone again", await SendAsync(Incr(_b), Incr(_c))); // the receipt is in the first slot
            Assert.Equal("2 alone", await SendAsync(0, LeaderRole.Hub, Incr(_a), Incr(_c)));
            Assert.Equal("to Owner", await SendAsync(0, LeaderRole.Hub, Incr(_c)));
        });

    [Fact]
    public void A_batch_does_not_wait_long_behind_a_long_script() =>
        Run(async () =>
        {
            var script = _cluster.Nodes[1].Engine.Commands.RunAsync(Eval(Long, _b));
            await _cluster.PassAsync(20);
            var batch = SendAsync(Incr(_a), Incr(_b));
            await _cluster.PassAsync(150);
            Assert.True(batch.IsCompleted);
            Assert.Equal(("again alone", "1"), (await batch, await _cluster.AskAsync(4, $"incr {_a}")));
            _threads.SetResult();
            Assert.Equal("1", Asking.Text(await script));
        });

    [Fact]
    public void A_differing_digest_costs_no_ballot() =>
        Run(async () =>
        {
            await SetWithoutLeaderAsync(_b, "100");
            Assert.Equal("", await SendAsync(Incr(_a), Eval(Long, _c), Incr(_b)));
            Assert.Equal("1 101 1", await SendAsync(Incr(_a), Incr(_b), Incr(_c)));
            Assert.Empty(Sent(VoteKind.Promise));
        });

    [Fact]
    public void The_votes_of_a_proposal_that_one_slot_has_refused_are_never_recovered() =>
        Run(async () =>
        {
            await SetWithoutLeaderAsync(_b, "100");
            Assert.Equal("", await SendAsync(Incr(_a), Incr(_b), Incr(_c)));
            _cluster.Crash(1);
            Assert.NotNull(_cluster.Nodes[2].Engine.Votes.VoteOf(Slot.Of(_a)).Open);
            Assert.Equal("0 100 0", await ValuesAsync());
        });

    [Fact]
    public void A_proposal_carries_no_read_digests_while_an_owner_is_unreachable() =>
        Run(async () =>
        {
            _cluster.Crash(3);
            await SendAsync(Incr(_a), Incr(_b));
            await _cluster.PassAsync(1000);
            _cluster.Fabric.Sent.Clear();
            Assert.Equal("2 2", await SendAsync(Incr(_a), Incr(_b)));
            Assert.Empty(Sent(VoteKind.Propose).SelectMany(static votes => votes.Each).SelectMany(static question => question.Digests));
        });

    [Theory]
    [InlineData(true, 1)]
    [InlineData(true, 3)]
    [InlineData(false, 3)]
    public void The_next_owners_recover_a_proposal_whole_without_the_hub(bool isChosen, int askedAtOnce) =>
        Run(async () =>
        {
            _cluster.Lose(1, isChosen ? VoteKind.Store : VoteKind.Propose, 2, 3);
            _ = SendAsync(Incr(_a), Incr(_b), Incr(_c));
            await _cluster.PassAsync(50);
            _cluster.Crash(1);
            var asked = Task.WhenAll(new[] { _c, _b, _a }[..askedAtOnce].Select(key => _cluster.AskAsync(4, $"incrby {key} 0")));
            await _cluster.PassAsync(900); // before any owner asks for a recovery itself
            Assert.True(asked.IsCompleted);
            Assert.All(await asked, value => Assert.Equal(isChosen ? "1" : "0", value));
            Assert.Equal(isChosen ? ("1 1 1", "1 1 1") : ("", "0 0 0"), (await AskForReceiptAsync(2), await ValuesAsync()));
            Assert.Empty(Sent(VoteKind.Lend));
            Assert.DoesNotContain(Sent(VoteKind.Promise), promise => promise.Leader == _cluster.Nodes[3].Id && HasSlotOf(promise, _a));
        });

    [Fact]
    public void A_leader_completes_its_own_interrupted_proposal() =>
        Run(async () =>
        {
            _cluster.Lose(1, VoteKind.Store, 2, 3);
            var batch = SendAsync(Incr(_a), Incr(_b), Incr(_c));
            await _cluster.PassAsync(50);
            _cluster.Heal();
            Assert.Equal(("1 1 1", "1 1 1"), (await batch, await ValuesAsync()));
            Assert.Empty(Sent(VoteKind.Lend));
        });

    [Fact]
    public void The_hub_runs_plain_commands_and_jobs_of_any_slots_in_order_and_keeps_their_loans() =>
        Run(async () =>
        {
            var other = KeyOf("d", 4, 0, 2);
            Job[] jobs = [JobOf($"set {_a} 5"), Incr(other), Incr(_a), JobOf($"get {_a}"), JobOf($"del {other}")];
            for (var minutes = 0; minutes <= 12; minutes += 6)
            {
                Assert.Equal("OK 1 6 6 1", await SendAsync(0, LeaderRole.Borrower, jobs));
                await _cluster.PassAsync(6 * 60_000);
            }

            Assert.Equal(2, Sent(VoteKind.Lend).Count);
        });

    [Fact]
    public void A_script_cannot_forge_the_reply_of_a_skipped_job() =>
        Assert.Equal(
            [true, false],
            JobCodec
                .DecodeReplies(
                    JobCodec.Encode([Reply.SendAgain.Instance, new Reply.Error("TRYAGAIN The leader did not get to this request.")])
                )!
                .Select(static reply => reply is Reply.Skipped)
        );

    private static Job JobOf(string request) => new([Asking.WordsOf(request)]);

    private static Job Incr(Key key, ClientState? client = null) => JobOf($"incr {key}") with { Client = client };

    private static Job Eval(string script, Key key) => new([Words.Of("eval", script, 1, key).Kept()]);

    private static bool HasSlotOf(PeerRequest.Votes votes, Key key) => Array.Exists(votes.Each, question => question.Slot == Slot.Of(key));

    private static string TextOf(ReadOnlyMemory<byte> replies) =>
        string.Join(
            ' ',
            JobCodec
                .DecodeReplies(replies)!
                .Select(static reply =>
                    reply is Reply.SendAgain ? "again"
                    : reply is Reply.SendAlone ? "alone"
                    : Asking.Text(reply)
                )
        );

    private Key KeyOf(string prefix, params int[] owners) => _cluster.KeyWhere(found => found.SequenceEqual(owners), prefix);

    private List<PeerRequest.Votes> Sent(VoteKind kind) =>
        [.. _cluster.Fabric.Sent.Select(static sent => sent.Request).OfType<PeerRequest.Votes>().Where(votes => votes.Kind == kind)];

    private async Task<string> ValuesAsync() =>
        string.Join(' ', await Task.WhenAll(new[] { _a, _b, _c }.Select(key => _cluster.AskAsync(4, $"incrby {key} 0"))));

    private async Task SetWithoutLeaderAsync(Key key, string text)
    {
        _cluster.Cut(2, 1);
        _cluster.Nodes[1].Store.Rule = static _ => StoreWrite.Overloaded;
        var options = new WriteOptions { Policy = ConflictPolicy.LastWriteWins };
        Assert.IsType<WriteOutcome.Done>(await _cluster[2].PutAsync(key, TestCluster.Value(text), options));
        await _cluster.PassAsync(5);
        _cluster.Nodes[1].Store.Rule = static _ => StoreWrite.Done;
        _cluster.Heal();
    }

    private Task<string> SendAsync(params Job[] jobs) => SendAsync(1, LeaderRole.Owner, jobs);

    private async Task<string> SendAsync(int to, LeaderRole role, params Job[] jobs)
    {
        var key = Receipt.KeyOf(jobs[0].OnlySlot!.Value, sender: 7);
        _receipt = new Receipt(key, Receipt.NumberOf(_cluster.Nodes[4].Clock.GetUtcNow()));
        return await CallAsync(to, role, new JobBatch(jobs, IsToFallback: false) { IsShared = true, Receipt = _receipt }) switch
        {
            PeerReply.Ran(var replies) => TextOf(replies),
            PeerReply.Redirected(var redirect) => $"to {redirect.Role}",
            var other => $"{other}",
        };
    }

    private async Task<string> AskForReceiptAsync(int leader)
    {
        var reply = await CallAsync(leader, LeaderRole.Owner, new JobBatch([Receipt.ToAsk()], IsToFallback: false) { Receipt = _receipt });
        return reply is PeerReply.Ran(var bytes) && JobCodec.DecodeReplies(bytes) is [Reply.Bulk(var kept)] ? TextOf(kept) : $"{reply}";
    }

    private async Task<PeerReply> CallAsync(int to, LeaderRole role, JobBatch batch)
    {
        var sender = _cluster.Nodes[4];
        var leader = _cluster.Nodes[to].Id;
        var request = new PeerRequest.ToLeader(leader, role, new PeerRequest.RunJobs(_receipt.Slot, JobCodec.Encode(batch)));
        var deadline = Deadline.After(TimeSpan.FromSeconds(2), sender.Clock);
        return await sender.Network.CallAsync(leader, sender.Engine.Snapshot.Epoch, request, deadline, CancellationToken.None);
    }

    private void Run(Func<Task> scenario, CommandOrder order = CommandOrder.Slot) =>
        TestCluster.Run(
            VotingWorld.Five with
            {
                Settings = new ClusterSettings(order, WithoutMajority.Merge),
                Seams = seams => seams with { RunAside = RunAsideAsync },
            },
            async cluster =>
            {
                _cluster = cluster;
                _a = KeyOf("a", 1, 2, 3);
                _b = KeyOf("b", 1, 3, 2);
                _c = KeyOf("c", 1, 3, 2);
                Assert.Equal("0 0 0", await ValuesAsync());
                await cluster.PassAsync(1000);
                cluster.Fabric.Sent.Clear();
                await scenario();
            }
        );

    private async Task RunAsideAsync(Action action)
    {
        await _threads.Task;
        action();
    }
}
