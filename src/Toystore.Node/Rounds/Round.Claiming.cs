using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Node.Voting;
using Toystore.Tasks;

namespace Toystore.Node.Rounds;

/// <content>Gets the ballots that the round's work needs, before it reads anything. Work that has to wait for one gets a later
/// round.</content>
internal sealed partial class Round
{
    private static readonly TimeSpan MergingWaitMax = TimeSpan.FromMilliseconds(500);

    // Removes from the list the work that has to wait: to ask whether another node leads its slot (`asking`), to win ballots as an owner
    // (`taking`), or to borrow them as the hub (`borrowing`). Such work gets a new round when the answers arrive.
    private void Claim(List<RoundWork> all)
    {
        List<Claimant>? asking = null,
            taking = null,
            borrowing = null;
        all.RemoveAll(work =>
        {
            if (work is { IsAtHub: true, MayGoToOwners: true })
            {
                ReturnStaleLoans(work);
            }

            // Each attempt to recover a transaction borrows all its slots again, so a fallback cannot wait for its slot to be returned.
            if (work is { IsAtHub: true, IsFallback: true } && services.Leads.ReadyAtHub(_cluster, work.Slot) is null)
            {
                work.Claim = services.Leads.TooFew(_cluster, work.Slot) ?? Refusals.Interrupted;
                return false;
            }

            work.Claim = services.Leads.ReadyFor(_cluster, work.Slot) is { } lead ? lead : default(Claim);
            if (work.IsAtHub || work.IsShared)
            {
                var lacking = work.IsAtHub ? LoansLackedBy(work) : BallotsLackedBy(work);
                if (lacking is not null)
                {
                    var claimants = work.IsAtHub ? borrowing ??= [] : taking ??= [];
                    claimants.Add(new Claimant(work, lacking));
                }

                return lacking is not null;
            }

            // A proposal to owners that are known to be out of reach would only leave its outcome unknown, and prevent the fallback.
            if (services.Leads.TooFew(_cluster, work.Slot) is { } noMajority)
            {
                work.Claim = noMajority;
                return false;
            }

            var need = work.TakeNeed();
            if (need == LeadNeed.None || work.Claim.Lead is not null || services.Leads.IsAlone(_cluster, work.Slot))
            {
                return false;
            }

            var waiting =
                need == LeadNeed.Ballot ? taking ??= []
                : services.Leads.MayBeLedElsewhere(_cluster, work.Slot) ? asking ??= []
                : null;
            waiting?.Add(new Claimant(work, [work.Slot]));
            return waiting is not null;
        });

        if (asking is not null)
        {
            _ = RunLaterAsync(asking, slots =>
                services.Claims.AskLeadersAsync(_cluster, slots, Deadline.After(MergingWaitMax, services.Time))
            );
        }

        if (taking is not null)
        {
            _ = RunLaterAsync(taking, slots => services.Claims.ClaimAsync(_cluster, slots, asHub: false));
        }

        if (borrowing is not null)
        {
            _ = RunLaterAsync(borrowing, slots => services.Claims.ClaimAsync(_cluster, slots, asHub: true));
        }
    }

    private void ReturnStaleLoans(RoundWork work)
    {
        foreach (var line in work.Lines)
        {
            if (work.IsShared || line.Slot == work.Slot)
            {
                services.Claims.ReturnIfStale(_cluster, line.Slot);
            }
        }
    }

    // Returns null if shared work has all ballots that it can use.
    private List<Slot>? BallotsLackedBy(RoundWork work)
    {
        List<Slot>? lacking = null;
        foreach (var line in work.Lines)
        {
            if (services.Leads.ReadyFor(_cluster, line.Slot) is null && services.Leads.MayShare(_cluster, work.Slot, line.Slot))
            {
                (lacking ??= []).Add(line.Slot);
            }
        }

        return lacking;
    }

    // Returns null if the hub has all ballots that the work is known to need.
    private List<Slot>? LoansLackedBy(RoundWork work)
    {
        List<Slot>? lacking = null;
        foreach (var slot in work.SlotsToBorrow())
        {
            if (services.Leads.ReadyAtHub(_cluster, slot) is null && work.Queues!.TryTake(work, slot))
            {
                (lacking ??= []).Add(slot);
            }
        }

        return lacking;
    }

    private async Unawaited RunLaterAsync(List<Claimant> all, Func<List<Slot>, Task<Dictionary<Slot, Claim>>> claim)
    {
        try
        {
            var began = services.Time.GetTimestamp();
            var claims = await claim([.. all.SelectMany(static each => each.Slots).Distinct()]);
            var wait = services.Time.GetElapsedTime(began);
            all.ForEach(each => Deliver(each, claims, wait));
        }
        catch (Exception problem)
        {
            all.ForEach(each => each.Work.Failed(problem));
            return;
        }

        Begin(services, all.ConvertAll(static each => each.Work));
    }

    private void Deliver(Claimant claimant, Dictionary<Slot, Claim> claims, TimeSpan wait)
    {
        var (work, slots) = claimant;
        if (slots.Contains(work.Slot))
        {
            work.Claim = claims[work.Slot];
        }

        if (work is { IsAtHub: true, MayGoToOwners: false })
        {
            work.Lines.ForEach(line => work.Queues!.NoteUse(line.Slot)); // or a slow loan would count as unused when it arrives
        }

        var failed = slots.FindAll(slot => claims[slot].Lead is null);
        if (failed.Count == 0)
        {
            work.SlowBallots = wait > services.Limits.BallotWaitMax ? slots : null;
        }
        else
        {
            // A slot whose owners have changed meanwhile gets another try.
            failed.RemoveAll(slot => !services.Cluster.IsSince(slot, _cluster.Topology.SinceOf(slot)));
            work.FailedClaims = failed.Distinct().ToDictionary(static slot => slot, slot => claims[slot]);
        }
    }

    // Work that waits for the ballots of some slots.
    private readonly record struct Claimant(RoundWork Work, List<Slot> Slots);
}
