using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes in coordinating writes.</summary>
internal static class WriteMutations
{
    private const string Conditional = "src/Toystore.Node/Running/ConditionalWrites.cs";
    private const string WriteCall = "src/Toystore.Node/Quorum/Calls/QuorumWriteCall.cs";
    private const string Router = "src/Toystore.Node/Quorum/Router.cs";
    private const string Service = "src/Toystore.Node/Engine/PeerService.Storing.cs";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        new(
            "owner-answers-before-disk",
            "An owner answers that it has stored a write before its disk has.",
            new Edit(Service, "kept, await kept.Stored);", "kept, IsPlanted ? StoreWrite.Done : await kept.Stored);")
        ),
        new(
            "owners-need-not-sync",
            "The other owners are not asked to sync a write that is acknowledged as synced.",
            new Edit(
                "src/Toystore.Node/Quorum/Coordinators/WriteSpreader.cs",
                "new PeerRequest.Store(request.Key, local.Result, durability.ToStore(),",
                "new PeerRequest.Store(request.Key, local.Result, IsPlanted ? Durability.Os : durability.ToStore(),"
            )
        ),
        new(
            "failed-disk-counts",
            "An owner whose disk failed to write counts as one that holds the write.",
            new Edit(
                WriteCall,
                "            case StoreWrite.Failed:\n                _fold.AddLost(owner);",
                "            case StoreWrite.Failed when IsPlanted:\n                _fold.AddStored(owner);\n                break;\n            case StoreWrite.Failed:\n                _fold.AddLost(owner);"
            )
        ),
        new(
            "lost-forward-is-not-done",
            "A write that was handed to an owner that did not answer is reported as not done, and goes to the next one.",
            new Edit(
                "src/Toystore.Node/Quorum/WriteRouter.cs",
                "            PeerReply.Unreachable or PeerReply.StaleEpoch =>",
                "            PeerReply.Lost or PeerReply.Failed when IsPlanted => new WriteOutcome.NotDone(NotDoneReason.Unavailable, $\"{node}: {FailedCalls.Describe(reply)}\"),\n            PeerReply.Unreachable or PeerReply.StaleEpoch =>"
            )
        ),
        new(
            "last-write-below-higher",
            "A last write is minted below what other owners hold.",
            new Edit(
                "src/Toystore.Node/Quorum/Coordinators/WriteCoordinator.cs",
                "Last = reading.Container!.LastWrite?.Dot ?? default",
                "Last = IsPlanted ? default : reading.Container!.LastWrite?.Dot ?? default"
            )
        ),
        new(
            "delete-reads-nothing",
            "A delete without a context deletes what its coordinator holds, not what a quorum does.",
            new Edit(
                "src/Toystore.Node/Quorum/Coordinators/WriteCoordinator.cs",
                "var reading = await reader.ReadAsync(cluster, key, asked, request.Sloppy, deadline, CancellationToken.None);",
                "var reading = await reader.ReadAsync(cluster, key, IsPlanted ? 1 : asked, request.Sloppy, deadline, CancellationToken.None);"
            )
        ),
        new(
            "condition-not-checked",
            "The leader carries out a conditional write whatever its key holds.",
            new Edit(
                Conditional,
                "if (options.Precondition is { } condition &&",
                "if (!IsPlanted && options.Precondition is { } condition &&"
            )
        ),
        new(
            "retried-condition-replaces-more",
            "The retry of a conditional write replaces what has come beside it since.",
            new Edit(Conditional, "if (options.RequestId is { } id &&", "if (!IsPlanted && options.RequestId is { } id &&")
        )
        {
            From = (int)Shape.FirstForgetting,
        },
        new(
            "requests-without-bound",
            "A node takes any number of requests at once.",
            new Edit(
                Router,
                "if (Interlocked.Increment(ref CounterOf(isLocal)) <= limits.RequestsMax)",
                "if (Interlocked.Increment(ref CounterOf(isLocal)) <= (IsPlanted ? int.MaxValue : limits.RequestsMax))"
            )
        ),
    ];
}
