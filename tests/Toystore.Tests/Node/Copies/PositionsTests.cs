using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Node.Copies;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Copies;

/// <summary>When an owner may say that it has all records of a slot up to a number.</summary>
public sealed class PositionsTests
{
    private static readonly Slot Some = Slot.Of((Key)"k");

    [Fact]
    public void The_position_waits_at_a_gap_and_jumps_when_that_is_filled() =>
        Run(static positions =>
        {
            Store(positions, 1, 3, 4);
            Assert.Equal(1, positions[Some]);

            Store(positions, 2);
            Assert.Equal(4, positions[Some]);
        });

    [Fact]
    public void A_loss_ends_the_position_and_the_range_after_a_gap() =>
        Run(static positions =>
        {
            Store(positions, 1, 3);
            positions.Lose(new SlotSet([Some]));
            Assert.Equal(0, positions[Some]);

            Store(positions, 1, 2);
            Assert.Equal(2, positions[Some]);
        });

    [Fact]
    public void Records_that_were_stored_before_a_loss_do_not_count() =>
        Run(static positions =>
        {
            var losses = positions.Losses;
            positions.Lose(new SlotSet([Some]));
            positions.NoteStored(Some, 1, losses);

            Assert.Equal(0, positions[Some]);
        });

    [Fact]
    public void An_owner_gives_up_cut_records_only_after_it_has_asked_the_other_owners() =>
        LogWorld.Run(static async cluster =>
        {
            var positions = cluster.Nodes[1].Engine.Positions!;
            positions.NoteCuts(SlotNumbers.Of(static slot => slot == Some ? 9 : 0));
            Assert.Equal(0, positions[Some]);

            await cluster.PassAsync(3 * LogWorld.Settling);
            Assert.Equal(9, positions[Some]);
            cluster.Nodes[1].Log.Collector.Clear();
        });

    [Fact]
    public void An_owner_gives_up_no_records_while_another_owner_cannot_be_asked() =>
        LogWorld.Run(static async cluster =>
        {
            cluster.Crash(2);
            var positions = cluster.Nodes[1].Engine.Positions!;
            positions.NoteCuts(SlotNumbers.Of(static slot => slot == Some ? 9 : 0));

            await cluster.PassAsync(3 * LogWorld.Settling);
            Assert.Equal(0, positions[Some]);
        });

    [Theory]
    [InlineData(false, 7)]
    [InlineData(true, 0)]
    public void An_exchange_gives_the_other_sides_position_unless_something_was_lost_meanwhile(bool hasLoss, long position) =>
        Run(positions =>
        {
            var slots = new SlotSet([Some]);
            var terms = new ExchangeTerms(default, ProcessSet.None, slots, new SlotReadings(), new SlotReadings(), slots);
            var mine = positions.AddTo(terms);
            positions.Lose(hasLoss ? slots : new SlotSet());

            positions.NoteMerged(mine, terms with { Positions = SlotNumbers.Of(static _ => 7) }, slots);
            Assert.Equal(position, positions[Some]);
        });

    [Fact]
    public void A_damaged_record_ends_the_position_of_its_slot() =>
        LogWorld.Run(static async cluster =>
        {
            await cluster.PutAsync(0, "new:k", "v");
            await cluster.PassAsync(LogWorld.Settling);
            var node = cluster.Nodes[1];
            var slot = Slot.Of((Key)"new:k");
            Assert.Equal(1, node.Engine.Positions![slot]);
            cluster.Isolate(1);

            await node.Store.CorruptAsync("new:k");
            await cluster.ReadAsync(1, "new:k", r: 1);

            Assert.Equal(0, node.Engine.Positions[slot]);
            node.Log.Collector.Clear();
        });

    private static void Store(Positions positions, params long[] numbers) =>
        Array.ForEach(numbers, number => positions.NoteStored(Some, number, positions.Losses));

    private static void Run(Action<Positions> scenario) =>
        LogWorld.Run(cluster =>
        {
            scenario(cluster.Nodes[1].Engine.Positions!);
            return Task.CompletedTask;
        });
}
