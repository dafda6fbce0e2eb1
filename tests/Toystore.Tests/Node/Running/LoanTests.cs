using System.Text;
using Toystore.Calls;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Running;
using Toystore.Tests.Node.Backup;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Running;

/// <summary>Slots that go back and forth between the main log and the set logs (docs/protocols/loans.md).</summary>
public sealed class LoanTests
{
    private const int StayIsOver = 1500;

    [Fact]
    public void Each_owner_set_runs_its_slots_without_the_main_log() =>
        SetLogWorld.Run(static async cluster =>
        {
            Assert.Equal([Slot.Count / 2, Slot.Count / 2], Enumerable.Range(0, 6).Select(cluster.SlotsAt).Where(static slots => slots > 0));
            await cluster.PassAsync(100);
            cluster.Fabric.Sent.Clear();
            for (var node = 0; node < 6; node++)
            {
                Assert.Equal("1", await cluster.AskAsync(0, $"incr {cluster.KeyLedBy(node)}"));
            }

            Assert.Equal(0, cluster.OperationsSent(static log => log.IsMain));
            Assert.Equal(6, cluster.OperationsSent(static log => !log.IsMain));
        });

    [Fact]
    public void A_transaction_across_sets_borrows_only_its_slots_and_gives_them_back() =>
        SetLogWorld.Run(static async cluster =>
        {
            var (one, other) = KeysInTwoSets(cluster);
            Assert.Equal("1", await cluster.AskAsync(1, $"incr {one}"));
            Assert.Equal("[2 1]", await cluster.ExecAsync(2, $"incr {one}", $"incr {other}"));
            Assert.Equal(2, cluster.SlotsAtMain());
            Assert.Equal("3", await cluster.AskAsync(3, $"incr {one}"));

            await cluster.PassAsync(StayIsOver);
            Assert.Equal(0, cluster.SlotsAtMain());
            Assert.Equal("4", await cluster.AskAsync(3, $"incr {one}"));
            Assert.Equal("2", await cluster.AskAsync(4, $"incr {other}"));
        });

    [Fact]
    public void A_collection_that_the_other_log_has_changed_is_loaded_again() =>
        SetLogWorld.Run(static async cluster =>
        {
            var (list, other) = KeysInTwoSets(cluster);
            Assert.Equal("500", await cluster.AskAsync(1, $"rpush {list} {ThreeOwners.Members(500)}"));
            for (var length = 500; length > 494; length -= 2)
            {
                await cluster.AskAsync(2, $"lmove {list} {other} left right");
                await cluster.PassAsync(StayIsOver);
                await cluster.AskAsync(2, $"rpop {list}");
                Assert.Equal($"{length - 2}", await cluster.AskAsync(3, $"llen {list}"));
            }
        });

    [Fact]
    public void A_script_may_use_keys_of_other_sets_without_naming_them() =>
        SetLogWorld.Run(static async cluster =>
        {
            var (named, unnamed) = KeysInTwoSets(cluster);
            await cluster.AskAsync(0, $"set {unnamed} 41");
            var script = Words.Of("eval", $"redis.call('incr', KEYS[1]) return redis.call('incr', '{unnamed}')", 1, named);
            Assert.Equal(Reply.Of(42), await cluster.Nodes[2].Engine.Commands.RunAsync(script));
            Assert.Equal("1", await cluster.AskAsync(1, $"get {named}"));
        });

    [Fact]
    public void A_command_that_treats_its_keys_apart_borrows_no_slots() =>
        SetLogWorld.Run(static async cluster =>
        {
            var (one, other) = KeysInTwoSets(cluster);
            Assert.Equal("OK", await cluster.AskAsync(1, $"mset {one} a {other} b"));
            Assert.Equal("[b a]", await cluster.AskAsync(2, $"mget {other} {one}"));
            Assert.Equal("2", await cluster.AskAsync(3, $"del {one} {other}"));
            Assert.Equal(0, cluster.SlotsAtMain());
        });

    [Fact]
    public void Gathered_reads_get_each_value_from_its_own_log() =>
        SetLogWorld.Run(static async cluster =>
        {
            List<Key> keys = [.. Enumerable.Range(0, 40).Select(static number => (Key)$"k{number}")];
            await Task.WhenAll(keys.Skip(1).Select(key => cluster.AskAsync(0, $"set {key} of-{key}")));
            var gets = cluster.Nodes[4].Engine.OpenGets()!;
            keys.ForEach(gets.Add);
            await gets.RunAsync();

            var values = keys.Select((_, place) => !gets.TryValueOf(place, out var value) ? "unread" : Asking.Text(Bulk(value)));
            Assert.Equal(keys.Skip(1).Select(static key => $"of-{key}").Prepend("nil"), values);

            static Reply Bulk(ReadOnlyMemory<byte>? value) => value is { } bytes ? new Reply.Bulk(bytes) : Reply.Null.Instance;
        });

