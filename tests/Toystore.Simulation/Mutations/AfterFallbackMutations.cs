using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes in showing what a fallback has written (docs/protocols/collections.md, rules 8 to 10).</summary>
internal static class AfterFallbackMutations
{
    private const string Scripted = "a majority has to read a fallback's write during its delivery; AfterFallbackTests has the case";
    private const string Reading = "src/Toystore.Node/Collections/HeadReading.cs";
    private const string Plan = "src/Toystore.Node/Rounds/CommitPlan.cs";
    private const string Local = "src/Toystore.Node/Collections/LocalElements.cs";
    private const string Opener = "src/Toystore.Node/Rounds/KeyOpener.cs";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        .. new Mutation[]
        {
            new(
                "unconfirmed-head-trusted",
                "A leader trusts a copy that adds up to the digest of a fallback's head.",
                new Edit(Reading, "=> Head.ConfirmedDigest is null &&", "=> !IsPlanted && Head.ConfirmedDigest is null &&")
            ),
            new(
                "unvoted-head-confirmed",
                "A fallback that has read a majority confirms its head.",
                new Edit(Plan, "var isConfirmed = IsAtomic", "var isConfirmed = (IsPlanted || IsAtomic)")
            ),
            new(
                "removals-not-compared",
                "Owners list no tombstones after a fallback.",
                new Edit(Local, "= scan.ListsRemovals ?", "= !IsPlanted && scan.ListsRemovals ?")
            ),
            new(
                "read-leaves-head",
                "A read shows elements that the head does not count.",
                new Edit(Opener, "var mayWriteHead =", "var mayWriteHead = !IsPlanted &&")
            ),
            new(
                "head-repaired-without-hold",
                "A read writes a head without holding its key.",
                new Edit(Opener, "if (repairsHead &&", "if (!IsPlanted && repairsHead &&")
            ),
            new(
                "repair-counts-as-write",
                "A head that a read or the tidier writes counts as a client's write.",
                new Edit(Plan, "IsRepair = key.IsOnlyRepaired", "IsRepair = !IsPlanted && key.IsOnlyRepaired")
            ),
        }.Select(static mutation => mutation with { From = (int)Shape.FirstCollecting, MayEscape = Scripted }),
    ];
}
