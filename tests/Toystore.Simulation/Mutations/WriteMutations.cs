namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes in coordinating writes.</summary>
internal static class WriteMutations
{
    private const string Conditional = "src/Toystore.Node/Rounds/ConditionalWork.cs";
    private const string WriteCall = "src/Toystore.Node/Requests/QuorumCalls/QuorumWriteCall.cs";
    private const string Router = "src/Toystore.Node/Requests/Router.cs";
    private const string Queues = "src/Toystore.Node/Rounds/WorkQueues.cs";
    private const string Digests = "src/Toystore.Node/Requests/Plain/DigestReads.cs";
    private const string Service = "src/Toystore.Node/Engine/PeerService.Storing.cs";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        new(
            "owner-answers-before-disk",
            "An owner answers that it has stored a write before its disk has.",
            new Edit(
                Service,
                "ReplyTo(write, local, await local.Stored);",
                "ReplyTo(write, local, IsPlanted ? StoreWrite.Done : await local.Stored);"
            )
        ),
        new(
            "owners-need-not-sync",
            "The other owners are not asked to sync a write that is acknowledged as synced.",
            new Edit(
                "src/Toystore.Node/Requests/Plain/WriteSpreader.cs",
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
                "src/Toystore.Node/Requests/WriteRouter.cs",
                "            PeerReply.Unreachable or PeerReply.StaleEpoch =>",
                "            PeerReply.Lost or PeerReply.Failed when IsPlanted => new WriteOutcome.NotDone(NotDoneReason.Unavailable, $\"{node}: {FailedCalls.Describe(reply)}\"),\n            PeerReply.Unreachable or PeerReply.StaleEpoch =>"
            )
        ),
        new(
            "last-write-below-higher",
            "A last write is minted below what other owners hold.",
            new Edit(
                "src/Toystore.Node/Requests/Plain/WriteCoordinator.cs",
                "{ Last = last.Last }",
                "{ Last = IsPlanted ? default : last.Last }"
            ),
            new Edit(
                "src/Toystore.Node/Requests/Plain/WriteCoordinator.Ordering.cs",
                "{ Last = last }",
                "{ Last = IsPlanted ? default : last }"
            )
        ),
        new(
            "delete-reads-nothing",
            "A delete without a context deletes what its coordinator holds, not what a quorum does.",
            new Edit(
                "src/Toystore.Node/Requests/Plain/WriteCoordinator.cs",
                "var reading = await reader.ReadAsync(cluster, key, asked, request.Sloppy, deadline, CancellationToken.None);",
                "var reading = await reader.ReadAsync(cluster, key, IsPlanted ? 1 : asked, request.Sloppy, deadline, CancellationToken.None);"
            )
        ),
        new(
            "condition-checked-twice-in-a-round",
            "Two conditional writes of a key may both check before either writes.",
            new Edit(Queues, "earlier.Key != next.Key", "(IsPlanted || earlier.Key != next.Key)"),
            new Edit( // without it the second one would notice when it writes, and look again
                Conditional,
                "!isRetry ? Coverage.Read",
                "!isRetry && !IsPlanted ? Coverage.Read"
            )
        ),
        new(
            "condition-checked-by-too-few",
            "A conditional write reads R owners where R + W > N does not hold.",
            new Edit(
                "src/Toystore.Node/Rounds/KeyReader.cs",
                "var needed =",
                "var needed = IsPlanted ? cluster.Ring.QuorumsOf(Slot.Of(key)).Reads :"
            ),
            new Edit(Digests, "var needed =", "var needed = IsPlanted ? cluster.Ring.QuorumsOf(slot).Reads :")
        ),
        new(
            "conditional-write-moves-on",
            "A conditional write whose owner did not answer goes to the next one, and then two may win.",
            new Edit(
                "src/Toystore.Node/Requests/WriteRouter.cs",
                "search.GoesOnAfter(reply)",
                "search.GoesOnAfter(IsPlanted && reply is PeerReply.Lost or PeerReply.Unreachable or PeerReply.Written(WriteOutcome.Unknown) ? new PeerReply.Written(Handover.Stopping) : reply)"
            )
        ),
        new(
            "retried-condition-replaces-more",
            "The retry of a conditional write replaces what has come beside it since.",
            new Edit(
                Conditional,
                "Seen.Join(isRetry ? Since : current.Context);",
                "Seen.Join(isRetry && !IsPlanted ? Since : current.Context);"
            ),
            new Edit(Conditional, "if (isRetry && Authority.IsVoted)", "if (isRetry && Authority.IsVoted && !IsPlanted)")
        ),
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
