using System.Text;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Running;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Running;

/// <summary>How the log's effects reach the copies, and come back from them.</summary>
public sealed class WritingBehindTests
{
    private static readonly string Large = new('x', 20_000); // such an element has a record of its own
    private static readonly BehindIntervals Slow = BehindIntervals.Default with { OfKeys = TimeSpan.FromMinutes(2) };

    [Fact]
    public void The_writes_of_an_interval_are_one_record_at_each_owner() =>
        LogWorld.Run(async cluster =>
        {
            for (var count = 0; count < 50; count++)
            {
                await cluster.AskAsync(1, "incr n");
            }

            await cluster.PassAsync(1100);
            for (var node = 0; node < 3; node++)
            {
                Assert.Equal(1, RecordsAskedOf(cluster.Nodes[node]));
                Assert.Equal("50", Encoding.ASCII.GetString((await cluster.CopyAsync(node, "n")).LastWrite!.Value.Span));
            }
        });

    [Fact]
    public void An_element_that_comes_and_goes_leaves_no_record_but_its_key_gets_a_tombstone() =>
        LogWorld.Run(async cluster =>
        {
            await cluster.AskAsync(1, $"rpush q {Large}");
            await cluster.PassAsync(2000);
            Assert.Equal(Large, await cluster.AskAsync(1, "lpop q"));
            await cluster.PassAsync(LogWorld.Settling);
            Assert.Equal(1, RecordsAskedOf(cluster.Nodes[2]));
            Assert.True((await cluster.CopyAsync(2, "q")).IsTombstone);
        });

    [Fact]
    public void An_idle_leader_keeps_no_keys_and_its_voters_keep_few_segments() =>
        LogWorld.Run(async cluster =>
        {
            for (var count = 0; count < 200; count++)
            {
                await cluster.AskAsync(1, $"set k{count} {Large}");
            }

            await cluster.PassAsync(LogWorld.Settling);
            Assert.Equal(0, ((Tenure)cluster.Nodes[0].Engine.Log!.Tenure!).HotKeys);
            foreach (var node in cluster.Nodes)
            {
                var page = await node.Store.Kept.ScanAsync(StoreArea.Votes, default, null, default, 1000, 1 << 20, CancellationToken.None);
                Assert.InRange(page.Records.Count, 1, 5);
            }

            Assert.Equal(Large, await cluster.AskAsync(2, "get k7"));
        });

    [Fact]
    public void A_leader_loads_a_collection_that_it_does_not_own_from_the_only_owner_that_is_up() =>
        LogWorld.Run(LogWorld.Five, async cluster =>
        {
            var key = cluster.KeyWhere(static owners => !owners.Contains(0));
            await cluster.AskAsync(0, $"rpush {key} {Large}1 {Large}2 {Large}3");
            await cluster.AskAsync(0, $"lpop {key}");
            await cluster.PassAsync(2 * LogWorld.Settling);
            await cluster.StopAsync(0);
            await cluster.StartAsync(0);
            var leader = cluster.Leader();
            foreach (var owner in cluster.OwnersOf(key).Where(owner => owner != leader).Take(2))
            {
                cluster.Crash(owner);
            }

            await cluster.PassAsync(3000);
            Assert.Equal($"{Large}2", await cluster.AskAsync(0, $"lpop {key}"));
        });

    [Fact]
    public void An_owner_that_has_missed_records_does_not_answer_for_them() =>
        LogWorld.Run(async cluster =>
        {
            await cluster.AskAsync(0, "set k old");
            await cluster.PassAsync(LogWorld.Settling);
            cluster.Crash(1);
            await cluster.AskAsync(0, "set k new");
            await cluster.PassAsync(LogWorld.Settling);
            cluster.Crash(0);
            await cluster.StartAsync(1);
            Assert.True(cluster.Nodes[1].Engine.Positions![Slot.Of((Key)"k")] < cluster.Nodes[2].Engine.Positions![Slot.Of((Key)"k")]);
            await cluster.PassAsync(1200);
            Assert.Equal("new", await cluster.AskAsync(1, "get k"));
        });

    [Fact]
    public void Records_that_too_few_owners_have_outlive_cuts_and_the_leader() => LogWorld.Run(LogWorld.Five, async cluster =>
        {
            var key = cluster.KeyWhere(static owners => !owners.Contains(0) && !owners.Contains(1));
            await cluster.AskAsync(0, $"set {key} old");
            foreach (var owner in cluster.OwnersOf(key))
            {
                cluster.Link(0, owner).Rule = static request => request is PeerRequest.ToOwner ? Passage.Refuse : Passage.Deliver;
            }

            await cluster.AskAsync(0, $"set {key} new");
            await cluster.PassAsync(2 * LogWorld.Settling);
            Assert.True((await cluster.CopyAsync(2, key)).IsEmpty);
            cluster.Crash(0);
            await cluster.PassAsync(2000);
            Assert.Equal("new", await cluster.AskAsync(1, $"get {key}"));
        });

    [Fact]
    public void No_copy_gets_records_that_are_not_committed() =>
        LogWorld.Run(async cluster =>
        {
            cluster.Nodes[1].Store.HoldWrites();
            cluster.Nodes[2].Store.HoldWrites();
            var writing = cluster.AskAsync(0, "set k v");
            await cluster.PassAsync(1500);
            Assert.True((await cluster.CopyAsync(0, "k")).IsEmpty);

            cluster.Nodes[1].Store.ReleaseWrites();
            Assert.Equal("OK", await writing);
        });

