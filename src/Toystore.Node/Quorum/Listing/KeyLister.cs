using System.Runtime.InteropServices;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Quorum;

/// <summary>
/// Lists keys across the cluster. Every member is asked for its next keys that show a value, in the order of the listing. The answers are
/// merged by key, up to the key that all of them have reached. For each slot, R of the owners that answer its reads must be among the
/// members that answered. So all must follow the same topology, and a round in which a member has a newer one is repeated.
/// </summary>
/// <remarks>
/// Deleted keys are not sent. So a key that only few owners name is missing at the others, or deleted there, and a read decides. Sending
/// and merging deleted keys too would cost too much. After a mass deletion, a page of ten keys would carry a hundred thousand others.
/// With regions, only the groups that serve the prefix are asked, and each key is judged by its own group (regions.md, rule 15).
/// </remarks>
internal sealed class KeyLister(
    IPeers peers,
    DiskCheck diskCheck,
    TopologyLearner learner,
    ReadCoordinator readCoordinator,
    TimerWheel wheel,
    TimeProvider time,
    KeyScanner scanner,
    KeyCounter counter
)
{
    // The maximum number of pages read for one request. If nothing is left of a page, the next one follows, as long as the time allows.
    private const int RoundsMax = 64;
    private const int ReadsAtOnce = 64;

    /// <summary>Lists one page. It waits for <paramref name="silent"/> members only if needed, and adds those that do not answer.</summary>
    public async ValueTask<ListOutcome> ListAsync(
        ClusterSnapshot cluster,
        ListOptions options,
        HashSet<NodeId> silent,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        if (options.Counts && await counter.CountAsync(deadline, cancellationToken) is { } count)
        {
            return new ListOutcome.Page([], null) { Counts = count };
        }

        var now = UnixTime.From(time.GetUtcNow());
        var keys = new List<ListedKey>();
        var path = ListingPath.Of(options);
        for (var round = 0; round < RoundsMax && !path.IsAtEnd && keys.Count < options.Limit; round++)
        {
            var request = path.Ask(options.Limit - keys.Count);
            var (pages, newer, failure) = await AskAllAsync(cluster, request, options, silent, deadline, cancellationToken);
            if (newer.IsThere && await learner.LearnAsync(newer, deadline) is { } next)
            {
                cluster = next;
                continue;
            }

            if (Problem(cluster, pages, options, failure) is { } problem)
            {
                return problem;
            }

            var reached = pages
                .Values.Where(page => page.Covered is not null)
                .Select(page => (Key?)page.Covered!.Value.Key)
                .OrderBy(key => key!.Value, path)
                .FirstOrDefault();
            if (
                await MergeAsync(
                    cluster,
                    pages,
                    path,
                    reached,
                    options with
                    {
                        Limit = options.Limit - keys.Count,
                    },
                    now,
                    deadline,
                    cancellationToken
                )
                is not { } merged
            )
            {
                return new ListOutcome.Unavailable(
                    "The owners disagree on whether a key exists, or one cannot read its record, and too few of them answered in time. Try again when more nodes are up."
                );
            }

            keys.AddRange(merged.Visible);
            if ((merged.Next ?? reached) is not { } last)
            {
                return PageOf(keys, path, isLast: true);
            }

            path.GoBeyond(last, isListed: keys.Count > 0 && (keys[^1].Key == last || path.Joins(keys[^1].Key, last)));
            if (deadline.HasPassed(time))
            {
                break;
            }
        }

        return path.IsAtEnd || path.After is not null
            ? PageOf(keys, path, path.IsAtEnd)
            : new ListOutcome.Unavailable("No key was found in time. Try again with a longer timeout.") { IsTransient = true };
    }

    private static ListOutcome.Page PageOf(List<ListedKey> found, ListingPath path, bool isLast)
    {
        var groups = found.Select(listed => path.GroupOf(listed.Key)).OfType<Key>().ToList();
        var keys = groups.Count == 0 ? found : found.FindAll(listed => path.GroupOf(listed.Key) is null);
        return new ListOutcome.Page(new ListedKeys(keys), isLast ? null : path.After) { Prefixes = groups };
    }

    // Asks all members. A silent member is waited for only once per listing, unless the others are too few.
    private async Task<(Dictionary<NodeId, PeerReply.Keys> Pages, Newer Newer, string? Failure)> AskAllAsync(
        ClusterSnapshot cluster,
        PeerRequest request,
        ListOptions options,
        HashSet<NodeId> silent,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        var asked = new List<(NodeId Node, Task<PeerReply> Reply)>();
        foreach (var member in cluster.MembersOf(cluster.ViewsOf(options.Prefix.Span)))
        {
            var reply =
                member == cluster.Self
                    ? scanner.ScanAsync(cluster, request, deadline, cancellationToken)
                    : peers.CallAsync(member, cluster.Epoch, request, deadline, cancellationToken);
            asked.Add((member, reply.AsTask()));
        }

        var timeout = Deadline.After(KeyCounter.WaitTimeout, time);
        await Alarm.EndsBeforeAsync(
            Task.WhenAll(asked.Where(each => !silent.Contains(each.Node)).Select(each => each.Reply)),
            timeout.Timestamp < deadline.Timestamp ? timeout : deadline,
            wheel
        );

        var pages = new Dictionary<NodeId, PeerReply.Keys>();
        var newer = default(Newer);
        string? failure = null;
        while (true)
        {
            foreach (var (node, reply) in asked.Where(each => each.Reply.IsCompleted).ToList())
            {
                asked.Remove((node, reply));
                switch (await reply)
                {
                    case PeerReply.Keys page:
                        pages.Add(node, page);
                        break;
                    case PeerReply.StaleEpoch(var theirs) when Newer.Of(cluster, node, theirs) is { IsThere: true } shown:
                        if (shown.Epoch.Number > newer.Epoch.Number)
                        {
                            newer = shown;
                        }

                        break;
                    case PeerReply.Failed(var why):
                        failure = $"{node} says: {why}";
                        break;
                    default:
                        break;
                }
            }

            if (
                asked.Count == 0
                || newer.IsThere
                || deadline.HasPassed(time)
                || Problem(cluster, pages, options, failure) is not ListOutcome.Unavailable
            )
            {
                silent.UnionWith(asked.Select(each => each.Node));
                return (pages, newer, failure);
            }

            await Alarm.EndsBeforeAsync(Task.WhenAny(asked.Select(each => each.Reply)), deadline, wheel);
        }
    }

    private static ListOutcome? Problem(
        ClusterSnapshot cluster,
        Dictionary<NodeId, PeerReply.Keys> pages,
        ListOptions options,
        string? failure
    ) =>
        cluster
            .ViewsOf(options.Prefix.Span)
            .Select(view => ProblemIn(view, pages, options.R, failure))
            .FirstOrDefault(static problem => problem is not null);

    private static ListOutcome? ProblemIn(ClusterSnapshot cluster, Dictionary<NodeId, PeerReply.Keys> pages, int? r, string? failure)
    {
        var hasRemovedOwners = cluster.Topology.Owners.Nodes.Length > cluster.Topology.Members.Length;
        if (r is null && !hasRemovedOwners && cluster.MembersOf(cluster).TrueForAll(pages.ContainsKey))
        {
            return null; // all owners of all slots have answered, as nearly always
        }

        for (var index = 0; index < Slot.Count; index++)
        {
            var slot = new Slot((ushort)index);
            var quorums = cluster.Ring.QuorumsOf(slot);
            var needed = r ?? quorums.Reads;
            if (needed < 1 || needed > quorums.Copies)
            {
                return new ListOutcome.Invalid(
                    $"R = {needed} is not possible: the cluster keeps {quorums.Copies} {(quorums.Copies == 1 ? "copy" : "copies")}. Ask for 1 to {quorums.Copies}."
                );
            }

            var answered = CountAnswering(cluster, pages, slot);
            if (answered < needed)
            {
                return new ListOutcome.Unavailable(
                    $"{answered} of R = {needed} owners of slot {slot} answered in time. Try again when more nodes are up, or list with a smaller R."
                        + (failure is null ? "" : $" ({failure}.)")
                );
            }
        }

        return null;
    }

    // Returns the visible keys, one per group, up to the last key that all answers cover. `Next` is the key to continue after, if the page
    // ends sooner. Returns null if some key's existence cannot be determined.
    private async ValueTask<(List<ListedKey> Visible, Key? Next)?> MergeAsync(
        ClusterSnapshot cluster,
        Dictionary<NodeId, PeerReply.Keys> pages,
        ListingPath path,
        Key? covered,
        ListOptions options,
        UnixTime now,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        var visible = new List<ListedKey>();
        Key? hidden = null; // the first key of a group of which nothing is visible yet
        foreach (var some in Merge(cluster, pages, path, covered).Chunk(Math.Min(options.Limit, ReadsAtOnce)))
        {
            var reads = Array.ConvertAll(some, named =>
            {
                var view = cluster.For(named.Held.Key);
                var enough = OwnersToConfirm(view, pages, Slot.Of(named.Held.Key), options.R);
                return (named.Held.Unknowing || named.Owners < enough) && MayShow(named.Held)
                    ? ExistsAsync(
                            view,
                            pages,
                            named.Held.Key,
                            new ReadOptions { R = named.Held.Unknowing ? options.R : enough, Policy = options.Policy },
                            deadline,
                            cancellationToken
                        )
                        .AsTask()
                    : null;
            });
            for (var i = 0; i < some.Length; i++)
            {
                var held = some[i].Held;
                if (hidden is { } first && !path.Joins(first, held.Key))
                {
                    return (visible, first); // the owners have not sent the rest of its group, so the next page continues there
                }

                if (visible.Count > 0 && path.Joins(visible[^1].Key, held.Key))
                {
                    continue;
                }

                var values = ValuesOf(cluster, held, options.Policy, now);
                var isThere = reads[i] is { } read ? await read : values > 0;
                if (isThere is null)
                {
                    return null;
                }

                if (isThere.Value)
                {
                    hidden = null;
                    visible.Add(new ListedKey(held.Key, held.Container, values));
                    if (visible.Count == options.Limit)
                    {
                        return (visible, held.Key);
                    }
                }
                else if (path.GroupOf(held.Key) is not null)
                {
                    hidden ??= held.Key;
                }
            }
        }

        return (visible, hidden);

        bool MayShow(in HeldKey held) => held.Unknowing || ValuesOf(cluster, held, options.Policy, now) > 0;
    }

    // Returns the number of owners that must list a key for it to count as existing. A key with fewer is read with this number as R. It is
    // normally R, but all owners that answered if R + W <= N, because R of them may have missed a delete. The same goes while
    // one of them is unverified.
    private int OwnersToConfirm(ClusterSnapshot cluster, Dictionary<NodeId, PeerReply.Keys> pages, Slot slot, int? r)
    {
        var quorums = cluster.Ring.QuorumsOf(slot);
        quorums = quorums with { Reads = r ?? quorums.Reads };
        var areVerified = !diskCheck.IsUnverified && !pages.Values.Any(static page => page.IsUnverified);
        return quorums.Overlap && areVerified ? quorums.Reads : CountAnswering(cluster, pages, slot);
    }

    private static int CountAnswering(ClusterSnapshot cluster, Dictionary<NodeId, PeerReply.Keys> pages, Slot slot)
    {
        var answering = 0;
        foreach (var owner in cluster.Ring.Owners(slot))
        {
            answering += pages.ContainsKey(owner) ? 1 : 0;
        }

        return answering;
    }

    // Returns the keys in order, each with the merged content of all answers that name it, and the number of its readable owners among
    // these.
    private static IEnumerable<(HeldKey Held, int Owners)> Merge(
        ClusterSnapshot cluster,
        Dictionary<NodeId, PeerReply.Keys> pages,
        ListingPath path,
        Key? covered
    )
    {
        var merged = new Dictionary<Key, (HeldKey Held, int Owners)>();
        foreach (var (node, page) in pages)
        {
            foreach (var listed in page.Page)
            {
                // A copy outside the key's group shows nothing. It keeps its place, since its owner may have held back the keys after it.
                var ring = cluster.For(listed.Key).Ring;
                var slot = Slot.Of(listed.Key);
                var isFollower = !ring.IsOwner(slot, node) && ring.Whole.IsOwner(slot, node);
                var held = isFollower ? new HeldKey(listed.Key, Container.Empty, Unknowing: false) : listed;
                ref var named = ref CollectionsMarshal.GetValueRefOrAddDefault(merged, held.Key, out var isKnown);
                named.Held = isKnown
                    ? new HeldKey(held.Key, named.Held.Container.Merge(held.Container), named.Held.Unknowing || held.Unknowing)
                    : held;
                named.Owners += ring.Owners(slot).Contains(node) ? 1 : 0;
            }
        }

        return merged
            .Values.OrderBy(named => named.Held.Key, path)
            .TakeWhile(named => covered is not { } end || path.Compare(named.Held.Key, end) <= 0);
    }

    private static int ValuesOf(ClusterSnapshot cluster, HeldKey held, ConflictPolicy? policy, UnixTime now) =>
        Presentation.Values(held.Container, policy ?? cluster.Topology.PolicyFor(held.Key), now).Length;

    // Checks with a quorum read whether a key exists. The read asks the other owners and also repairs a garbled record. An owner that has
    // not answered the listing is the last to be sent the read: it may take all the time. Null if the read cannot tell either.
    private async ValueTask<bool?> ExistsAsync(
        ClusterSnapshot cluster,
        Dictionary<NodeId, PeerReply.Keys> pages,
        Key key,
        ReadOptions options,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        if (cluster.PositionOfSelf(Slot.Of(key)) >= 0)
        {
            return IsFound(await readCoordinator.ReadAsync(cluster, key, options, deadline, cancellationToken));
        }

        foreach (var node in cluster.Ring.Owners(Slot.Of(key)).ToArray().OrderByDescending(pages.ContainsKey))
        {
            if (
                await peers.CallAsync(
                    node,
                    cluster.EpochOf(Slot.Of(key)),
                    new PeerRequest.CoordinateRead(key, options),
                    deadline,
                    cancellationToken
                )
                    is PeerReply.Read read
                && IsFound(read.Outcome) is { } found
            )
            {
                return found;
            }
        }

        return null;
    }

    private static bool? IsFound(ReadOutcome outcome) =>
        outcome switch
        {
            ReadOutcome.Found or ReadOutcome.Invalid { IsCollection: true } => true,
            ReadOutcome.NotFound => false,
            _ => null,
        };
}
