using Toystore.Core;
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

    private static void Store(Positions positions, params long[] numbers) =>
        Array.ForEach(numbers, number => positions.NoteStored(Some, number, positions.Losses));

    private static void Run(Action<Positions> scenario) =>
        LogWorld.Run(cluster =>
        {
            scenario(cluster.Nodes[1].Engine.Positions!);
            return Task.CompletedTask;
        });
}
