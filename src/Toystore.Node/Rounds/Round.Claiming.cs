using Toystore.Core.Placement;
using Toystore.Node.Voting;
using Toystore.Tasks;

namespace Toystore.Node.Rounds;

/// <content>Gets the ballots that the round's work needs, before it reads anything. Work that has to wait for one gets a later
/// round.</content>
internal sealed partial class Round
{
    private static readonly TimeSpan MergingWaitMax = TimeSpan.FromMilliseconds(500);

    // Removes the work that has to wait.
    private void Claim(List<RoundWork> all)
    {
        List<RoundWork>? asking = null,
            taking = null,
            borrowing = null;
        all.RemoveAll(work =>
        {
            var need = _cluster.HasBallots ? work.TakeNeed() : LeadNeed.None;
            work.Claim = _cluster.HasBallots && parts.Leads.ReadyFor(_cluster, work.Slot) is { } lead ? lead : default(Claim);
            if (need == LeadNeed.None || work.Claim.Lead is not null || (!work.IsAtHub && parts.Leads.IsAlone(_cluster, work.Slot)))
            {
                return false;
            }

            var waiting =
                work.IsAtHub ? borrowing ??= []
                : need == LeadNeed.Ballot ? taking ??= []
                : parts.Leads.MayBeLedElsewhere(_cluster, work.Slot) ? asking ??= []
                : null;
            waiting?.Add(work);
            return waiting is not null;
        });

        if (asking is not null)
        {
            _ = RunLaterAsync(asking, slots =>
                parts.Leads.AskLeadersAsync(_cluster, slots, Deadline.After(MergingWaitMax, _coordination.Time))
            );
        }

        if (taking is not null)
        {
            _ = RunLaterAsync(taking, slots => parts.Leads.ClaimAsync(_cluster, slots, asHub: false));
        }

        if (borrowing is not null)
        {
            _ = RunLaterAsync(borrowing, slots => parts.Leads.ClaimAsync(_cluster, slots, asHub: true));
        }
    }

    private async Unawaited RunLaterAsync(List<RoundWork> all, Func<List<Slot>, Task<Dictionary<Slot, Claim>>> claim)
    {
        try
        {
            var claims = await claim([.. all.Select(static work => work.Slot).Distinct()]);
            all.ForEach(work => work.Claim = claims[work.Slot]);
        }
        catch (Exception problem)
        {
            all.ForEach(work => work.Failed(problem));
            return;
        }

        Begin(parts, all);
    }
}
