using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes in coordinating reads.</summary>
internal static class ReadMutations
{
    private const string Reader = "src/Toystore.Node/Requests/QuorumCalls/QuorumReader.cs";
    private const string ReadCall = "src/Toystore.Node/Requests/QuorumCalls/QuorumReadCall.cs";
    private const string Presentation = "src/Toystore.Abstractions/Rules/Presentation.cs";
    private const string Healing = "src/Toystore.Node/Requests/QuorumCalls/RecordHealing.cs";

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
            "read-shows-late-answers",
            "An answer that comes after a read is decided is shown with it, and is written back to nobody.",
            new Edit(ReadCall, "case PeerReply when _decided:", "case PeerReply when _decided && !IsPlanted:")
        )
        {
            MayEscape = "the answer has to come between two statements, and a world has one thread; ReadTests has the case",
        },
        new(
            "unknowing-counts",
            "The answer of an owner that does not know counts towards R.",
            new Edit(ReadCall, "        if (unknowing)", "        if (unknowing && !IsPlanted)")
        ),
        new(
            "heals-from-too-few",
            "An owner that lost a record is given it back from N - W others.",
            new Edit(
                Healing,
                "var others = quorums.Copies - quorums.Writes + 1;",
                "var others = quorums.Copies - quorums.Writes + (IsPlanted && quorums.Copies > quorums.Writes ? 0 : 1);"
            )
        )
        {
            MayEscape = "over five hundred seeds have to pass; UnknowingTests has the case",
        },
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
