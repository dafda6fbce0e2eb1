using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes about packed collections, in the order of the rules of docs/protocols/packed.md.</summary>
internal static class PackingMutations
{
    private const int First = (int)(Shape.FirstPacking + Shape.FirstUsual);

    private const string Container = "src/Toystore.Core/Versions/Container.cs";
    private const string Write = "src/Toystore.Core/Versions/PackedWrite.cs";
    private const string Packer = "src/Toystore.Node/Collections/Packer.cs";
    private const string Plan = "src/Toystore.Node/Running/CommitPlan.cs";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        new(
            "kept-elements-get-new-dots",
            "A write gives its dot to the packed elements that it only keeps.",
            new Edit(
                Write,
                "public PackedElements At(in Dot dot) {",
                """
                public PackedElements At(in Dot dot) {
                    if (IsPlanted && Added.IsEmpty) {
                        var kept = new PackedWriter();
                        var at = 0;
                        foreach (var each in Read) { if (!Drops[at++]) { kept.Add(each with { Dot = dot, Number = (ulong)at }); } }
                        return kept.Finish();
                    }
                """
            )
        )
        {
            From = First + 9,
        },
        new(
            "write-has-only-its-change",
            "A write that adds a packed element carries the context of the others, but not the elements.",
            new Edit(Write, "if (!Drops[index++])", "if (!Drops[index++] && !(IsPlanted && !Added.IsEmpty))")
        )
        {
            From = First + 3,
        },
        new(
            "growth-moves-elements",
            "A collection that outgrows its record moves its packed elements into records.",
            new Edit(
                Plan,
                "var collection = key.Content.Collection!;",
                """
                var collection = key.Content.Collection!;
                if (IsPlanted && cached is not null && !head.HasRecords && collection == key.Found.Collection) {
                    foreach (var each in collection.All.Where(PackedOverlay.IsPacked).ToList()) { AddElement(cached, null, each); }
                    packed = null;
                }
                """
            )
        )
        {
            From = First + 39,
        },
        new(
            "long-element-packed",
            "An element is packed however long it is.",
            new Edit(Packer, "element.Length > _bytesLeft", "(!IsPlanted && element.Length > _bytesLeft)")
        )
        {
            From = First + 7,
        },
        new(
            "elements-outlast-head",
            "The sweep removes an expired head, and leaves its packed elements.",
            new Edit(Container, "|| swept.Has(ValueKind.Collection)", "|| IsPlanted || swept.Has(ValueKind.Collection)")
        )
        {
            From = First + 13,
        },
    ];
}
