using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Backup;

/// <summary>Reads slots and collections from the members' snapshots of a cut, under the topology of that time.</summary>
internal sealed class CutReader(CurrentCluster current, IPeers peers, LocalSlots local, Func<Action, Task> runAside, TimeProvider time)
{
    private const int CollectionPageBytes = 1 << 20;

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LoadWait = TimeSpan.FromSeconds(2); // the caller's own timeout must not end the load

    private UnixTime Now => UnixTime.From(time.GetUtcNow());

    /// <summary>Reads a page of slots, for which all members together send about so many bytes.</summary>
    /// <exception cref="BackupException">The question is invalid.</exception>
    public async Task<SlotPage> ReadAsync(BackupCut cut, SlotQuery query, double bytes)
    {
        var held = local.Cuts.Use(cut.Id);
        var cluster = held?.Cluster ?? current.Now;
        var members = cluster.MembersOf(cluster.ViewsOf(query.Prefix));
        var request = SlotSurvey.RequestOf(query, bytes, members.Count) with { Cut = cut.Id };
        var answers = await Task.WhenAll(members.Select(AskForBothAsync));
        await Task.Yield(); // leaves the thread that has read the last answer to its sockets
        var page = new SurveyFold(cluster, request, answers, Now).ToPage();
        Array.ForEach(page.Slots, state => state.HasLostSnapshot = held is null || HasLostAny(cut, answers));
        return page;

        // A node without the cut does not know the owners of that time.
        async Task<MemberAnswer> AskForBothAsync(NodeId member)
        {
            var hints = held is null ? new PeerReply.Failed("the cut is gone") : await AskAsync(cut, member, request);
            return new MemberAnswer(
                member,
                hints,
                hints is PeerReply.Slots ? await AskAsync(cut, member, request with { OfHints = false }) : hints
            );
        }
    }

    /// <summary>Reads a page of a collection that has element records. This node keeps all of it in memory until the last page.</summary>
    /// <exception cref="BackupException">The question is invalid.</exception>
    public async Task<PartPage> ReadPartAsync(BackupCut cut, PartQuery query)
    {
        var key = PartReader.KeyOf(query);
        if (local.Cuts.Use(cut.Id) is not { } held)
        {
            return new PartPage(null, "a node has lost its snapshots") { HasLostSnapshot = true };
        }

        var collection = held.Begin(key, each => LoadAsync(cut, held.Cluster, each));
        try
        {
            await collection.Loading.WaitAsync(LoadWait, time);
        }
        catch (TimeoutException)
        {
            return new PartPage(null, null) { IsLoading = true };
        }

        var page = collection.PageAfter(query.After);
        if (page.Next is null)
        {
            held.End(key);
        }

        return page;
    }

    private static bool HasLostAny(BackupCut cut, IEnumerable<MemberAnswer> answers) =>
        answers.Any(answer => answer.Copies is not PeerReply.Slots && cut.Members.Contains($"{answer.Member}"));

    private static PeerReply Within(PeerReply reply, Key? after, Key? last) =>
        reply is PeerReply.Slots page
            ? page with
            {
                Records = new PeerReply.Keys([.. page.Records.Page.Where(held => IsWithin(held.Key, after, last))], Covered: null),
            }
            : reply;

    // The head belongs to the first page, whatever its name.
    private static bool IsWithin(Key record, Key? after, Key? last) =>
        ElementKeys.Has(record.Span) ? !(after?.CompareTo(record) >= 0) && !(last?.CompareTo(record) < 0) : after is null;

    // Merges the members' records page by page, in the order of their names.
    private async Task LoadAsync(BackupCut cut, ClusterSnapshot cluster, CutCollection collection)
    {
        var slot = Slot.Of(collection.Key);
        var members = cluster.MembersOf(cluster.ViewsOf(collection.Key.Span));
        var request = SlotSurvey.RequestOf(
            new SlotQuery([slot.Index], SlotDetail.Values, collection.Key.Span.ToArray(), null),
            CollectionPageBytes,
            members: 1
        ) with
        {
            Cut = cut.Id,
            Collection = collection.Key,
        };
        var hints = await Task.WhenAll(members.Select(member => ReadAllHintsAsync(cut, member, request)));
        for (request = request with { OfHints = false }; ; )
        {
            var copies = await Task.WhenAll(members.Select(AskForCopiesAsync));
            var last = copies.OfType<PeerReply.Slots>().Min(static page => page.Records.Covered?.Key);
            MemberAnswer[] answers =
            [
                .. members.Select(
                    (member, at) =>
                        new MemberAnswer(member, Within(hints[at], request.After, last), Within(copies[at], request.After, last))
                ),
            ];
            await Task.Yield(); // leaves the thread that has read the last answer to its sockets
            var records = new List<(Key Key, Container Container)>();
            var fold = new SurveyFold(cluster, request, answers, Now) { Merged = records };
            collection.Add(records, fold.ToPage().Slots[0].Doubt, HasLostAny(cut, answers), Now);
            if (last is null)
            {
                var now = Now;
                await runAside(() => collection.Finish(now));
                return;
            }

            request = request with { After = last };
        }

        Task<PeerReply> AskForCopiesAsync(NodeId member, int at) =>
            hints[at] is PeerReply.Slots && cluster.Whole.Ring.Owners(slot).Contains(member)
                ? AskAsync(cut, member, request)
                : Task.FromResult(hints[at] is PeerReply.Slots ? new PeerReply.Slots([], new([], null)) : hints[at]);
    }

    private async Task<PeerReply> ReadAllHintsAsync(BackupCut cut, NodeId member, PeerRequest.ScanSlots request)
    {
        var found = new List<HeldKey>();
        while (true)
        {
            var reply = await AskAsync(cut, member, request);
            if (reply is not PeerReply.Slots { Records: var (page, covered) })
            {
                return reply;
            }

            found.AddRange(page);
            if (covered is not { } end)
            {
                return new PeerReply.Slots([], new PeerReply.Keys(found, Covered: null));
            }

            request = request with { After = end.Key };
        }
    }

    private async Task<PeerReply> AskAsync(BackupCut cut, NodeId member, PeerRequest.ScanSlots request)
    {
        var now = current.Now;
        if (!cut.Members.Contains($"{member}") || (member != now.Self && !peers.Health(member).IsCountedOn))
        {
            return new PeerReply.Unreachable("it is down, or was at the cut");
        }

        return member == now.Self
            ? await local.AnswerFromCutAsync(request, CancellationToken.None)
            : await peers.CallAsync(member, now.Epoch, request, Deadline.After(WaitTimeout, time), CancellationToken.None);
    }
}
