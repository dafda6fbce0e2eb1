using System.Diagnostics;
using Toystore.Node.Cluster;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Node.Voting;
using Toystore.Tasks;

namespace Toystore.Node.Rounds;

/// <summary>
/// One round of a leader. It takes the waiting work of all slots that are idle, opens their keys with one question to each peer, runs the
/// operations in memory, and stores what they have changed: with one <see cref="Proposer"/> for atomic operations, and one
/// <see cref="Commit"/> for those that merge. So a job costs no message, no write to the log and no task of its own.
/// </summary>
/// <remarks>
/// Slots succeed or fail separately. Work that has to wait for anything, such as a disk, a quorum read or a long script, leaves the round
/// and gets a commit of its own.
/// </remarks>
internal sealed partial class Round(RoundServices services, OwnerView view = OwnerView.Voters)
{
    private readonly ClusterSnapshot _cluster = services.Cluster.Now.In(view);

    /// <summary>Runs work to its end.</summary>
    public static void Run(RoundServices services, List<RoundWork> all)
    {
        if (all.Exists(static work => work.IsInRegion))
        {
            var inRegion = all.FindAll(static work => work.IsInRegion);
            all.RemoveAll(static work => work.IsInRegion);
            Begin(services, inRegion, OwnerView.Fallback);
        }

        // Step 3b of an INCR: Claim gives each work the ballot of its slot. It removes from `all` the work that first has to win or borrow
        // ballots, or to ask who leads; that work gets a later round. Next: Round.RunAsync, through Begin, for the work that is left.
        new Round(services).Claim(all);
        Begin(services, all);
    }

    // Sampled work gets a round of its own, so that its trace shows its calls and no others.
    private static void Begin(RoundServices services, List<RoundWork> all, OwnerView view = OwnerView.Voters)
    {
        foreach (var sampled in all.FindAll(static work => work.Span is not null))
        {
            all.Remove(sampled);
            _ = new Round(services, view).RunAsync([sampled], sampled.Span);
        }

        _ = new Round(services, view).RunAsync(all, span: null);
    }

    private async Unawaited RunAsync(List<RoundWork> all, Activity? span)
    {
        // Step 4 of an INCR (ARCHITECTURE.md): each work.Open adds its keys to start.Reads, and AskAsync reads them for all slots together.
        // Next: RunAndCommit calls CommandWork.RunAsync (step 5), and then starts the vote (step 6).
        Activity.Current = span;
        var start = new RoundStart(
            _cluster,
            services.Clock.Shifts,
            services.Time.GetUtcNow(),
            services.Time.GetTimestamp(),
            new DigestReads(services.DigestReadsServices, _cluster)
        );
        var ready = new List<RoundWork>();
        var asking = new List<RoundWork>();
        foreach (var work in all)
        {
            try
            {
                var before = start.Reads.Questions;
                work.Authority = Authority.For(work, services.AuthorityServices, _cluster);
                work.Open(start);
                (start.Reads.Questions == before ? ready : asking).Add(work);
            }
            catch (Exception problem)
            {
                work.Failed(problem);
            }
        }

        // Work that has no question for other owners runs at once. The rest runs when their answers have arrived.
        var digests = start.Reads.AskAsync();
        RunAndCommit(ready);
        await digests;
        RunAndCommit(asking);
    }

    private void RunAndCommit(List<RoundWork> all)
    {
        var endings = new EndingBatch(services.Claims, services.CommitServices, _cluster);
        foreach (var work in all)
        {
            var running = work.RunAsync();
            if (running.IsCompletedSuccessfully)
            {
                endings.Add(running.Result, work, mayShareProposal: work is RecordWork);
            }
            else
            {
                _ = FinishAloneAsync(work, running);
            }
        }

        endings.Run();
    }

    private async Unawaited FinishAloneAsync(RoundWork work, ValueTask<Ending> running)
    {
        Ending ending;
        try
        {
            ending = await running;
        }
        catch (Exception problem)
        {
            work.Failed(problem);
            return;
        }

        EndingBatch.RunAlone(services.Claims, services.CommitServices, _cluster, ending, work);
    }
}

/// <summary>The services that every <see cref="Round"/> of a node uses.</summary>
internal sealed record RoundServices(
    CurrentCluster Cluster,
    ClusterClock Clock,
    Leads Leads,
    LeadClaims Claims,
    AuthorityServices AuthorityServices,
    CommitServices CommitServices,
    DigestReadsServices DigestReadsServices,
    NodeLimits Limits,
    TimeProvider Time
);
