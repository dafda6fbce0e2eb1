using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>
/// Bugs in batches of plain requests. They are hunted where clients send requests together, or single writes try a batch.
/// </summary>
internal static class BatchMutations
{
    private const string OneThread = "nothing else runs between two statements of a world, which has one thread";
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
    private const string Reading = "src/Toystore.Node/Copies/RecordReader.cs";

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
                "batch-leaves-turns-early",
                "The turns of a batch are given up before its writes are handed to the store.",
                new Edit(
                    Group,
                    "var areOver = true;",
                    """
                    foreach (ref var member in CollectionsMarshal.AsSpan(_members)[..(IsPlanted ? Count : 0)])
                    {
                        Leave(ref member, default);
                    }

                    var areOver = true;
                    """
                ),
                new Edit(
                    Group,
                    "Leave(ref member, CollectionsMarshal.AsSpan(_parts)[member.Part]);",
                    "if (!IsPlanted) { Leave(ref member, CollectionsMarshal.AsSpan(_parts)[member.Part]); }"
                )
            )
            {
                MayEscape = $"{OneThread}: OnlyCopyBatchTests has a store that looks",
            },
            new(
                "batch-leaves-marks-early",
                "A batch leaves the section of the marks before its writes are handed to the store.",
                new Edit(
                    Group,
                    "            if (_members.Count == 0)\n            {\n                return default;\n            }\n",
                    "            if (_members.Count == 0)\n            {\n                return default;\n            }\n\n            if (IsPlanted)\n            {\n                rules.Marks?.Leave(_phase);\n            }\n"
                ),
                new Edit(
                    Group,
                    "            rules.Marks?.Leave(_phase);\n            if (!areOver)",
                    "            if (!IsPlanted)\n            {\n                rules.Marks?.Leave(_phase);\n            }\n\n            if (!areOver)"
                )
            )
            {
                MayEscape = $"{OneThread}: OnlyCopyBatchTests has a store that looks",
            },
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
                "batch-reads-before-settling",
                "A batch reads a slot that has changed before all earlier writes are visible.",
                new Edit(Reading, "SettlingOf(place.Slot) is not null ||", "SettlingOf(place.Slot) is not null && !IsPlanted ||")
            )
            {
                MayEscape =
                    "a write that is still on its way when its slot changes has not been answered, so the only owner may leave it out: OnlyCopyBatchTests has the case",
            },
            new(
                "batch-writes-old-owner-only",
                "A batch writes a slot that moves at the only owner that answers reads.",
                new Edit(Batch, "return _cluster.Ring.IsSettled(slot)", "return (IsPlanted || _cluster.Ring.IsSettled(slot))")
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
                "batch-refusal-is-unknown",
                "A write of a batch that the store refused is answered as unknown.",
                new Edit(
                    Group,
                    "var outcome = CollectionsMarshal.AsSpan(_parts)[member.Part].Outcome;",
                    "var outcome = IsPlanted && Replica.IsRefusal(_parts[member.Part].Outcome) ? StoreWrite.Failed : _parts[member.Part].Outcome;"
                )
            )
            {
                MayEscape = "unknown is never a wrong answer, only a poor one: OnlyCopyBatchTests has the right one",
            },
            new(
                "batch-failure-keeps-actor",
                "A node goes on under the same actor when a write of a batch could not be stored.",
                new Edit(Group, "outcome, member.Newest, member.Trace)", "outcome, IsPlanted ? default : member.Newest, member.Trace)")
            )
            {
                MayEscape =
                    "who has the only copy has sent the lost dot to nobody, so that nobody misses what the next one covers: OnlyCopyBatchTests has the case",
            },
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
                "batch-answers-unknowing",
                "An owner that may have lost something of a slot answers the reads of a batch.",
                new Edit(Reading, "Known?.Knows(place.Slot) == false", "(Known?.Knows(place.Slot) == false && !IsPlanted)")
            )
            {
                MayEscape =
                    "another owner has to lack the same write, or it does not confirm the read, and an only owner always knows: ReplicaTests has the case",
            },
            new(
                "batch-answers-from-incomplete",
                "A record that lacks something answers the reads of a batch.",
                new Edit(Reading, "&& flags == RecordFlags.None", "&& (flags == RecordFlags.None || IsPlanted)")
            )
            {
                MayEscape =
                    "another owner has to lack the same, or it does not confirm the read, and an only owner has nobody to ask: ReplicaTests has the case",
            },
            new(
                "batch-answers-under-lost-floor",
                "An owner that has lost the floor of a slot says in a batch that a key has no value.",
                new Edit(Reading, "return !isFloorLost;", "return !isFloorLost || IsPlanted;")
            )
            {
                MayEscape =
                    "a floor has to be lost together with a record below it, and another owner has to lack that as well: ReplicaTests has the case",
            },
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
                "batch-reuses-what-is-missed",
                "The memory of a batch is used again while a write in it is still being brought to an owner that has missed it.",
                new Edit(Replication, "return _missed.Count == 0;", "return IsPlanted || _missed.Count == 0;")
            )
            {
                MayEscape = "a connection has to write again between the owner's failure and its hint: SharedBatchTests has the case",
            },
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
                "batch-trusts-the-unknowing",
                "An owner that may have lost something says which write was the last.",
                new Edit(
                    Writes,
                    "PeerReply.LastWrite { Unknowing: false } last",
                    "PeerReply.LastWrite last || (last.Unknowing && !IsPlanted)"
                )
            )
            {
                MayEscape = "the owner must have lost the one write that is higher than the next dot: SharedBatchTests has the case",
            },
            new(
                "many-are-judged-as-one",
                "Of writes that arrive together, those of slots that have changed since are stored as well.",
                new Edit(Many, "owns: true) is not null", "owns: true) is not null && !IsPlanted")
            )
            {
                MayEscape =
                    "whoever sends them under an older topology hears of the newer one from most others: SharedBatchTests has the case",
            },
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
                "single-goes-on-as-last-write",
                "A single write that goes on alone after its batch replaces values that its client has not seen.",
                new Edit(
                    Writes,
                    "Plain.Details?.Covers ?? Coverage.All",
                    "IsPlanted ? Coverage.All : Plain.Details?.Covers ?? Coverage.All"
                )
            )
            {
                MayEscape = "another value has to arrive between two mints of a write: ReplaceTests has the case",
            },
            new(
                "single-is-never-synced",
                "A single write in a batch is not synced, whatever its client has asked for.",
                new Edit(Singles, "== WriteDurability.Fsync ? _synced", "== WriteDurability.Fsync && !IsPlanted ? _synced")
            ),
            new(
                "single-outlives-its-deadline",
                "A single write in a batch has the time of any request, whatever its client has given it.",
                new Edit(Singles, "Kind.SingleWrites, deadline,", "Kind.SingleWrites, IsPlanted ? null : deadline,")
            )
            {
                MayEscape = "clients give a write as long as its node does, or too little for a batch: SingleWritesTests has the case",
            },
        }.Select(mutation => mutation with { From = (int)Shape.FirstBatched }),
        .. new Mutation[]
        {
            new(
                "single-delete-is-a-value",
                "A delete in a batch writes an empty value.",
                new Edit(Rules, "write.IsDelete ? ValueKind.Tombstone", "write.IsDelete && !IsPlanted ? ValueKind.Tombstone")
            ),
            new(
                "single-delete-is-never-swept",
                "A tombstone that a batch writes is not noted for the sweeper.",
                new Edit(
                    "src/Toystore.Node/Copies/UntidySlots.cs",
                    "container.Kind == ValueKind.Tombstone ?",
                    "container.Kind == ValueKind.Tombstone && !IsPlanted ?"
                )
            )
            {
                MayEscape = "nothing else may lead the sweeper to the key: PlainContainerTests has the case",
            },
            new(
                "single-delete-goes-on-as-a-value",
                "A delete that gets another dot after its batch writes an empty value.",
                new Edit(Writes, "Plain.IsDelete ? null", "Plain.IsDelete && !IsPlanted ? null")
            )
            {
                MayEscape = "marks have to pass a delete between its dot and its arrival: SingleWritesTests has the case",
            },
        }.Select(mutation => mutation with { From = (int)Shape.FirstWaiting }),
    ];
}
