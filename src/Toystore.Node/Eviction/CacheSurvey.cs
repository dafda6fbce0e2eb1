using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Eviction;

/// <summary>
/// Finds out how large the caches are across the cluster, and which keys clients have read, so that keys can be evicted. The asking node
/// assigns each slot to one owner, so no key is counted twice. A member's <em>share</em> of a cache is the part in the slots assigned to
/// it. One survey runs at a time; <see cref="Answer"/> is safe to call from any thread.
/// </summary>
internal sealed class CacheSurvey(
    CurrentCluster current,
    IPeers links,
    Replica replica,
    HintStore hintStore,
    TimeProvider time,
    MarkedCaches caches
)
{
    private const int HintsMax = 64; // a member that has missed more writes is behind

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan BetweenProbes = TimeSpan.FromMilliseconds(100);

    private Dictionary<NodeId, Peer> _peers = []; // all members, this node included
    private ClusterSnapshot? _assignedUnder; // null if the slots have to be assigned again

    // The order in which the owners of a slot are preferred.
    private enum Standing
    {
        Current,
        Behind,
        Away,
    }

    /// <summary>True if a member has so many reads that its log may overflow before an idle node's next survey.</summary>
    public bool HasManyReads { get; private set; }

    private UnixTime Now => UnixTime.From(time.GetUtcNow());

    /// <summary>Returns the answers, ascending by member; null if the survey has to be repeated with other assignments.</summary>
    public async Task<List<(NodeId Member, SurveyAnswer Answer)>?> RunAsync(CacheSet set, CancellationToken cancellationToken)
    {
        var cluster = current.Now;
        Assign(cluster);
        var slots = _peers.GetValueOrDefault(cluster.Self)?.Slots ?? new SlotSet();
        Array.ForEach(set.All, cache => cache.Index.Assign(slots));
        var isAnyTooLarge = Array.Exists(set.All, static cache => cache.Excess > 0);
        var wantedBytes = Array.ConvertAll(set.All, static cache => cache.WantedBytes);
        var question = new SurveyQuestion(set.Fingerprint, isAnyTooLarge, 0, slots, wantedBytes);
        var others = _peers.Values.Where(peer => peer.Id != cluster.Self).ToList();
        foreach (var peer in others.Where(peer => peer.Standing != Standing.Away || time.GetElapsedTime(peer.AskedAt) >= BetweenProbes))
        {
            peer.Call ??= AskAsync(cluster, peer, question with { ReadsFrom = peer.ReadsFrom, Slots = peer.Slots }, cancellationToken);
        }

        HasManyReads = false;
        var answers = new List<(NodeId Member, SurveyAnswer Answer)>();
        foreach (var peer in others)
        {
            var isWaitedFor = peer is { Standing: not Standing.Away, IsFarFollower: false };
            if (isWaitedFor || peer.Call is { IsCompleted: true })
            {
                var call = peer.Call!;
                peer.Call = null;
                peer.Answer = await call;
            }

            if (peer.Answer is { } answer && answer.Shares.Length == set.All.Length)
            {
                Array.ForEach(answer.Reads, read => set.Reads.Note(read.Key, read.At));
                HasManyReads |= answer.ReadsNext - peer.ReadsFrom > RecentReads.LogLength / 16;
                peer.ReadsFrom = answer.ReadsNext;
                answers.Add((peer.Id, answer));
            }

            peer.Answer = peer is { IsFarFollower: true, Answer: { } last } ? last with { Reads = [] } : null;
        }

        answers.Add((cluster.Self, AnswerOf(set, question))); // last, so that it knows the others' reads
        answers.Sort(static (one, other) => one.Member.CompareTo(other.Member));
        UpdateStandings(answers);
        var mustReassign = _assignedUnder is null; // UpdateStandings clears it when the standing of a member changes
        return mustReassign ? null : answers;
    }

    /// <summary>Answers another member's question.</summary>
    public PeerReply Answer(NodeId from, PeerRequest.Caches request)
    {
        if (
            SurveyQuestion.Decode(request.Message.Span) is not { } question
            || caches.Now is not { } set
            || question.Fingerprint != set.Fingerprint
            || question.WantedBytes.Length != set.All.Length
        )
        {
            return new PeerReply.Failed("it does not know these caches");
        }

        if (question.IsOver)
        {
            caches.SurveyDue.Set();
        }

        var ring = current.Now.Ring;
        var (keys, next) = set.Reads.Poll(question.ReadsFrom, Now);
        var reads = keys.Where(key => ring.AllOwners(key.Slot).Contains(from)).Select(key => (key, set.Reads.LastOf(key))).ToArray();
        return new PeerReply.Caches((AnswerOf(set, question) with { Reads = reads, ReadsNext = next }).Encode());
    }

    private SurveyAnswer AnswerOf(CacheSet set, SurveyQuestion question)
    {
        var behind = hintStore.Tallies().Where(static tally => tally.Count > HintsMax).Select(static tally => tally.Target).ToList();
        if (Array.Exists(set.All, static cache => !cache.IsScanned) || replica.Known is { LackingCount: > 0 })
        {
            behind.Add(current.Now.Self);
        }

        var shares = set
            .All.Zip(question.WantedBytes, (cache, bytes) =>
                cache.Index.ShareOf(question.Slots, bytes) with
                {
                    Evicted = cache.EvictedHere,
                }
            )
            .ToArray();
        return new SurveyAnswer(Now, [.. behind], Reads: [], ReadsNext: 0, shares);
    }

    private async Task<SurveyAnswer?> AskAsync(
        ClusterSnapshot cluster,
        Peer peer,
        SurveyQuestion question,
        CancellationToken cancellationToken
    )
    {
        var asked = Now;
        peer.AskedAt = time.GetTimestamp();
        var request = new PeerRequest.Caches(question.Encode());
        var reply = await links.CallAsync(peer.Id, cluster.Epoch, request, Deadline.After(Timeout, time), cancellationToken);
        return reply is PeerReply.Caches(var bytes) ? SurveyAnswer.Decode(bytes.Span, asked, Now) : null;
    }

    private void UpdateStandings(List<(NodeId Member, SurveyAnswer Answer)> answers)
    {
        var answered = answers.Select(static each => each.Member).ToHashSet();
        var behind = answers.SelectMany(static each => each.Answer.Behind).ToHashSet();
        foreach (var peer in _peers.Values)
        {
            var standing =
                !answered.Contains(peer.Id) ? Standing.Away
                : behind.Contains(peer.Id) ? Standing.Behind
                : Standing.Current;
            if (standing != peer.Standing)
            {
                peer.Standing = standing;
                _assignedUnder = null;
            }
        }
    }

    // Gives each slot to the first of its owners with the best standing.
    private void Assign(ClusterSnapshot cluster)
    {
        if (ReferenceEquals(cluster, _assignedUnder))
        {
            return;
        }

        _assignedUnder = cluster;
        _peers = cluster.Topology.Members.ToArray().ToDictionary(static member => member.Id, member => PeerOf(member.Id, cluster));
        foreach (var peer in _peers.Values)
        {
            peer.Slots = new SlotSet();
        }

        foreach (var slot in SlotSet.All().Slots())
        {
            Peer? best = null;
            foreach (var owner in cluster.Ring.Owners(slot))
            {
                if (_peers.TryGetValue(owner, out var peer) && peer.Standing < (best?.Standing ?? Standing.Away))
                {
                    best = peer;
                }
            }

            best?.Slots.Add(slot);
        }
    }

    // A "far follower" is a member of another region that has no voters. It has no share of a cache, and reports only reads. A survey does
    // not wait for it, because writers wait for surveys.
    private Peer PeerOf(NodeId member, ClusterSnapshot cluster)
    {
        var isFarFollower = !cluster.IsNear(member) && !cluster.Ring.Involves(member);
        return _peers.TryGetValue(member, out var known) && known.IsFarFollower == isFarFollower ? known : new Peer(member, isFarFollower);
    }

    private sealed class Peer(NodeId id, bool isFarFollower)
    {
        public readonly NodeId Id = id;
        public readonly bool IsFarFollower = isFarFollower;
        public SurveyAnswer? Answer; // a far follower's answer is reused until its next one arrives
        public Standing Standing;
        public SlotSet Slots = new();
        public long ReadsFrom;
        public long AskedAt;
        public Task<SurveyAnswer?>? Call; // a call to a member that is away is not awaited, and may outlast several surveys
    }
}
