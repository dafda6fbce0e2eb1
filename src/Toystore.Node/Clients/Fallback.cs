using Toystore.Commands;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Running;
using Toystore.Node.Runtime;

namespace Toystore.Node.Clients;

/// <summary>
/// Runs an operation that the log has refused for lack of nodes, if it merges (docs/protocols/fallback.md). Only one slot is merged at a
/// time, so an operation on several runs in <see cref="Steps"/>, each of which tries the log first. Safe to call from any thread.
/// </summary>
internal sealed class Fallback(MergeSender sender, MergedSlots merged, CurrentCluster cluster, NodeCounters counters)
{
    private const int TriesMax = 8; // of a command that finds more keys whenever it runs

    /// <summary>True if an operation can run without the log.</summary>
    public bool MayMerge(Job job) =>
        job.MayFallBack(cluster.Now)
        && !RecordCommands.Has(job)
        && !job.Keys.IsEmpty
        && job is not { OnlySlot: null, IsScriptOrTransaction: true, RunAsPipeline: null };

    /// <summary>Returns the reply of an operation, or the refusal if it cannot be merged.</summary>
    public async ValueTask<Reply> RunAsync(Job job, Reply refusal, Steps steps)
    {
        if (!MayMerge(job))
        {
            return refusal;
        }

        job.Footprint?.Clear(); // only the leader notes which keys an operation has used
        if (job.OnlySlot is { } only)
        {
            var reply = await MergeAsync(only, job, steps);
            return KeyParts.MayFitInHalves(job, reply) ? await KeyParts.RunAsync(job, steps) : reply;
        }

        if (job.IsScriptOrTransaction)
        {
            return await job.RunAsPipeline!();
        }

        var request = job.Commands[0];
        var command = Job.CommandOf(request);
        if (KeyParts.CanSplit(job))
        {
            return await KeyParts.RunAsync(job, steps, groupOf: static key => Slot.Of(key).Index);
        }

        if (command.AcrossSlotsAsync is { } runInTurn)
        {
            return await runInTurn(steps, request);
        }

        return await MergeAsync(Slot.Of(command.FindTarget is { } target ? request.Key(target(request)) : job.Keys[0]), job, steps);
    }

    // Runs an operation where it writes, on copies of the keys that it reads in other slots.
    private async Task<Reply> MergeAsync(Slot slot, Job job, Steps steps)
    {
        job = job with { Client = null, Footprint = null };
        for (var tries = 0; tries < TriesMax; tries++)
        {
            var reply = await sender.RunAsync(slot, job);
            if (reply is not Reply.Needs(var needed))
            {
                if (reply is not Reply.Error { Cause: not (null or ErrorCause.Unknown) })
                {
                    counters.CountFallback();
                    merged.Note(slot);
                }

                return reply;
            }

            var dumps = new OrderedReads(needed.Count, index => steps.RunAsync(Words.Of(NodeCommands.Dump, needed[index])));
            var fetched = await dumps.WholeAsync([]);
            if (fetched is not Reply.Array(var copies))
            {
                return fetched;
            }

            job = job with { Foreign = [.. job.Foreign, .. needed.Zip(copies)] };
        }

        return Errors.Of(ErrorCause.Busy, "The keys that the command reads kept changing; nothing was done.");
    }
}
