using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes in coordinating reads.</summary>
internal static class ReadMutations
{
    private const string Reader = "src/Toystore.Node/Quorum/Calls/QuorumReader.cs";
    private const string ReadCall = "src/Toystore.Node/Quorum/Calls/QuorumReadCall.cs";
    private const string Presentation = "src/Toystore.Core/Versions/Presentation.cs";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        new(
            "read-awaits-no-write-back",
            "A read whose owners differ is answered before W of them hold what they know together.",
            new Edit(Reader, "        if (!promised)", "        if (!promised || IsPlanted)")
        ),
        new(
            "read-shows-what-was-refused",
            "A read shows what its owners know together, although their disks are too full to take it.",
            new Edit(
                Reader,
                "return written.State == WriteState.Done",
                "return (IsPlanted && written.Refusal == StoreWrite.Full) || written.State == WriteState.Done"
            )
        )
        {
            From = (int)Shape.FirstFilling,
        },
        new(
            "unknowing-counts",
            "The answer of an owner that does not know counts towards R.",
            new Edit(ReadCall, "        if (unknowing)", "        if (unknowing && !IsPlanted)")
        ),
        new(
            "lww-shows-what-was-deleted",
            "Where the last write is a delete, the last value is shown.",
            new Edit(
                Presentation,
                ": container.LastWrite is { Kind: ValueKind.Bytes } last &&",
                ": IsPlanted && container.Siblings.ToArray().LastOrDefault(each => each.IsVisible(now)) is { } old ? ValueOf(old) : container.LastWrite is { Kind: ValueKind.Bytes } last &&"
            )
        ),
        new(
            "write-context-covers-unseen",
            "The context that a write returns covers an earlier value that its writer has not seen.",
            new Edit(Presentation, "&& sibling.Dot != newest &&", "&& sibling.Dot != newest && !IsPlanted &&")
        ),
    ];
}
