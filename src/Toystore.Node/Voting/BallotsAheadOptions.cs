using Toystore.Core.Placement;

namespace Toystore.Node.Voting;

/// <summary>The settings for getting ballots ahead of their use. The simulator lowers them, so that its few keys are affected.</summary>
internal sealed record BallotsAheadOptions
{
    /// <summary>
    /// The number of distinct slots that must need a ballot within two minutes before a node claims the remaining ballots ahead (see
    /// <see cref="SlotDemand"/>).
    /// </summary>
    public int Threshold { get; init; } = 256;

    /// <summary>
    /// The most slots in one election, or in one loan of ballots from an owner to the hub. Jobs in these slots wait until it ends.
    /// </summary>
    public int SlotsAtOnce { get; init; } = 512;

    /// <summary>The slots that are considered; all by default.</summary>
    public IEnumerable<Slot> Slots { get; init; } = Enumerable.Range(0, Slot.Count).Select(static index => new Slot((ushort)index));
}
