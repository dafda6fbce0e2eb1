using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes in further rules of the log (docs/protocols/log.md and writing-behind.md).</summary>
internal static class LogRuleMutations
{
    private const string Following = "src/Toystore.Core/Logs/LogVoter.Following.cs";
    private const string HotKeys = "src/Toystore.Node/Running/HotKeys.cs";
    private const string Positions = "src/Toystore.Node/Copies/Positions.cs";

    private const int Faults = (int)(Shape.Period + Shape.FirstUsual);
    private const int Batches = Faults + (int)Shape.FirstTogether;
    private const int Bank = Faults + (int)Shape.FirstBanking;
    private const int Order = Faults + (int)Shape.FirstOrderedWholly;
    private const int RegionChanges = Faults + (int)Shape.FirstChangingRegions;

    public static IReadOnlyList<Mutation> All { get; } =
    [
        new(
            "log-follows-older-term",
            "A voter takes the entries of a leader whose term is lower than its own.",
            new Edit(
                "src/Toystore.Core/Logs/LogVoter.cs",
                "case (LogMessage.Append, _) when message.Term < Term:",
                "case (LogMessage.Append, _) when message.Term < Term && !IsPlanted:"
            ),
            new Edit(
                "src/Toystore.Core/Logs/LogVoter.cs",
                "case (_, _) when message.Term < Term:",
                "case (_, _) when message.Term < Term && !(IsPlanted && message is LogMessage.Append):"
            )
        )
        {
            From = Bank,
        },
        new(
            "log-keeps-differing-entries",
            "A follower keeps its own entries where those of the leader differ.",
            new Edit(
                Following,
                "if (!_log.Has(piece.PositionAt(index)))",
                "if (IsPlanted ? index > _log.Last.Index : !_log.Has(piece.PositionAt(index)))"
            )
        )
        {
            From = Bank,
        },
        new(
            "log-never-skips-to-cut",
            "A voter that lacks the position of the cut never catches up.",
            new Edit(Following, "if (piece.Previous != piece.Cut)", "if (IsPlanted || piece.Previous != piece.Cut)")
        )
        {
            From = Bank,
        },
        new(
            "log-ignores-former-voters",
            "New voters elect a leader without asking the former ones.",
            new Edit(
                "src/Toystore.Core/Logs/Electorate.cs",
                "Groups => Former.Prepend(Voters);",
                "Groups => Former.Where(_ => !IsPlanted).Prepend(Voters);"
            )
        )
        {
            From = RegionChanges,
        },
        new(
            "log-seals-first-effect",
            "A seal has only the first effect of each record, not the merge of all.",
            new Edit(
                "src/Toystore.Node/Running/Backlog.cs",
                "sum.Container.Merge(effect.Container)",
                "IsPlanted ? sum.Container : sum.Container.Merge(effect.Container)"
            )
        )
        {
            From = Bank,
        },
        new(
            "log-evicts-unstored-key",
            "A key leaves memory before any owner has stored its last records.",
            new Edit(HotKeys, "isBusy || !IsDelivered(hot)", "isBusy || (!IsPlanted && !IsDelivered(hot))")
        )
        {
            From = Order,
        },
        new(
            "log-sync-skips-memory",
            "A version from outside the log is logged, but not merged into its key in memory.",
            new Edit(
                HotKeys,
                "Write(hot, hot.Record.Merge(container));",
                "if (IsPlanted) { Log(hot, new Effect(hot.Key, container)); } else { Write(hot, hot.Record.Merge(container)); }"
            )
        )
        {
            From = Faults,
        },
        new(
            "log-accepts-loss-unasked",
            "An owner gives up records that the log has cut, without asking the other owners for them.",
            new Edit(Positions, "if (now.IsOtherMember(owner))", "if (!IsPlanted && now.IsOtherMember(owner))")
        )
        {
            From = Bank,
        },
        new(
            "log-never-accepts-loss",
            "An owner waits for ever for cut records that no owner has.",
            new Edit(Positions, "if (cut > _positions[slot])", "if (!IsPlanted && cut > _positions[slot])")
        )
        {
            From = Batches,
        },
    ];
}
