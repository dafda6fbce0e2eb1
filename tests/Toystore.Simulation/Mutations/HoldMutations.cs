using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes of rounds and owners with holds (docs/protocols/holds.md).</summary>
internal static class HoldMutations
{
    private const string Authority = "src/Toystore.Node/Rounds/Authority.cs";
    private const string Round = "src/Toystore.Node/Rounds/RoundHolds.cs";
    private const string Table = "src/Toystore.Node/Copies/HeldKeys.cs";
    private const string Voter = "src/Toystore.Node/Voting/Voter.Holding.cs";
    private const string Read = "src/Toystore.Node/Voting/HoldingRead.cs";
    private const string Upkeep = "src/Toystore.Node/Voting/VoteUpkeep.cs";
    private const string Refill = "src/Toystore.Node/Voting/VoteRefill.cs";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        .. new Mutation[]
        {
            new(
                "round-holds-nothing",
                "A round reads its keys without holding them.",
                new Edit(Authority, "if (!NeedsHolds ||", "if (IsPlanted || !NeedsHolds ||")
            ),
            new(
                "voter-holds-nothing",
                "An owner checks the digests of a saved read without holding their keys.",
                new Edit(Voter, "&& !TryHold(question,", "&& !IsPlanted && !TryHold(question,")
            ),
            new(
                "hold-ignores-notices",
                "A round reads a key although a plain write of it is under way.",
                new Edit(Table, "return isHeld && !_holds.HasNotices(key);", "return isHeld && (IsPlanted || !_holds.HasNotices(key));")
            ),
            new(
                "round-reads-anywhere",
                "A round reads at owners that do not hold the key.",
                new Edit(Read, "without: Readable - holders", "without: IsPlanted ? default : Readable - holders")
            )
            {
                MayEscape = "a SET has to be slow to all owners but one; PlainRaceTests has the case",
            },
            new(
                "read-confirmed-in-parts",
                "Two owners each confirm some slots of one read.",
                new Edit(Voter, "refused is not null &&", "!IsPlanted && refused is not null &&")
            )
            {
                MayEscape = "two SETs and a GET have to fall between the two answers; HoldTests has the case",
            },
            new(
                "leader-frees-open-proposal",
                "A leader releases the holds of a proposal that owners have yet to store.",
                new Edit(Round, "var pending =", "var pending = IsPlanted ? null :")
            ),
            new(
                "time-frees-hold",
                "An old hold ends although its slot could not be recovered.",
                new Edit(Upkeep, "if (await recover(slot))", "if (await recover(slot) || IsPlanted)")
            )
            {
                MayEscape = "a vote has to stay open for seconds while plain writes succeed; HoldTests has the case",
            },
            new(
                "promise-frees-hold",
                "An owner frees the keys of a slot as soon as it promises a new ballot.",
                new Edit(
                    "src/Toystore.Node/Voting/Voter.cs",
                    "await log.PromiseAsync(request, answers);",
                    """
                    await log.PromiseAsync(request, answers);
                    foreach (var promised in IsPlanted ? request.Each.Where((_, at) => answers[at]!.Verdict == VoteVerdict.Yes) : [])
                    {
                        replica.Holds.NoteFinished(promised.Slot, promised.Vote.Ballot, TimeSpan.Zero);
                        replica.Holds.Advance(TimeSpan.FromDays(1));
                    }
                    """
                )
            ),
            new(
                "hold-freed-at-once",
                "An owner without the records frees a key as soon as its slot is recovered.",
                new Edit(Upkeep, "ReleaseDelay =>", "ReleaseDelay => IsPlanted ? TimeSpan.Zero :")
            )
            {
                MayEscape = "the answers of one GET have to be a second apart; HoldTests has the case",
            },
            new(
                "restart-forgets-holds",
                "A restarted owner takes all keys for free.",
                new Edit(Table, "slot => hasOtherLeaders ||", "slot => IsPlanted ? false : hasOtherLeaders ||")
            ),
            new(
                "refill-misses-holds",
                "A new or refilled owner takes all keys for free.",
                new Edit(Refill, "holds.HoldSlots(votes.Select(", "holds.HoldSlots(votes.Where(static _ => !IsPlanted).Select(")
            )
            {
                MayEscape = "a refill and a SET have to come between a vote and its recovery; HoldTests has the case",
            },
        }.Select(static mutation => mutation with { From = (int)(Shape.FirstOrderedBySlot + Shape.FirstBatched) }),
    ];
}
