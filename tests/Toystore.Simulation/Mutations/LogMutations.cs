using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes in the log and in writing behind it (docs/protocols/writing-behind.md).</summary>
internal static class LogMutations
{
    private const int Faults = (int)(Shape.Period + Shape.FirstUsual);
    private const int Collections = Faults + (int)Shape.FirstCollecting;
    private const int Bank = Faults + (int)Shape.FirstBanking;
    private const int Order = Faults + (int)Shape.FirstOrderedWholly;

    public static IReadOnlyList<Mutation> All { get; } =
    [
        new(
            "log-commits-with-one-disk",
            "An entry is committed once any one voter has synced it.",
            new Edit(
                "src/Toystore.Core/Logs/LogVoter.Leading.cs",
                "synced.Sort();",
                "synced.Sort(); if (IsPlanted) { synced.Fill(synced[^1]); }"
            )
        )
        {
            From = Bank,
        },
        new(
            "log-answers-before-commit",
            "A batch is answered before its entry is committed.",
            new Edit(
                "src/Toystore.Node/Running/Runner.cs",
                "entries.WhenConfirmed(Answer);",
                "if (IsPlanted) { Answer(); } else { entries.WhenConfirmed(Answer); }"
            )
        )
        {
            From = Bank,
        },
        new(
            "log-ignores-receipts",
            "A new leader runs a batch again whose replies the log has.",
            new Edit(
                "src/Toystore.Node/Running/Tenure.cs",
                "receipt.Logged.ForEach(batch.Restore);",
                "if (!IsPlanted) { receipt.Logged.ForEach(batch.Restore); }"
            )
        )
        {
            From = Bank,
        },
        new(
            "log-cuts-receipts",
            "A checkpoint leaves out the receipts.",
            new Edit(
                "src/Toystore.Node/Running/EntryWriter.cs",
                "foreach (var receipt in receipts.All)",
                "foreach (var receipt in IsPlanted ? [] : receipts.All)"
            )
        )
        {
            From = Bank,
        },
        new(
            "log-passes-parked-operation",
            "A client's later operations run while an earlier one waits for its key.",
            new Edit(
                "src/Toystore.Node/Running/Runner.cs",
                "_parkedClients.Contains(waiting)",
                "_parkedClients.Contains(waiting) && !IsPlanted"
            )
        )
        {
            From = Order,
        },
        new(
            "log-forgets-open-try",
            "A batch that may have run is merged, or refused as not done.",
            new Edit(
                "src/Toystore.Node/Clients/Sender.cs",
                "return hasOpenTry ? RepliesOfOpen(operations) : null;",
                "return hasOpenTry && !IsPlanted ? RepliesOfOpen(operations) : null;"
            )
        )
        {
            From = Bank,
        },
        new(
            "log-loads-at-any-position",
            "An owner answers a load whatever its position.",
            new Edit("src/Toystore.Node/Running/Owner.cs", "positions[slot] >= needed", "(IsPlanted || positions[slot] >= needed)")
        )
        {
            From = Bank,
        },
        new(
            "log-cuts-unsealed-effects",
            "The log is cut beyond effects that are not sealed.",
            new Edit(
                "src/Toystore.Node/Running/Cutter.cs",
                "behind.FirstUnsealed ?? long.MaxValue",
                "(IsPlanted ? null : behind.FirstUnsealed) ?? long.MaxValue"
            )
        )
        {
            From = Bank,
        },
        new(
            "log-cuts-unstored-records",
            "Records count as stored whatever the owners report.",
            new Edit(
                "src/Toystore.Node/Running/Cutter.cs",
                "return OwnersNeeded.Of(now, part.Slot, isStrict: true).Missing(holders) == 0;",
                "return IsPlanted || OwnersNeeded.Of(now, part.Slot, isStrict: true).Missing(holders) == 0;"
            )
        )
        {
            From = Bank,
        },
        new(
            "log-forgets-numbers",
            "A new leader ignores the numbers in a checkpoint.",
            new Edit(
                "src/Toystore.Node/Running/Replay.cs",
                "backlog.Numbers.Raise(SlotNumbers.Read(ref from));",
                "var numbers = SlotNumbers.Read(ref from); backlog.Numbers.Raise(IsPlanted ? new SlotNumbers() : numbers);"
            )
        )
        {
            From = Bank,
        },
        new(
            "log-drops-all-tombstones",
            "A record that was removed since the last seal is left out, even if the copies have it.",
            new Edit(
                "src/Toystore.Node/Running/Backlog.cs",
                "if (isNewElement && container.IsTombstone)",
                "if ((isNewElement || IsPlanted) && container.IsTombstone)"
            )
        )
        {
            From = Collections,
        },
        new(
            "log-position-skips-gap",
            "An owner's position passes records that it has missed.",
            new Edit(
                "src/Toystore.Node/Copies/Positions.cs",
                "if (number <= _positions[slot] + 1)",
                "if (IsPlanted || number <= _positions[slot] + 1)"
            )
        )
        {
            From = Bank,
        },
        new(
            "log-is-skipped-by-reads",
            "A quorum read does not ask the log.",
            new Edit(
                "src/Toystore.Node/Clients/Ways.cs",
                "if (IsBelowOverlap(options.R,",
                "if ((IsPlanted && asksOwners) || IsBelowOverlap(options.R,"
            )
        )
        {
            From = Faults,
        },
        new(
            "log-is-skipped-by-writes",
            "A quorum write does not wait for the log.",
            new Edit(
                "src/Toystore.Node/Clients/Ways.cs",
                "if (attempt.Outcome is not WriteOutcome.Done done ||",
                "if (attempt.Outcome is not WriteOutcome.Done done || IsPlanted ||"
            )
        )
        {
            From = Faults,
        },
        new(
            "log-is-skipped-by-listings",
            "A listing does not have the log written behind first.",
            new Edit(
                "src/Toystore.Node/Quorum/Router.cs",
                ": Ways is null || isLocal ? null",
                ": Ways is null || isLocal || IsPlanted ? null"
            )
        )
        {
            From = Faults,
        },
        new(
            "log-gets-skip-memory",
            "A batch of GETs reads the copy of a key that has later effects in memory.",
            new Edit(
                "src/Toystore.Node/Running/GetRunner.cs",
                "if (hot is null && own.TryPeekValue",
                "if ((hot is null || IsPlanted) && own.TryPeekValue"
            )
        )
        {
            From = Order,
        },
        new(
            "log-forgets-names",
            "A key that leaves memory is not added to the names of its slot.",
            new Edit("src/Toystore.Node/Running/HotKeys.cs", "names.Add(hot);", "if (!IsPlanted) { names.Add(hot); }")
        )
        {
            From = Order,
        },
        new(
            "log-dot-ignores-mark",
            "A dot is above its record's context, but not above the mark.",
            new Edit("src/Toystore.Node/Running/EffectPlanner.cs", "time > seen[_actor] ? time", "!IsPlanted && time > seen[_actor] ? time")
        )
        {
            From = Bank,
        },
        new(
            "log-seals-nothing-at-first",
            "A new leader does not seal what its predecessor has left dirty.",
            new Edit("src/Toystore.Node/Running/EntryWriter.cs", "backlog.Dirty.ToList()", "backlog.Dirty.Where(_ => !IsPlanted).ToList()")
        )
        {
            From = Bank,
        },
        new(
            "log-exchange-gives-too-much",
            "An exchange gives an owner a position that the other had not reached.",
            new Edit(
                "src/Toystore.Node/Copies/Positions.cs",
                "Raise(slot, theirs.Positions?[slot] ?? 0);",
                "Raise(slot, (theirs.Positions?[slot] ?? 0) + (IsPlanted ? 1 : 0));"
            )
        )
        {
            From = Bank,
        },
        new(
            "log-gets-no-hints",
            "An owner does not tell the log of versions from outside it.",
            new Edit(
                "src/Toystore.Node/Copies/OutsideVersions.cs",
                "if (!IsOutside(dot, floors[place.Slot]) ||",
                "if (IsPlanted || !IsOutside(dot, floors[place.Slot]) ||"
            )
        )
        {
            From = Collections,
        },
        new(
            "log-leads-with-own-log",
            "A candidate does not copy the best log.",
            new Edit("src/Toystore.Core/Logs/LogVoter.Electing.cs", "if (_log.Has(target))", "if (IsPlanted || _log.Has(target))")
        )
        {
            From = Bank,
        },
    ];
}