    [Fact]
    public void A_key_that_has_left_memory_is_loaded_only_from_an_owner_with_its_last_records() =>
        LogWorld.Run(async cluster =>
        {
            await cluster.AskAsync(1, "set k old");
            await cluster.PassAsync(LogWorld.Settling);

            cluster.Nodes[0].Store.Rule = static batch => HasData(batch) ? StoreWrite.Failed : StoreWrite.Done;
            await cluster.AskAsync(1, "set k new");
            await cluster.PassAsync(2500);

            Assert.Equal(0, ((Tenure)cluster.Nodes[0].Engine.Log!.Tenure!).HotKeys);
            Assert.Equal("new", await cluster.AskAsync(1, "get k"));
        });

    [Fact]
    public void A_key_stays_in_memory_while_no_owner_has_its_last_records() =>
        LogWorld.Run(async cluster =>
        {
            cluster.Nodes.ForEach(static node => node.Store.Rule = static batch => HasData(batch) ? StoreWrite.Failed : StoreWrite.Done);
            await cluster.AskAsync(1, "set k v");
            await cluster.PassAsync(LogWorld.Settling);

            Assert.Equal("v", await cluster.AskAsync(1, "get k"));
        });

    [Fact]
    public void The_leader_skips_the_numbers_that_an_owner_reports_ahead_of_the_log() =>
        LogWorld.Run(async cluster =>
        {
            var slot = Slot.Of((Key)"k");
            var positions = cluster.Nodes[1].Engine.Positions!;
            for (var number = 1; number <= 5; number++)
            {
                positions.NoteStored(slot, number, positions.Losses);
            }

            await cluster.AskAsync(1, "set other write");
            await cluster.PassAsync(LogWorld.Settling);
            await cluster.AskAsync(1, "set k v");
            await cluster.PassAsync(LogWorld.Settling);

            Assert.Equal(6, positions[slot]);
        });

    [Fact]
    public void No_floor_passes_a_write_that_is_only_in_the_log() =>
        LogWorld.Run(LogWorld.Three with { Seams = static seams => seams with { Intervals = Slow } }, async cluster =>
        {
            await cluster[1].DeleteAsync("{k}gone", new WriteOptions { W = 1 });
            await cluster.AskAsync(1, "set k v");
            await cluster.PassAsync(Slow.OfKeys.TotalMilliseconds + LogWorld.Settling);

            Assert.Equal("v", await cluster.ReadAsync(2, "k", r: 1));
        });

    [Fact]
    public void An_owner_reports_its_positions_only_under_its_own_topology() =>
        LogWorld.Run(async cluster =>
        {
            var epoch = cluster.Nodes[1].Engine.Snapshot.Epoch;

            Assert.IsType<OwnerAnswer.Reported>(await ReportAsync(epoch));
            Assert.IsType<OwnerAnswer.Unable>(await ReportAsync(epoch with { Number = epoch.Number + 1 }));

            async Task<OwnerAnswer?> ReportAsync(Epoch under)
            {
                var request = new PeerRequest.ToOwner(new OwnerRequest.Report(under).Encode());
                var deadline = Deadline.After(TimeSpan.FromSeconds(1), cluster.Time);
                var reply = await cluster.Nodes[0].Network.CallAsync(cluster.Nodes[1].Id, epoch, request, deadline, CancellationToken.None);
                return OwnerAnswer.Decode(Assert.IsType<PeerReply.OfLog>(reply).Message);
            }
        });

    [Fact]
    public void The_numbers_leap_in_a_generation_that_may_lack_entries() =>
        LogWorld.Run(static cluster =>
        {
            var backlog = new Backlog();
            backlog.Numbers[Slot.Of((Key)"k")] = 7;
            new EntryWriter(cluster.Nodes[0].Engine.Log!, backlog).BeginTerm(unbrokenSince: 3);

            Assert.Equal(3L << 40, backlog.Numbers[Slot.Of((Key)"k")]);
            return Task.CompletedTask;
        });

    [Fact]
    public void A_listing_shows_keys_that_were_only_in_the_log() =>
        LogWorld.Run(async cluster =>
        {
            await cluster.AskAsync(1, "mset a 1 b 2");
            var listed = Assert.IsType<ListOutcome.Page>(await cluster[2].ListAsync());
            Assert.Equal(["a", "b"], listed.Keys.Select(static key => key.ToString()).Order(StringComparer.Ordinal));
        });

    [Fact]
    public void An_operation_that_needs_several_entries_is_whole_at_the_next_leader() =>
        LogWorld.Run(async cluster =>
        {
            var items = string.Join(' ', Enumerable.Range(0, 6000).Select(static index => $"{index}{new string('x', 500)}"));
            Assert.Equal("6000", await cluster.AskAsync(1, $"rpush from {items}"));
            Assert.Equal("OK", await cluster.AskAsync(1, "rename from to"));
            cluster.Crash(0);
            Assert.Equal("[0 6000]", await cluster.ExecAsync(1, "llen from", "llen to"));
        });

    private static bool HasData(StoreBatch batch) => batch.Changes.ToArray().Any(static change => change.Key.Area == StoreArea.Data);

    private static int RecordsAskedOf(TestNode node) =>
        node.Store.Asked.Sum(static asked => asked.Batch.Changes.ToArray().Count(static change => change.Key.Area == StoreArea.Data));
}
