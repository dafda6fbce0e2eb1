using System.Diagnostics;
using Toystore.Node.Cluster;
using Toystore.Node.Requests;
using Toystore.Tasks;

namespace Toystore.Node.Jobs;

/// <summary>
/// One round of a leader. It takes the waiting work of all slots that are idle, opens their keys with one question to each peer, runs the
/// operations in memory, and stores what they have changed with one <see cref="Commit"/>. So a job costs no message, no write to the log
/// and no task of its own.
/// </summary>
/// <remarks>
/// Slots succeed or fail separately. Work that has to wait for anything, such as a disk, a quorum read or a long script, leaves the round
/// and gets a commit of its own.
/// </remarks>
internal sealed class Round(CoordinationParts parts, Coordinator coordinator)
{
    private readonly ClusterSnapshot _cluster = parts.Cluster.Now;

    /// <summary>Runs work to its end. Sampled work gets a round of its own, so that its trace shows its calls and no others.</summary>
    public static void Run(CoordinationParts parts, Coordinator coordinator, List<RoundWork> all)
    {
        foreach (var sampled in all.FindAll(static work => work.Span is not null))
        {
            all.Remove(sampled);
            _ = new Round(parts, coordinator).RunAsync([sampled], sampled.Span);
        }

        _ = new Round(parts, coordinator).RunAsync(all, span: null);
    }

    private async Unawaited RunAsync(List<RoundWork> all, Activity? span)
    {
        // Step 4 of an INCR (ARCHITECTURE.md): the round reads the keys of all its slots.
        Activity.Current = span;
        var start = new RoundStart(_cluster, parts.Time.GetUtcNow(), parts.Time.GetTimestamp(), new DigestReads(parts, _cluster));
        var (ready, asking) = (new List<RoundWork>(), new List<RoundWork>());
        foreach (var work in all)
        {
            try
            {
                var before = start.Reads.Questions;
                work.Open(start);
                (start.Reads.Questions == before ? ready : asking).Add(work);
            }
            catch (Exception problem)
            {
                work.Failed(problem);
            }
        }

        var digests = start.Reads.AskAsync();
        RunAndCommit(ready);
        await digests;
        RunAndCommit(asking);
    }

    private void RunAndCommit(List<RoundWork> all)
    {
        Commit? commit = null;
        foreach (var work in all)
        {
            var running = work.RunAsync();
            if (running.IsCompletedSuccessfully)
            {
                Add(work, running.Result, ref commit);
            }
            else
            {
                _ = FinishAloneAsync(work, running);
            }
        }

        commit?.Run();
    }

    private async Unawaited FinishAloneAsync(RoundWork work, ValueTask<WriteSet?> running)
    {
        WriteSet? set;
        try
        {
            set = await running;
        }
        catch (Exception problem)
        {
            work.Failed(problem);
            return;
        }

        Commit? commit = null;
        Add(work, set, ref commit);
        commit?.Run();
    }

    private void Add(RoundWork work, WriteSet? set, ref Commit? commit)
    {
        if (set is null)
        {
            work.End();
        }
        else
        {
            (commit ??= new Commit(parts, coordinator, _cluster)).Add(set, work);
        }
    }
}