    [Fact]
    public void A_pipeline_keeps_its_order_in_each_slot_through_loans_and_changes_of_the_order() =>
        SetLogWorld.Run(static async cluster =>
        {
            var (one, other) = KeysInTwoSets(cluster);
            var client = new ClientState();
            List<Task<Reply>> ofOne = [];
            List<Task<Reply>> ofOther = [];
            for (var turn = 0; turn < 600; turn++)
            {
                ofOne.Add(RunAsync($"incr {one}"));
                ofOther.Add(turn % 170 == 50 ? RunAsync($"incr {other}", $"exists {one}") : RunAsync($"incr {other}"));
                if (turn % 200 == 100)
                {
                    cluster.SetOrder(turn == 300 ? CommandOrder.Slot : CommandOrder.All);
                }

                await cluster.PassAsync(turn % 3 * 10);
            }

            var expected = Enumerable.Range(1, 600).Select(static number => Reply.Of(number)).ToList();
            Assert.Equal(expected, await Task.WhenAll(ofOne));
            Assert.Equal(expected, (await Task.WhenAll(ofOther)).Select(static reply => (reply as Reply.Array)?.Items[0] ?? reply));

            Task<Reply> RunAsync(params string[] requests) =>
                cluster
                    .Nodes[3]
                    .Engine.Commands.RunAsync(
                        new Operation([.. requests.Select(Asking.WordsOf)]) { Client = client, IsTransaction = requests.Length > 1 }
                    )
                    .AsTask();
        });

    [Fact]
    public void A_numbered_write_runs_once_although_its_slot_has_moved() =>
        SetLogWorld.Run(static async cluster =>
        {
            var (one, other) = KeysInTwoSets(cluster);
            var number = cluster.Time.GetUtcNow().UtcTicks;
            Assert.Equal("1", await IncrementAsync(isRepeat: false));
            await cluster.ExecAsync(2, $"incr {one}", $"incr {other}");
            Assert.Equal("1", await IncrementAsync(isRepeat: true));

            number++;
            Assert.Equal("3", await IncrementAsync(isRepeat: false));
            await cluster.PassAsync(StayIsOver);
            Assert.Equal("3", await IncrementAsync(isRepeat: true));
            Assert.Equal("3", await cluster.AskAsync(0, $"get {one}"));

            async Task<string> IncrementAsync(bool isRepeat)
            {
                var operation = new Operation([Asking.WordsOf($"incr {one}")]) { Try = new CallTry(lane: 1, number, isRepeat) };
                return Asking.Text(await cluster.Nodes[isRepeat ? 3 : 4].Engine.Commands.RunAsync(operation));
            }
        });

    [Fact]
    public void A_set_log_hears_of_no_receipt_whose_write_may_yet_be_lost() =>
        SetLogWorld.Run(static async cluster =>
        {
            var (one, other) = KeysInTwoSets(cluster);
            await cluster.ExecAsync(0, $"incr {one}", $"incr {other}");
            cluster.Delay(0, static request => request is PeerRequest.ToVoter { Log.IsMain: true }, 200, 1, 2, 3, 4, 5);
            var number = new CallTry(lane: 1, cluster.Time.GetUtcNow().UtcTicks, isRepeat: false);
            var writing = cluster.Nodes[0].Engine.Commands.RunAsync(new Operation([Asking.WordsOf($"incr {one}")]) { Try = number });
            await cluster.PassAsync(10);

            cluster.Fabric.Sent.Clear();
            var recalling = cluster.ExecAsync(0, $"incr {one}", $"incr {cluster.KeyLedBy(5, "third")}");
            await cluster.PassAsync(100);
            Assert.Equal(0, cluster.OperationsSent(static log => !log.IsMain));
            Assert.Equal("2", Asking.Text(await writing));
            Assert.Equal("[3 1]", await recalling);
        });

