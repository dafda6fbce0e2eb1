using System.Runtime.InteropServices;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Collections;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Backup;

/// <summary>The answers of a member about its hints and its copies.</summary>
internal sealed record MemberAnswer(NodeId Member, PeerReply Hints, PeerReply Copies);

/// <summary>
/// Merges the members' answers about some slots, and decides which slots are sure to have all acknowledged writes. Any other slot gets
/// a <em>doubt</em>: a sentence that says why writes may be missing.
/// </summary>
/// <remarks>
/// An acknowledged write is at W members, each an owner or a stand-in, and any member may have stood in. So no write is missing while fewer
/// than W members are <em>lacking</em>: they do not answer, or own the slot without having all of its data. With regions, that must hold in
/// each group that serves the prefix. An owner that has answered, and has all of the slot's data, is a <em>knower</em>.
/// </remarks>
internal sealed class SurveyFold(ClusterSnapshot cluster, PeerRequest.ScanSlots request, MemberAnswer[] answers, UnixTime now)
{
    private readonly List<BackupEntry> _entries = [];
    private readonly ClusterSnapshot[] _views = cluster.ViewsOf(request.Prefix.Span);
    private readonly NodeId[] _silent =
    [
        .. answers.Where(static answer => answer.Copies is not PeerReply.Slots).Select(static answer => answer.Member),
    ];

    // The last key that all members have reached; null if they have read all slots.
    private readonly StorePosition? _end = answers
        .SelectMany(static answer => (PeerReply[])[answer.Hints, answer.Copies])
        .OfType<PeerReply.Slots>()
        .Min(static page => page.Records.Covered is { } covered ? StorePosition.Of(covered.Key) : (StorePosition?)null);

    /// <summary>The list that gets the merged records in the place of entries; null for entries.</summary>
    public List<(Key Key, Container Container)>? Merged { get; init; }

    /// <summary>Returns the keys up to the last one that all answers have reached.</summary>
    public SlotPage ToPage()
    {
        var known = answers
            .SelectMany(
                static answer => (answer.Copies as PeerReply.Slots)?.Known ?? [],
                static (answer, slot) => new Knower(answer.Member, slot)
            )
            .ToLookup(static knower => knower.Knows.Slot);
        var records = SortedRecords();
        var states = new List<SlotState>();
        var left = CollectionsMarshal.AsSpan(records);
        foreach (var slot in request.Slots.TakeWhile(slot => _end is not { } last || slot.Index <= last.Slot.Index))
        {
            var count = 0;
            while (count < left.Length && left[count].At.Slot == slot)
            {
                count++;
            }

            states.Add(Fold(slot, [.. known[slot]], left[..count]));
            left = left[count..];
        }

        return new SlotPage([.. states], _end?.Key.Span.ToArray()) { Entries = _entries };
    }

    private List<Record> SortedRecords()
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

        records.RemoveAll(record => _end?.CompareTo(record.At) < 0);
        CollectionsMarshal.AsSpan(records).Sort();
        return records;
    }

    private SlotState Fold(Slot slot, Knower[] knowers, ReadOnlySpan<Record> records)
    {
        var (quorums, lacking) = _views
            .Select(view => (Quorums: view.Ring.QuorumsOf(slot), Lacking: LackingIn(view.Ring, slot, knowers)))
            .MinBy(static group => group.Quorums.Writes - group.Lacking.Length);
        var doubt = lacking.Length < quorums.Writes ? null : $"{string.Join(", ", lacking)} did not answer, or had lost their copies";
        var needsLog = request.Cut != 0 && _views[0].View != OwnerView.Local;
        var current = Array.FindAll(knowers, static knower => !knower.Knows.IsBehind);
        if (needsLog && current.Length == 0)
        {
            doubt ??= "the leader was out of reach, or no owner had its last writes";
        }

        if (request.Detail == SlotDetail.Hashes)
        {
            var roots = knowers.Select(static knower => knower.Knows.Root).Distinct().ToList();
            var root = roots.Count == 1 && records.IsEmpty && doubt is null ? roots[0] : null;
            return new SlotState(slot.Index, root, doubt, knowers.Length == 0);
        }

        ulong hash = 0;
        while (!records.IsEmpty)
        {
            // The records are sorted by key, and each pass takes those of one key.
            var count = 1;
            while (count < records.Length && records[count].At.Key == records[0].At.Key)
            {
                count++;
            }

            var copies = records[..count];
            var (merged, damaged) = Merge(knowers, copies);
            hash ^= VersionsHash.Of(records[0].At.Hash, merged).Value;
            if (lacking.Length + damaged >= quorums.Writes || (needsLog && damaged > 0 && !IsSoundAtAny(current, copies)))
            {
                doubt ??= "a record is damaged, and too few other members have answered";
            }

            AddEntry(records[0].At.Key, merged);
            records = records[count..];
        }

        return new SlotState(slot.Index, hash, doubt, knowers.Length == 0);
    }

    private NodeId[] LackingIn(Ring ring, Slot slot, Knower[] knowers) =>
        [.. SilentIn(ring, slot).Union(ring.Owners(slot).ToArray().Except(knowers.Select(static knower => knower.Owner))).Order()];

    // An owner in another group has not counted towards any write of this one.
    private IEnumerable<NodeId> SilentIn(Ring ring, Slot slot) =>
        _silent.Where(member => ring.IsOwner(slot, member) || ring.IsStandIn(slot, member));

    // An owner with all of the slot's data proves that any write below its floor that it lacks was replaced or deleted, even if an old hint
    // still has that write.
    private static (Container Merged, int Damaged) Merge(Knower[] knowers, ReadOnlySpan<Record> copies)
    {
        var merged = Container.Empty;
        var damaged = 0;
        foreach (var copy in copies)
        {
            merged = merged.Merge(copy.Held.Container);
            damaged += copy.Held.Unknowing ? 1 : 0;
        }

        foreach (var knower in knowers)
        {
            if (ContainerOf(knower, copies) is { } held)
            {
                merged = merged.Merge(held);
            }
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

    private static bool IsSoundAtAny(Knower[] knowers, ReadOnlySpan<Record> copies)
    {
        var isSound = false;
        foreach (var knower in knowers)
        {
            isSound |= ContainerOf(knower, copies) is not null;
        }

        return isSound;
    }

    private void AddEntry(Key key, Container merged)
    {
        Merged?.Add((key, merged));
        var policy = cluster.Topology.PolicyFor(key);
        if (Merged is not null || ElementKeys.Has(key.Span) || Presentation.Values(merged, policy, now) is not [_, ..] shown)
        {
            return;
        }

        // Most collections are small, and need no second read.
        if (request.Detail == SlotDetail.Values && CollectionHead.Of(merged, now) is { HasRecords: false })
        {
            _entries.AddRange(CutCollection.EntryOf(key, merged, now) is { } entry ? [entry] : []);
            return;
        }

        Value?[] versions =
            request.Detail == SlotDetail.Keys || Presentation.HeadOf(merged, now) is not null ? []
            : policy == ConflictPolicy.LastWriteWins || merged.Has(ValueKind.Counter) ? [shown[0]]
            : Presentation.Versions(merged, now);
        _entries.Add(new BackupEntry(key, versions));
    }

    // An owner that "knows" a slot: it has all of the slot's data.
    private readonly record struct Knower(NodeId Owner, KnownSlot Knows);

    // Owner: null for a hint.
    private readonly record struct Record(StorePosition At, NodeId? Owner, HeldKey Held) : IComparable<Record>
    {
        public int CompareTo(Record other) => At.CompareTo(other.At);
    }
}
