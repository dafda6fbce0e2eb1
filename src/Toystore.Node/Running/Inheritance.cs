using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Logs;
using Toystore.Core.Placement;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Logs;
using Toystore.Node.Quorum;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Running;

/// <summary>Takes over what the ballots of an upgraded cluster have left, before its log is opened (docs/protocols/levels.md).</summary>
/// <remarks>
/// A load asks one owner, so the log has to have every version that some owner lacks. Those are above the floors, and their owners deliver
/// them like any version from outside the log. An owner shows its votes once it has done that. The proposals to keep are then one entry.
/// <para>
/// A later leader may do all this again, with other owners. That is safe, since nothing is served in between: each adds only whole
/// proposals, and no two majorities show two that conflict.
/// </para>
/// </remarks>
internal sealed class Inheritance(
    Term term,
    ReplicatedLog log,
    HotKeys keys,
    EntryWriter entries,
    OwnerCalls owners,
    CurrentCluster cluster,
    TimeProvider time,
    ILogger logger
)
{
    private static readonly TimeSpan BetweenSurveys = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan BetweenWarnings = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan PageTimeout = TimeSpan.FromSeconds(5);

    /// <summary>True if the given members are enough to answer for a slot: as many as a ballot needed, or all that are left.</summary>
    public static bool AreEnough(ClusterSnapshot now, Slot slot, Func<NodeId, bool> answers)
    {
        var members = now.Ring.Owners(slot).ToArray().Where(now.IsMember).ToList();
        return members.Count(answers) >= Math.Min(OwnersNeeded.Promises(now, slot).Most, members.Count);
    }

    /// <summary>Returns true once the log has it all. If the term ends first, it returns false or never.</summary>
    public async Task<bool> TryTakeAsync()
    {
        for (var warnAt = Deadline.After(BetweenWarnings, time); ; )
        {
            var now = cluster.Now;
            var members = now.MembersOf(now);
            var answers = await Task.WhenAll(members.Select(ReadAsync));
            await log.Turn;
            if (log.Leader?.Term != term)
            {
                return false;
            }

            var shown = members
                .Zip(answers)
                .Where(static each => each.Second is not null)
                .ToDictionary(each => each.First, each => each.Second!);
            var unanswered = SlotSet.All().Slots().Where(slot => !IsAnswered(now, slot, shown)).ToList();
            if (unanswered.Count == 0)
            {
                await CommitAsync(
                    from each in shown
                    from vote in each.Value.Each
                    where now.Ring.Owners(vote.Slot).Contains(each.Key)
                    select vote
                );
                return true;
            }

            if (warnAt.HasPassed(time))
            {
                warnAt = Deadline.After(BetweenWarnings, time);
                logger.AwaitsInheritance(unanswered.Count, string.Join(", ", members.Except(shown.Keys)));
            }

            await Task.Delay(BetweenSurveys, time);
        }
    }

    // An owner that has lost something of the slot counts only if all owners have answered, since no better answer can come then.
    private static bool IsAnswered(ClusterSnapshot now, Slot slot, Dictionary<NodeId, OwnerAnswer.Votes> shown) =>
        AreEnough(now, slot, owner => shown.TryGetValue(owner, out var answer) && answer.Vouched.Contains(slot))
        || now.Ring.Owners(slot).ToArray().Where(now.IsMember).All(shown.ContainsKey);

    // Returns all pages of a member as one; null if it cannot answer yet.
    private async Task<OwnerAnswer.Votes?> ReadAsync(NodeId member)
    {
        var votes = new List<(Slot, SlotVote)>();
        var vouched = SlotSet.All();
        StoreKey? after = null;
        do
        {
            if (
                await owners.AskAsync(member, new OwnerRequest.ReadVotes(after), Deadline.After(PageTimeout, time))
                is not OwnerAnswer.Votes page
            )
            {
                return null;
            }

            votes.AddRange(page.Each);
            vouched.IntersectWith(page.Vouched);
            after = page.Next;
        } while (after is not null);

        return new OwnerAnswer.Votes(votes, vouched, Next: null);
    }

    private async Task CommitAsync(IEnumerable<(Slot, SlotVote)> votes)
    {
        var records = OpenVotes.RecordsToKeep(votes).ToList();
        foreach (var (key, container) in records)
        {
            keys.Merge(key, RecordCommands.ContainerOf(container)!);
        }

        var committed = new TaskCompletionSource();
        entries.WhenConfirmed(committed.SetResult);
        await committed.Task;
        logger.Inherited(records.Count);
    }
}
