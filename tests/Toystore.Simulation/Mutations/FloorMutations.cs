namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes in anti-entropy and floors.</summary>
internal static class FloorMutations
{
    private const string Admission = "src/Toystore.Core/Healing/Admission.cs";
    private const string Lateness = "src/Toystore.Node/Runtime/Lateness.cs";
    private const string Floors = "src/Toystore.Node/Copies/SlotFloors.cs";
    private const string Glance = "src/Toystore.Core/Healing/RecordGlance.cs";
    private const string Hash = "src/Toystore.Core/Healing/VersionsHash.cs";
    private const string Repairing = "src/Toystore.Core/Healing/Exchange.Repairing.cs";
    private const string Replica = "src/Toystore.Node/Copies/Replica.cs";
    private const string Responder = "src/Toystore.Core/Healing/ExchangeResponder.cs";
    private const string Rounds = "src/Toystore.Core/Healing/FloorRounds.cs";
    private const string Service = "src/Toystore.Node/Healing/RepairService.cs";
    private const string DueKeys = "src/Toystore.Node/Healing/DueKeys.cs";
    private const string Sweep = "src/Toystore.Node/Copies/RecordSweep.cs";
    private const string Untidy = "src/Toystore.Node/Copies/UntidySlots.cs";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        new(
            "purge-without-floor",
            "A tombstone is purged, and a context stripped, without the floor of the slot having passed it.",
            new Edit(
                Untidy,
                "_any.Contains(slot) && _noted[slot.Index].SweepableAt <= floor.Value;",
                "_any.Contains(slot) && (IsPlanted || _noted[slot.Index].SweepableAt <= floor.Value);"
            ),
            new Edit(Untidy, "&& parts[part] <= floor.Value)", "&& (IsPlanted || parts[part] <= floor.Value))"),
            new Edit(Untidy, "_keys.Take(slot, floor);", "_keys.Take(slot, IsPlanted ? new HybridTime(Tidy) : floor);"),
            new Edit(Untidy, "if (at <= floor)", "if (at <= floor || IsPlanted)"),
            new Edit(DueKeys, "if (sweepableAt > floors[place.Slot])", "if (sweepableAt > floors[place.Slot] && !IsPlanted)"),
            new Edit(
                Sweep,
                "        var known = current.Container.Under(floor.Time);",
                "        floor = IsPlanted ? new SlotFloor(replica.Clock, false) : floor;\n        var known = current.Container.Under(floor.Time);"
            ),
            new Edit(
                Replica,
                "!next.Unknowing && next.Container.Context.Floor <= floors[place.Slot];",
                "!next.Unknowing && (IsPlanted || next.Container.Context.Floor <= floors[place.Slot]);"
            )
        ),
        new(
            "mark-does-not-refuse",
            "A new write is taken although its dot is at or below the mark, and however late it comes.",
            new Edit(
                Admission,
                "if (newest != default && newest.Time <= mark && !Knows(held, newest))",
                "if (newest != default && newest.Time <= mark && !IsPlanted && !Knows(held, newest))"
            ),
            new Edit(Lateness, "ChangeMicrosecondsMax ? null : late;", "ChangeMicrosecondsMax ? null : IsPlanted ? 0 : late;")
        ),
        new(
            "ticket-over-hints",
            "A slot gets a ticket although a copy of it waits somewhere for its owner.",
            new Edit(
                Rounds,
                "            var free = ~(round.Held[row] | unheard[row]);",
                "            var free = IsPlanted ? UInt128.MaxValue : ~(round.Held[row] | unheard[row]);"
            )
        ),
        new(
            "floor-before-objects",
            "An owner adopts the floors of another one when they begin to compare, before it has what is below them.",
            new Edit(
                Service,
                "        if (mine.Processes == ProcessSet.None || mine.Processes != theirs.Processes)\n",
                "        if (IsPlanted)\n        {\n            await _floors.RaiseAsync(mine.Slots, theirs.FloorsToAdopt);\n        }\n\n        if (mine.Processes == ProcessSet.None || mine.Processes != theirs.Processes)\n"
            )
        ),
        new(
            "floor-not-kept",
            "A floor is gone by before it is on the disk.",
            new Edit(Floors, "        if (!await WriteAsync(risen, next))", "        if (!IsPlanted && !await WriteAsync(risen, next))")
        ),
        new(
            "tombstone-hashes-as-absent",
            "Tombstones count in a tree as if they were not there.",
            new Edit(
                Hash,
                "            hash = Next(hash, sibling.Dot);",
                "            hash = IsPlanted && sibling.Kind == ValueKind.Tombstone ? hash : Next(hash, sibling.Dot);"
            ),
            new Edit(
                Hash,
                "return End(hash, siblings.Length",
                "return IsPlanted && hash == Begin(key) ? default : End(hash, siblings.Length"
            ),
            new Edit(
                Glance,
                "        _hash = VersionsHash.Next(_hash, version.Dot);",
                "        _hash = IsPlanted && version.Kind == ValueKind.Tombstone ? _hash : VersionsHash.Next(_hash, version.Dot);"
            ),
            new Edit(
                Glance,
                "public readonly VersionsHash Versions => VersionsHash.End(_hash,",
                "public readonly VersionsHash Versions => IsPlanted && _hash == VersionsHash.Begin(_key) ? default : VersionsHash.End(_hash,"
            )
        ),
        new(
            "tree-without-writes",
            "A write does not change the tree of its slot.",
            new Edit(
                Replica,
                "var tree = TreeChange.Of(place.Slot, hash, held.Container, next.Container)",
                "var tree = IsPlanted ? default : TreeChange.Of(place.Slot, hash, held.Container, next.Container)"
            )
        ),
        new(
            "exchange-gives-and-does-not-take",
            "An exchange settles a slot without fetching what the other side alone has.",
            new Edit(Repairing, "            else if (wanted.Add(other.Key))", "            else if (wanted.Add(other.Key) && !IsPlanted)")
        ),
        new(
            "rows-are-equal",
            "Rows of slots that differ are taken for equal.",
            new Edit(
                Responder,
                "trees.TryReadRow(item.Row, item.Slots, out var hash) && hash == item.Hash;",
                "trees.TryReadRow(item.Row, item.Slots, out var hash) && (IsPlanted || hash == item.Hash);"
            )
        ),
    ];
}
