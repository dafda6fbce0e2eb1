using Toystore.Core.Versions;

namespace Toystore.Tests.Model.Collections;

/// <summary>What docs/redis/collections.md promises, demanded of every read with a strict quorum, and of all owners in the end.</summary>
internal sealed partial class CollectionWorld
{
    private const string Tidying = "wait, drain, floor, 0 tidy, 1 tidy, 2 tidy, 0 sweep, 1 sweep, 2 sweep";

    private readonly Dictionary<Dot, Add> _adds = [];
    private string? _violation;

    // How a write has ended: unknown, acknowledged with a stand-in, or by two owners.
    private enum Done
    {
        Maybe,
        Sloppily,
        Strictly,
    }

    private static void Excuse(IEnumerable<Add> adds) => adds.ToList().ForEach(static add => add.MayBeGone = true);

    private void Demand(bool holds, string otherwise) => _violation ??= holds ? null : otherwise;

    private void Check(List<Add> shown, Done least)
    {
        Demand(shown.TrueForAll(add => add.Removed < least), "!what was removed shows");
        Demand(_adds.Values.All(add => add.Added < least || add.MayBeGone || shown.Contains(add) || IsOutdone(add)), "!an add is lost");
    }

    // A string, another type and an expiry may end every add that has not replaced them.
    private bool IsOutdone(Add add) =>
        _heads.Any(head => !add.Replaced.Covers(head.Key) && (head.Value.Type != add.Type || !head.Value.IsAlive(_time + SkewMax)));

    private List<Add> Stored(Member owner) =>
        HeadOf(Held(owner, Key), Now(owner)) is { } head && head.IsAlive(Now(owner))
            ? [.. Names.SelectMany(name => Showing(Held(owner, name), head))]
            : [];

    private string ComeToRest()
    {
        Take("wait, wait, drain, floor");
        var shown = Stored(_members[0]);
        Check(shown, Done.Sloppily);
        Demand(
            Owners.All(owner =>
                (Open(owner) is { Head: { } head } opened && head.IsAlive(opened.Now) ? opened.Memory!.All : []).SequenceEqual(shown)
            ),
            "!the owners answer differently"
        );
        Take($"{Tidying}, {Tidying}, {Tidying}");
        foreach (var owner in Owners)
        {
            Demand(Stored(owner).SequenceEqual(shown), "!tidying changes what shows");
            var left = Names.Select(name => Held(owner, name)).ToList();
            Demand(
                left.Sum(static held => held.Siblings.ToArray().Count(static version => version.Kind == ValueKind.Element)) == shown.Count
                    && !left.Exists(static held => held.IsTombstone)
                    && (shown.Count > 0 || Held(owner, Key).IsEmpty || Held(owner, Key).Has(ValueKind.Bytes)),
                "!something is left below the floor"
            );
        }

        return IsText(Held(_members[0], Key))
            ? "text"
            : string.Join(' ', shown.GroupBy(static add => add.Name).Select(static adds => adds.Last().Word));
    }

    // One version of an element. Replaced: the versions of the key that its round had read.
    private sealed record Add(string Word, Dot Dot, Dot HeadDot, char Type, ulong Generation, VersionVector Replaced)
    {
        public string Name { get; } = Word[..1];
        public Done Added { get; set; }
        public Done Removed { get; set; }
        public bool MayBeGone { get; set; }

        public bool IsOf(ulong generations) => (Generation & generations) != 0;
    }
}
