using System.Runtime.InteropServices;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Backup;

/// <summary>The answers of a member about its hints and its copies.</summary>
internal sealed record MemberAnswer(NodeId Member, PeerReply Hints, PeerReply Copies);

/// <summary>
/// Merges the answers of a <see cref="SlotSurvey"/>, and decides which slots are whole. An acknowledged write is at W members, each an
/// owner or a stand-in, and any member may have stood in. So none is missing while fewer than W members are silent, or own the slot and do
/// not know it.
/// </summary>
internal sealed class SurveyFold(ClusterSnapshot cluster, PeerRequest.ScanSlots request, MemberAnswer[] answers, UnixTime now)
{
    private readonly List<BackupEntry> _entries = [];
    private readonly NodeId[] _silent =
    [
        .. answers.Where(static answer => answer.Copies is not PeerReply.Slots).Select(static answer => answer.Member),
    ];

    /// <summary>Returns the keys up to the one that all answers have reached.</summary>
    public SlotPage ToPage()
    {
        var pages = answers.SelectMany(static answer => (PeerReply[])[answer.Hints, answer.Copies]).OfType<PeerReply.Slots>();
        var end = pages.Min(static page => page.Records.Covered is { } covered ? StorePosition.Of(covered.Key) : (StorePosition?)null);
        var known = answers
            .SelectMany(
                static answer => (answer.Copies as PeerReply.Slots)?.Known ?? [],
                static (answer, slot) => new Knower(answer.Member, slot)
            )
            .ToLookup(static knower => knower.Knows.Slot);
        var records = RecordsUpTo(end);
        var states = new List<SlotState>();
        var left = CollectionsMarshal.AsSpan(records);
        foreach (var slot in request.Slots.TakeWhile(slot => end is not { } last || slot.Index <= last.Slot.Index))
        {
            var count = 0;
            while (count < left.Length && left[count].At.Slot == slot)
            {
                count++;
            }

            states.Add(Fold(slot, [.. known[slot]], left[..count]));
            left = left[count..];
        }

        return new SlotPage([.. states], end?.Key.Span.ToArray()) { Entries = _entries };
    }

    private List<Record> RecordsUpTo(StorePosition? end)
    {
        var records = new List<Record>();
        foreach (var (member, hints, copies) in answers)
        {
            records.AddRange(
                ((hints as PeerReply.Slots)?.Records.Page ?? []).Select(held => new Record(StorePosition.Of(held.Key), null, held))
            );
            records.AddRange(
                ((copies as PeerReply.Slots)?.Records.Page ?? []).Select(held => new Record(StorePosition.Of(held.Key), member, held))
            );
        }

        records.RemoveAll(record => end?.CompareTo(record.At) < 0);
        CollectionsMarshal.AsSpan(records).Sort();
        return records;
    }

    private SlotState Fold(Slot slot, Knower[] knowers, ReadOnlySpan<Record> records)
    {
        var quorums = cluster.Ring.QuorumsOf(slot);
        NodeId[] lacking =
        [
            .. _silent.Union(cluster.Ring.Owners(slot).ToArray().Except(knowers.Select(static knower => knower.Owner))).Order(),
        ];
        var doubt = lacking.Length < quorums.Writes ? null : $"{string.Join(", ", lacking)} did not answer, or had lost their copies";
        if (request.Detail == SlotDetail.Hashes)
        {
            var roots = knowers.Select(static knower => knower.Knows.Root).Distinct().ToList();
            return new SlotState(
                slot.Index,
                roots.Count == 1 && records.IsEmpty && doubt is null ? roots[0] : null,
                doubt,
                knowers.Length == 0
            );
        }

        // Members that do not answer may have stood in, and a write may need fewer owners than a strict quorum has.
        var mayHaveFewOwners = quorums.Writes < quorums.Strict.Writes || _silent.Except(cluster.Ring.Owners(slot).ToArray()).Any();
        ulong? hash = 0;
        for (var count = 1; !records.IsEmpty; records = records[count..], count = 1)
        {
            while (count < records.Length && records[count].At.Key == records[0].At.Key)
            {
                count++;
            }

            var (merged, damaged) = Merge(knowers, records[..count]);
            var mayBeMissed = IsOfCollection(records[..count]) && HoldersOf(knowers, records[..count], merged) < quorums.Strict.Writes;

            // With the hash of a record that the backup lacks, later backups would skip the slot as soon as all owners have that.
            hash = mayBeMissed ? null : hash ^ VersionsHash.Of(records[0].At.Hash, merged).Value;
            doubt ??=
                lacking.Length + damaged >= quorums.Writes ? "a record is damaged, and too few other members have answered"
                : mayBeMissed && (mayHaveFewOwners || IsHinted(records[..count])) ? "writes of a collection have not reached enough owners"
                : null;
            Show(records[0].At.Key, merged);
        }

        return new SlotState(slot.Index, hash, doubt, knowers.Length == 0);
    }

