using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes about collections. They are hunted where clients work on these.</summary>
internal static class CollectionMutations
{
    private const string Plan = "src/Toystore.Node/Running/CommitPlan.cs";
    private const string Cache = "src/Toystore.Node/Collections/CollectionCache.cs";
    private const string Head = "src/Toystore.Node/Collections/CollectionHead.cs";
    private const string Tidier = "src/Toystore.Node/Collections/CollectionTidier.cs";
    private const string Execution = "src/Toystore.Node/Running/Execution.cs";
    private const string Operation = "src/Toystore.Node/Running/Operation.cs";
    private const string Container = "src/Toystore.Core/Versions/Container.cs";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        .. new Mutation[]
        {
            new(
                "head-not-written-again",
                "An element is added to a collection that exists, and its head stays as it is.",
                new Edit(
                    Plan,
                    "AddHead(key, cached, head, packer.Finish());",
                    "if (!IsPlanted || _elements is null) { AddHead(key, cached, head, packer.Finish()); }"
                )
            ),
            new(
                "arrivals-ignored",
                "A collection in memory stays as it is when an element arrives that another node has written.",
                new Edit(Cache, "if (ElementKeys.TryGetCollection(record,", "if (!IsPlanted && ElementKeys.TryGetCollection(record,")
            ),
            new(
                "delete-hides-concurrent-head",
                "A delete ends a collection for the other side of a partition too, if it is the later write.",
                new Edit(
                    Head,
                    "if (sibling.Kind is ValueKind.Bytes or",
                    "if ((IsPlanted && sibling.Kind == ValueKind.Tombstone) || sibling.Kind is ValueKind.Bytes or"
                )
            ),
            new(
                "one-creation-wins",
                "Of a collection that was created twice at once only the elements of one creation show.",
                new Edit(Head, "Generations = generations,", "Generations = IsPlanted ? generations[..1] : generations,")
            ),
            new(
                "pop-under-sloppy-quorum",
                "A pop is done on any side of a partition, as an add is.",
                new Edit(
                    Operation,
                    "sum.IsAtomic |= command.IsAtomic(request)",
                    "sum.IsAtomic |= command.IsAtomic(request) && !(IsPlanted && command.Name.EndsWith(\"pop\"))"
                )
            ),
            new(
                "exec-compares-nothing",
                "A transaction runs although a key that it watches has another version.",
                new Edit(Execution, "|| keys[key].Version != version", "|| (!IsPlanted && keys[key].Version != version)")
            ),
            new(
                "elements-purged-before-floor",
                "Elements without a head are purged before the floor says that none can come.",
                new Edit(Tidier, "|| !record.Context.Entries.IsEmpty", "|| (!IsPlanted && !record.Context.Entries.IsEmpty)"),
                new Edit(
                    Tidier,
                    "container.Context.Under(floor).Entries.IsEmpty",
                    "(IsPlanted || container.Context.Under(floor).Entries.IsEmpty)"
                ),
                new Edit(Tidier, "version => version.Dot.Time <= floor &&", "version => (IsPlanted || version.Dot.Time <= floor) &&"),
                new Edit(
                    Container,
                    "sibling.Dot.Time > Context.Floor || !isGone",
                    "(!IsPlanted && sibling.Dot.Time > Context.Floor) || !isGone"
                )
            ),
            new(
                "elements-never-purged",
                "The elements of a collection that has ended without them stay on the disks.",
                new Edit(Tidier, "&& !_shown.Contains(generation)", "&& !IsPlanted && !_shown.Contains(generation)")
            ),
        }.Select(static mutation => mutation with { From = (int)Shape.FirstCollecting }),
    ];
}
