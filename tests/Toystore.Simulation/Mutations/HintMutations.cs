namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes in standing in for owners, and in keeping what they missed.</summary>
internal static class HintMutations
{
    private const string WriteCall = "src/Toystore.Node/Quorum/Calls/QuorumWriteCall.cs";
    private const string StandIns = "src/Toystore.Node/Quorum/Calls/QuorumWriteCall.StandIns.cs";
    private const string Read = "src/Toystore.Core/Quorum/ReadQuorum.cs";
    private const string Delivery = "src/Toystore.Node/Healing/HintDelivery.Giving.cs";
    private const string HintStore = "src/Toystore.Node/Copies/HintStore.cs";
    private const string Rules = "src/Toystore.Node/Copies/CopyRules.cs";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        new(
            "own-hint-counts",
            "What the coordinator keeps itself for an owner counts towards W.",
            new Edit(
                StandIns,
                "            _fold.AddUnreachable(owner);",
                "            _fold.AddUnreachable(owner);\n            if (IsPlanted && standIn == default && owner != _ownStandIn)\n            {\n                _fold.AddStandInStored(owner);\n            }\n"
            )
        ),
        new(
            "hint-gone-when-sent",
            "A hint is removed when it is sent, not when its owner has it on its disk.",
            new Edit(
                Delivery,
                "if (end == PageEnd.Done && await hintStore.RemoveAsync(record))",
                "if ((IsPlanted || end == PageEnd.Done) && await hintStore.RemoveAsync(record))"
            )
        ),
        new(
            "nothing-from-a-stand-in-answers",
            "That a stand-in has nothing counts as an answer to a read.",
            new Edit(
                Read,
                "        if (container.IsEmpty)\n        {\n            AddFailure(standIn);",
                "        if (container.IsEmpty && !IsPlanted)\n        {\n            AddFailure(standIn);"
            )
        ),
        new(
            "slow-is-gone",
            "An owner that has not answered lately counts as one that cannot be reached: another member is counted in its place.",
            new Edit(
                WriteCall,
                "        var reply = refusal ?? await _services.Peers.CallAsync(node, _epoch, request, _deadline, CancellationToken.None);\n        if (reply is PeerReply.Lost &&",
                "        var reply = IsPlanted && _services.Peers.Health(node).State == Toystore.Node.Peers.PeerState.Suspect\n            ? new PeerReply.Unreachable(\"it is slow\")\n            : refusal ?? await _services.Peers.CallAsync(node, _epoch, request, _deadline, CancellationToken.None);\n        if (reply is PeerReply.Lost &&"
            )
        ),
        new(
            "one-stands-in-for-two",
            "One member stands in for two owners of a write, and counts twice.",
            new Edit(
                StandIns,
                "            standIn = _missedCopy == MissedCopy.StandIn\n",
                "            _standInsTried = IsPlanted ? 0 : _standInsTried;\n            standIn = _missedCopy == MissedCopy.StandIn\n"
            )
        ),
        new(
            "delivered-dots-are-forgotten",
            "A node that coordinated writes in the place of owners goes on under the same actor when it has passed them on.",
            new Edit(HintStore, "if (actor != default && (removed is null", "if (actor != default && !IsPlanted && (removed is null")
        ),
        new(
            "hint-replaces-hint",
            "What is kept for an owner takes the place of what was kept before, instead of being merged with it.",
            new Edit(
                Rules,
                "return LocalWrite.Kept(held.Merge(incoming));",
                "return LocalWrite.Kept(IsPlanted && place.Area == StoreArea.Hints ? incoming : held.Merge(incoming));"
            )
        ),
        new(
            "hint-removed-although-changed",
            "A hint that has changed since it was delivered is removed all the same.",
            new Edit(
                HintStore,
                "|| !now.Bytes.Span.SequenceEqual(record.Bytes.Span))",
                "|| (!IsPlanted && !now.Bytes.Span.SequenceEqual(record.Bytes.Span)))"
            )
        ),
    ];
}
