using System.Runtime.CompilerServices;
using Toystore.Core.Versions;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Requests;

/// <summary>Orders a single last-write-wins write with the rounds of its slot (<see cref="PlainOrder"/>).</summary>
internal sealed partial class WriteCoordinator
{
    // Each question takes half of the remaining time. A write that has asked this often without a quorum is refused.
    private const int QuestionsMax = 3;

    // True if a last-write-wins write must leave notices at the owners, which make rounds wait for it. It skips them only if it may fall
    // back, has no majority, and would not ask for the last dot anyway.
    private bool LeavesNotices(in CoordinatedWrite request)
    {
        var asksAnyway = !request.Replaces && (request.Quorums.Copies > 1 || request.Cluster.Owns(request.Slot));
        return asksAnyway || request.Options.Order != WriteOrder.Preferred || !reach.LacksMajority(request.Cluster, request.Slot);
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<WriteAttempt> WriteInOrderAsync(CoordinatedWrite request, VersionVector seen)
    {
        var cluster = request.Cluster;
        var options = request.Options;
        var place = new StoreKey(StoreArea.Data, request.Slot, request.Key);
        if (PlainOrder.IsHeldHere(replica.Holds, reach, cluster, place))
        {
            return Refusals.Held;
        }

        for (var question = 1; ; question++)
        {
            var ordered = new OrderedWrite(orderedWriteServices, cluster, place, time.GetTimestamp())
            {
                Order = options.Order,
                Notice = replica.Holds.NewName(),
                W = options.W,
            };
            var needed = RequestQuorums.AskedBefore(request.Quorums, options.W);
            var last = await new LastWriteQuestion(lastWriteQuestionServices, cluster, request.Key, needed, request.Deadline)
            {
                Write = ordered,
            }.AskAsync();
            if (last.Notices == NoticeState.Left)
            {
                var attempt = await WriteAboveAsync(request with { Ordered = ordered }, seen, last.Last);
                ordered.Withdraw(ordered.IsSent ? default : ordered.Noticed);
                return attempt;
            }

            if (await learner.IsOvertakenAsync(last.Newer, request.Deadline))
            {
                return WriteAttempt.StartAgain;
            }

            if (last.Notices == NoticeState.Held)
            {
                return Refusals.Held;
            }

            // A small W says that the write is not to wait for a majority.
            var lacksMajority = last.Notices == NoticeState.NoMajority || request.Needed.Most < request.Quorums.Covering;
            if (lacksMajority && options.Order == WriteOrder.Preferred)
            {
                counters.CountFallback();
                return await WriteAboveAsync(request with { OwnerMayHaveHigherDot = !request.Replaces }, seen, last.Last);
            }

            if (lacksMajority || question == QuestionsMax)
            {
                return !lacksMajority && last.Notices == NoticeState.Overloaded ? Refusals.OwnersOverloaded : Refusals.NoMajority;
            }

            if (request.Deadline.HasPassed(time))
            {
                return Refusals.LateWrite;
            }
        }
    }

    private ValueTask<WriteAttempt> WriteAboveAsync(in CoordinatedWrite request, VersionVector seen, Dot last) =>
        request.Replaces
            ? ReplaceAsync(request, seen, last)
            : spreader.SpreadAsync(
                request,
                new ClientWrite(request.Value, seen, Coverage.All, request.Options.RequestId, default) { Last = last }
            );
}
