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
    public bool MayMerge(Operation operation) =>
        operation.MayFallBack(cluster.Now)
        && !RecordCommands.Has(operation)
        && !operation.Keys.IsEmpty
        && operation is not { OnlySlot: null, IsScriptOrTransaction: true, RunAsPipeline: null };

    /// <summary>Returns the reply of an operation, or the refusal if it cannot be merged.</summary>
    public async ValueTask<Reply> RunAsync(Operation operation, Reply refusal, Steps steps)
    {
        if (!MayMerge(operation))
        {
            return refusal;
        }

        operation.Footprint?.Clear(); // only the leader notes which keys an operation has used
        if (operation.OnlySlot is { } only)
        {
            var reply = await MergeAsync(only, operation, steps);
            return KeyParts.MayFitInHalves(operation, reply) ? await KeyParts.RunAsync(operation, steps) : reply;
        }

        if (operation.IsScriptOrTransaction)
        {
            return await operation.RunAsPipeline!();
        }

        var request = operation.Commands[0];
        var command = Operation.CommandOf(request);
        if (KeyParts.CanSplit(operation))
        {
            return await KeyParts.RunAsync(operation, steps, groupOf: static key => Slot.Of(key).Index);
        }

        if (command.AcrossSlotsAsync is { } runInTurn)
        {
            return await runInTurn(steps, request);
        }

        return await MergeAsync(
            Slot.Of(command.FindTarget is { } target ? request.Key(target(request)) : operation.Keys[0]),
            operation,
            steps
        );
    }

    // Runs an operation where it writes, on copies of the keys that it reads in other slots.
    private async Task<Reply> MergeAsync(Slot slot, Operation operation, Steps steps)
    {
        operation = operation with { Client = null, Footprint = null };
        for (var tries = 0; tries < TriesMax; tries++)
        {
            var reply = await sender.RunAsync(slot, operation);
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

            operation = operation with { Foreign = [.. operation.Foreign, .. needed.Zip(copies)] };
        }

        return Errors.Of(ErrorCause.Busy, "The keys that the command reads kept changing; nothing was done.");
    }
}
