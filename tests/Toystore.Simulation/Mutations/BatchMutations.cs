using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>
/// Bugs in batches of plain requests. They are hunted where clients send requests together, or single writes try a batch.
/// </summary>
internal static class BatchMutations
{
    private const string Batch = "src/Toystore.Node/Requests/Plain/RequestBatch.cs";
    private const string Writes = "src/Toystore.Node/Requests/Plain/BatchedWrites.cs";
    private const string Replication = "src/Toystore.Node/Requests/Plain/Replication.cs";
    private const string Singles = "src/Toystore.Node/Requests/Plain/SingleWrites.cs";
    private const string Many = "src/Toystore.Node/Engine/PeerService.Many.cs";
    private const string Group = "src/Toystore.Node/Copies/WriteGroup.cs";
    private const string Rules = "src/Toystore.Node/Copies/CopyRules.cs";
    private const string Plain = "src/Toystore.Core/Versions/PlainContainer.cs";
    private const string Current = "src/Toystore.Node/Cluster/CurrentCluster.cs";
    private const string Turns = "src/Toystore.Node/Copies/KeyTurns.cs";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        .. new Mutation[]
        {
            new(
                "batch-takes-no-turns",
                "A batch writes a key although another change of it has the turn.",
                new Edit(Turns, "turn = TurnOf(place); if (turn.Taken)", "turn = TurnOf(place); if (turn.Taken && !IsPlanted)")
            ),
            new(
                "batch-forgets-what-is-underway",
                "A write of a batch builds on what the disk holds, not on what is on its way there.",
                new Edit(
                    Turns,
                    "latest = LatestOf(turn); turn.Taken = true;",
                    "latest = IsPlanted ? null : LatestOf(turn); turn.Taken = true;"
                )
            ),
            new(
                "batch-keeps-its-topology",
                "A batch goes on under the topology of the one before, and nobody compares it with the current one.",
                new Edit(
                    Batch,
                    "            return default;\n        }\n\n        _cluster = null;",
                    "            return default;\n        }\n\n        _cluster = IsPlanted ? _cluster : null;"
                ),
                new Edit(Batch, "_cluster = null; _questions = null;", "_cluster = IsPlanted ? _cluster : null; _questions = null;"),
                new Edit(Current, "ReferenceEquals(_now, begun.Voters) ? 0", "IsPlanted || ReferenceEquals(_now, begun) ? 0")
            ),
            new(
                "batch-writes-old-owner-only",
                "A batch writes a slot that moves at the only owner that answers reads.",
                new Edit(
                    Batch,
                    "Begins(key) && _cluster!.Ring.IsSettled(slot)",
                    "Begins(key) && (IsPlanted || _cluster!.Ring.IsSettled(slot))"
                )
            ),
            new(
                "batch-writes-anywhere",
                "A batch writes a key that has one copy at a node that does not own it.",
                new Edit(
                    Batch,
                    "WriteOrder.Preferred; if (!_cluster.Owns(slot))",
                    "WriteOrder.Preferred; if (!_cluster.Owns(slot) && !IsPlanted)"
                )
            ),
            new(
                "batch-lost-is-not-done",
                "A write that was sent on to an owner counts as not done if the answer is lost, and is made once more.",
                new Edit(
                    Batch,
                    "PeerReply.Written or PeerReply.Unreachable or PeerReply.StaleEpoch or PeerReply.Overloaded => WriteAttempt.StartAgain,",
                    "PeerReply.Written or PeerReply.Unreachable or PeerReply.StaleEpoch or PeerReply.Overloaded => WriteAttempt.StartAgain,\n            PeerReply.Lost when IsPlanted => WriteAttempt.StartAgain,"
                )
            ),
            new(
                "batch-shows-what-one-owner-has",
                "A batch shows what one owner of a key holds that this node does not own, without asking another one.",
                new Edit(Batch, "var digest = needed == 2 ?", "var digest = needed == 2 && !IsPlanted ?")
            ),
            new(
                "batch-read-needs-no-word",
                "A batch shows what this node holds, whatever the owner says that was to confirm it.",
                new Edit(Batch, "question == NoQuestion ||", "question == NoQuestion || IsPlanted ||")
            ),
            new(
                "batch-failure-is-done",
                "A write of a batch that failed is answered as done.",
                new Edit(
                    Group,
                    "this[int index] => CollectionsMarshal",
                    "this[int index] => IsPlanted && _members[index].Outcome == StoreWrite.Failed ? StoreWrite.Done : CollectionsMarshal"
                )
            ),
            new(
                "batch-refusal-is-done",
                "A write of a batch that the store refused is answered as done.",
                new Edit(Writes, "_ => null, // it left nothing behind", "_ => IsPlanted ? _doneHere : null,")
            ),
            new(
                "batch-waits-for-the-disk",
                "A client waits for its batch as long as the disk hangs.",
                new Edit(
                    Writes,
                    "EndsBeforeAsync(ending, deadline,",
                    "EndsBeforeAsync(ending, IsPlanted ? Deadline.After(TimeSpan.FromMinutes(5), _services.Time) : deadline,"
                )
            ),
            new(
                "batch-asks-for-no-last",
                "A write of a batch gets its dot whatever the other owners hold.",
                new Edit(Writes, "Last = last.Dot", "Last = IsPlanted ? default : last.Dot")
            ),
            new(
                "batch-forgets-its-own-write",
                "The second write of a key in a batch builds on what the disk holds, not on the first.",
                new Edit(Group, "_earlier >= 0 ? PlainContainer.TryRead(", "_earlier >= 0 && !IsPlanted ? PlainContainer.TryRead(")
            ),
            new(
                "batch-first-of-two-is-done",
                "The first of two writes of a key in a batch is answered as done, whatever becomes of the second.",
                new Edit(
                    Group,
                    "? members[member.ReplacedBy].Outcome",
                    "? (IsPlanted ? StoreWrite.Done : members[member.ReplacedBy].Outcome)"
                )
            ),
            new(
                "batch-hides-what-is-underway",
                "A write of a batch that the store has not answered yet is hidden from the next change of its key.",
                new Edit(
                    Group,
                    "new(Decode(record), Unknowing: false)",
                    "new(IsPlanted ? Container.Empty : Decode(record), Unknowing: false)"
                )
            ),
            new(
                "batch-loses-the-expiry",
                "A value that a batch writes never expires.",
                new Edit(Rules, "write.Value.Length, write.ExpiresAt,", "write.Value.Length, IsPlanted ? null : write.ExpiresAt,")
            ),
            new(
                "batch-needs-one-owner",
                "A write of a batch is done as soon as one owner has it.",
                new Edit(
                    Replication,
                    "var quorum = write.Needed.Begin();",
                    "var quorum = (IsPlanted ? write.Needed with { OfOld = 1 } : write.Needed).Begin();"
                ),
                new Edit(Replication, "AreWitnesses(counted, quorums)", "AreWitnesses(counted, quorums, IsPlanted ? 1 : null)")
            ),
            new(
                "batch-counts-refusals",
                "An owner that answers counts as one that has stored the write, whatever it says.",
                new Edit(
                    Replication,
                    "PeerReply.Stored => StoreWrite.Done,",
                    "PeerReply.Stored => StoreWrite.Done, _ when IsPlanted => StoreWrite.Done,"
                ),
                new Edit(Replication, "counted +=", "counted += IsPlanted && Calls[call].Reply is PeerReply.Refused ? 1 :")
            ),
            new(
                "batch-counts-the-dead",
                "An owner that is down counts as one that has stored the write, since that is kept for it.",
                new Edit(
                    Replication,
                    "PeerReply.Refused refused => refused.Reason,",
                    "PeerReply.Refused refused => refused.Reason, PeerReply.Unreachable when IsPlanted => StoreWrite.Done,"
                ),
                new Edit(
                    Replication,
                    "stored.Counts.IsEnough(isPrompt)",
                    "stored.Counts.IsEnough(isPrompt) || (IsPlanted && Calls[call].Reply is PeerReply.Unreachable)"
                )
            ),
            new(
                "many-answered-before-disk",
                "Writes that arrived together are answered as stored before the disk has them.",
                new Edit(Many, "? null : storing.AsTask()", "|| IsPlanted ? null : storing.AsTask()")
            ),
        }.Select(mutation => mutation with { From = (int)Shape.FirstTogether }),
        .. new Mutation[]
        {
            new(
                "batch-replaces-its-own-copy-only",
                "A write of a batch replaces what this node holds, although the other owner holds something else.",
                new Edit(Writes, "questions!.Confirms(write.Question, digest)", "questions!.Confirms(write.Question, digest) || IsPlanted")
            ),
            new(
                "batch-merge-drops-unseen",
                "A write of a batch that arrives at another owner replaces a value there that it has not seen.",
                new Edit(Plain, "(HasVersion && !theirs.Covers(_dot))", "(HasVersion && !theirs.Covers(_dot) && !IsPlanted)")
            ),
            new(
                "batch-merge-takes-stale",
                "A write of a batch that arrives late replaces the value that has replaced it.",
                new Edit(
                    Rules,
                    "&& held.TryMerge(incoming);",
                    "&& (held.TryMerge(incoming) || (IsPlanted && held.View.Covers(incoming.Dot) && (held = incoming).HasVersion));"
                )
            ),
        }.Select(mutation => mutation with { From = (int)Shape.FirstReplacingTogether }),
        .. new Mutation[]
        {
            new(
                "single-replaces-unseen",
                "A single write in a batch replaces a value that its client has not seen.",
                new Edit(Rules, "write.Seen.Covers(held.Dot))", "write.Seen.Covers(held.Dot) || IsPlanted)")
            ),
            new(
                "single-forgets-its-context",
                "A single write in a batch leaves a value that its client has seen and its coordinator has not.",
                new Edit(Rules, "&& held.TryCover(write.Seen);", "&& (IsPlanted || held.TryCover(write.Seen));")
            ),
            new(
                "single-context-lacks-the-write",
                "The context that a single write in a batch returns does not cover that write.",
                new Edit(
                    Group,
                    "write.Seen.With(_members[index].Newest)",
                    "IsPlanted ? write.Seen : write.Seen.With(_members[index].Newest)"
                )
            ),
            new(
                "single-is-never-synced",
                "A single write in a batch is not synced, whatever its client has asked for.",
                new Edit(Singles, "== WriteDurability.Fsync ? _synced", "== WriteDurability.Fsync && !IsPlanted ? _synced")
            ),
        }.Select(mutation => mutation with { From = (int)Shape.FirstUsual }),
        .. new Mutation[]
        {
            new(
                "single-delete-is-a-value",
                "A delete in a batch writes an empty value.",
                new Edit(Rules, "write.IsDelete ? ValueKind.Tombstone", "write.IsDelete && !IsPlanted ? ValueKind.Tombstone")
            ),
        }.Select(mutation => mutation with { From = (int)Shape.FirstWaiting }),
    ];
}