    // An owner that knows the slot also knows that whatever it lacks below its floor was replaced or deleted, however old a hint has it.
    private static (Container Merged, int Damaged) Merge(Knower[] knowers, ReadOnlySpan<Record> copies)
    {
        var (merged, damaged) = (Container.Empty, 0);
        foreach (var copy in copies)
        {
            merged = merged.Merge(copy.Held.Container);
            damaged += copy.Held.Unknowing ? 1 : 0;
        }

        foreach (var knower in knowers)
        {
            merged = ContainerOf(knower, copies) is { } held ? merged.Merge(held) : merged;
        }

        return (merged, damaged);
    }

    // Null if the owner's record is damaged.
    private static Container? ContainerOf(Knower knower, ReadOnlySpan<Record> copies)
    {
        foreach (var copy in copies)
        {
            if (copy.Owner == knower.Owner)
            {
                return copy.Held.Unknowing ? null : copy.Held.Container.Under(knower.Knows.Floor);
            }
        }

        return Container.Absent(knower.Knows.Floor);
    }

    private static bool IsOfCollection(ReadOnlySpan<Record> copies)
    {
        var isOfCollection = ElementKeys.Has(copies[0].At.Key.Span);
        foreach (var copy in copies)
        {
            isOfCollection |= copy.Held.Container.Has(ValueKind.Collection);
        }

        return isOfCollection;
    }

    // A collection is read afterwards, from a strict quorum of its owners. That read may miss what only a few of them hold.
    private static int HoldersOf(Knower[] knowers, ReadOnlySpan<Record> copies, Container merged)
    {
        var holders = 0;
        foreach (var knower in knowers)
        {
            holders += ContainerOf(knower, copies)?.Digest == merged.Digest ? 1 : 0;
        }

        return holders;
    }

    private static bool IsHinted(ReadOnlySpan<Record> copies)
    {
        var isHinted = false;
        foreach (var copy in copies)
        {
            isHinted |= copy.Owner is null;
        }

        return isHinted;
    }

    private void Show(Key key, Container merged)
    {
        var policy = cluster.Topology.PolicyFor(key);
        if (ElementKeys.Has(key.Span) || Presentation.Values(merged, policy, now) is not [_, ..] shown)
        {
            return;
        }

        Value?[] versions =
            request.Detail == SlotDetail.Keys || Presentation.HeadOf(merged, now) is not null ? []
            : policy == ConflictPolicy.LastWriteWins || merged.Has(ValueKind.Counter) ? [shown[0]]
            : Presentation.Versions(merged, now);
        _entries.Add(new BackupEntry(key, versions));
    }

    private readonly record struct Knower(NodeId Owner, KnownSlot Knows);

    // Owner: null for a hint.
    private readonly record struct Record(StorePosition At, NodeId? Owner, HeldKey Held) : IComparable<Record>
    {
        public int CompareTo(Record other) => At.CompareTo(other.At);
    }
}
