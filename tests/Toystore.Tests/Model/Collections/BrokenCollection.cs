namespace Toystore.Tests.Model.Collections;

/// <summary>A rule of docs/protocols/collections.md that is left out, or a part of one.</summary>
public enum BrokenCollection
{
    Nothing,
    Rule1AddLeavesTheHead,
    Rule2RemovalCoversWhatIsHeld,
    Rule2DeleteLeavesTheElements,
    Rule2TombstoneHidesAValue,
    Rule3PartHasADigest,
    Rule3EmptyPartDeletesTheHead,
    Rule4ArrivalsAreNotRead,
    Rule5NothingIsAwaited,
    Rule6LastHeadWins,
    Rule7PurgesAboveTheFloor,
    Rule7NeverPurges,
}