    [Fact]
    public void An_offer_that_waits_for_its_commit_gains_no_later_receipt() =>
        SetLogWorld.Run(static async cluster =>
        {
            var (one, other) = KeysInTwoSets(cluster);
            await cluster.ExecAsync(0, $"incr {one}", $"incr {other}");
            cluster.Delay(0, static request => request is PeerRequest.ToVoter { Log.IsMain: true }, 200, 1, 2, 3, 4, 5);
            string[] busy = [$"{cluster.KeyLedBy(0, "busy")}", $"{cluster.KeyLedBy(cluster.SetWithout(0)[0], "busy")}"];
            Dictionary<string, Task<Reply>> writes = [];
            var receiptsOffered = 0;

            // Each reply names its write. The first two slots go home meanwhile.
            for (var lane = 1; lane <= 60; lane++)
            {
                var name = $"write-{lane}.";
                var script = Words.Of("eval", $"redis.call('incr', KEYS[1]) return '{name}'", 2, busy[0], busy[1]);
                var number = new CallTry((ulong)lane, cluster.Time.GetUtcNow().UtcTicks, isRepeat: false);
                writes[name] = cluster.Nodes[lane % 6].Engine.Commands.RunAsync(new Operation([script.Kept()]) { Try = number }).AsTask();
                cluster.Fabric.Sent.Clear();
                await cluster.PassAsync(50);

                var offered = writes.Where(write => IsOffered(write.Key)).ToList();
                Assert.All(offered, static write => Assert.True(write.Value.IsCompleted, $"{write.Key} is not committed."));
                receiptsOffered += offered.Count;
            }

            Assert.NotEqual(0, receiptsOffered);
            await Task.WhenAll(writes.Values);

            bool IsOffered(string name) =>
                cluster.Fabric.Sent.Any(sent =>
                    sent.Request is PeerRequest.RunBatch { Log.IsMain: false } offer
                    && offer.Message.Span.IndexOf(Encoding.ASCII.GetBytes(name)) >= 0
                );
        });

    [Fact]
    public void The_receiver_writes_behind_what_the_giver_could_not() =>
        SetLogWorld.Run(static async cluster =>
        {
            var set = cluster.SetWithout(0);
            var key = cluster.KeyLedBy(set[0]);
            await cluster.AskAsync(0, $"incr {key}");
            foreach (var owner in set[1..])
            {
                cluster.Link(set[0], owner).Rule = static request => request is PeerRequest.ToOwner ? Passage.Overload : Passage.Deliver;
            }

            await cluster.ExecAsync(0, $"exists {key}", $"incr {cluster.KeyLedBy(0)}");
            await cluster.PassAsync(300);
            Assert.All(await Task.WhenAll(set.Select(owner => cluster.CopyAsync(owner, key))), static copy =>
                Assert.NotNull(copy.LastWrite)
            );
        });

    [Fact]
    public void A_waiting_pop_is_served_at_once_after_its_slot_has_moved() =>
        SetLogWorld.Run(static async cluster =>
        {
            var (queue, other) = KeysInTwoSets(cluster);
            var pop = cluster
                .Nodes[4]
                .Engine.Commands.WaitAsync(Asking.WordsOf($"blpop {queue} 0"), new TaskCompletionSource().Task)
                .AsTask();
            await cluster.PassAsync(300);
            await cluster.ExecAsync(1, $"rpush {queue} item", $"incr {other}");
            var (reply, milliseconds) = await cluster.TimeAsync(() => pop);
            Assert.Equal($"[{queue} item]", Asking.Text(reply));
            Assert.InRange(milliseconds, 0, 100);
        });

    [Fact]
    public void A_listing_has_the_last_writes_of_all_logs() =>
        SetLogWorld.Run(static async cluster =>
        {
            await Task.WhenAll(Enumerable.Range(0, 30).Select(number => cluster.AskAsync(number % 6, $"set k{number} v")));
            Assert.Equal(30, Assert.IsType<ListOutcome.Page>(await cluster[3].ListAsync()).Keys.Count);

            await cluster.AskAsync(0, "set one-more v");
            var script = Words.Of("eval", "return #redis.call('keys', '*')", 1, cluster.KeyLedBy(cluster.SetWithout(0)[0]));
            Assert.Equal(Reply.Of(31), await cluster.Nodes[2].Engine.Commands.RunAsync(script));
        });

    [Fact]
    public void A_backup_has_no_write_without_one_that_had_ended_before_it_in_another_log() =>
        SetLogWorld.Run(static async cluster =>
        {
            var (order, job) = KeysInTwoSets(cluster);
            var world = new BackupWorld(cluster);
            cluster.Delay(0, static request => request is PeerRequest.RunBatch, 150, cluster.SetWithout(0));
            await WriteBothAsync();
            var backingUp = world.BackUpAsync();
            while (!backingUp.IsCompleted)
            {
                await WriteBothAsync();
                await cluster.PassAsync(10);
            }

            var lines = await BackupWorld.LinesAsync(world.Archive, await backingUp);
            var counts = lines
                .Select(static line => line.Split('='))
                .ToDictionary(static pair => pair[0], static pair => int.Parse(pair[1], null));
            Assert.InRange(counts[$"{order}"] - counts[$"{job}"], 0, 1);

            async Task WriteBothAsync()
            {
                await cluster.AskAsync(1, $"incr {order}");
                await cluster.AskAsync(1, $"incr {job}");
            }
        });

    // The first is in the set of the main log's leader.
    private static (Key One, Key Other) KeysInTwoSets(TestCluster cluster) =>
        (cluster.KeyWhere(static owners => owners.Contains(0) && owners[0] != 0), cluster.KeyLedBy(cluster.SetWithout(0)[0]));
}
