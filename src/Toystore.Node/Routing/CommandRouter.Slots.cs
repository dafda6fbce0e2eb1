using Toystore.Commands;
using Toystore.Commands.Scripts;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Jobs;
using Toystore.Node.Rounds;

namespace Toystore.Node.Routing;

/// <content>
/// Jobs with keys in several slots. The hub runs those that <see cref="Job.MaySpanSlots"/>. Any other runs in <em>steps</em>: slot by slot,
/// or where it writes, on copies of its other keys. A command that the hub cannot run takes the same steps, if it is too large or one of
/// its slots has no majority.
/// </content>
internal sealed partial class CommandRouter : IFollowUp
{
    private const int TriesMax = 8; // of a command that finds more keys whenever it runs
    private const int ProbesAtOnce = 256;

    /// <inheritdoc/>
    bool IFollowUp.Follows(Job job, Reply reply) =>
        reply is Reply.Needs
        || MayUseStandIn(job, reply)
        || IsReadStoppedByDisks(job, reply)
        || (Errors.IsUnavailable(reply) && MayLeaveHub(job))
        || (JobRunner.IsTooLarge(reply) && !job.IsTransaction && (MayLeaveHub(job) || KeyParts.CanSplit(job)));

    /// <inheritdoc/>
    async ValueTask<Reply> IFollowUp.RunAsync(Job job, Reply reply)
    {
        if (reply is Reply.Needs needs)
        {
            return await RunWithForeignKeysAsync(AsStep(job), job.OnlySlot ?? default, needs);
        }

        if (MayUseStandIn(job, reply))
        {
            return await RunWithStandInAsync(job, reply);
        }

        var runsInSteps = JobRunner.IsTooLarge(reply) || IsReadStoppedByDisks(job, reply) || await FallsBackAsync(job, reply);
        return runsInSteps ? await RunInStepsAsync(job) : reply;
    }

    // True for a job that may need the hub, but could also run in steps.
    private static bool MayLeaveHub(Job job) =>
        job.RunAsPipeline is not null
        || (job is { Order: JobOrder.All, AlwaysSpansSlots: false, Keys.IsEmpty: false } && (job.OnlySlot is null || ReadsAnyKey(job)));

    private static bool ReadsAnyKey(Job job) => !job.IsTransaction && Job.CommandOf(job.Commands[0]).ReadsAnyKey;

    // A step has no client, since its job holds the place among that client's requests.
    private static Job AsStep(Job job) => job with { Client = null, Order = job.IsOrdered ? JobOrder.Slot : JobOrder.None };

    // A job that lists keys is likely to use many slots, and would list them again at each leader on its way to the hub.
    private static bool MayListKeys(WordList request) =>
        Job.CommandOf(request) is { ListsKeys: true } || (Job.CommandOf(request).IsScript && EvalCommands.MayList(request[1], request));

    private ValueTask<Reply> QueueStepsAsync(Job job) => jobs.RunInStepsAsync(job, () => RunInStepsAsync(job));

    // True if a job that the hub has refused should run in steps. The refusal alone is not enough: the hub may be changing, or be the only
    // node that is cut off. So each slot is probed for a majority.
    private async Task<bool> FallsBackAsync(Job job, Reply refusal)
    {
        if (!job.IsOrdered)
        {
            return true;
        }

        if (current.Now.RefusesWithoutMajority)
        {
            return false;
        }

        if (ReadsAnyKey(job))
        {
            return LacksMajority(refusal); // its slots are not known here
        }

        foreach (var keys in job.Keys.ToArray().DistinctBy(static key => Slot.Of(key)).Chunk(ProbesAtOnce))
        {
            if (Array.Exists(await Task.WhenAll(keys.Select(ProbeAsync)), LacksMajority))
            {
                return true;
            }
        }

        return false;

        static bool LacksMajority(Reply reply) => reply is Reply.Error { Cause: ErrorCause.Unavailable };

        Task<Reply> ProbeAsync(Key key) =>
            RouteAsync(new Job([Words.Of("exists", key).Kept()]) { IsStrict = true, Order = JobOrder.Slot }).AsTask();
    }

    private ValueTask<Reply> RunInStepsAsync(Job whole)
    {
        if (whole.RunAsPipeline is { } pipeline)
        {
            return pipeline();
        }

        var job = AsStep(whole);
        var request = job.Commands[0];
        var command = Job.CommandOf(job.Commands[0]);
        job.Footprint?.Clear();
        if (KeyParts.CanSplit(job))
        {
            return RunInPartsAsync(job);
        }

        if (command.AcrossSlotsAsync is { } run)
        {
            return run(new Steps(this, job), request);
        }

        return RunWithForeignKeysAsync(job, Slot.Of(command.FindTarget is { } target ? request.Key(target(request)) : job.Keys[0]));
    }

    private async ValueTask<Reply> RunInPartsAsync(Job job)
    {
        var steps = new Steps(this, job) { Footprints = job.Footprint is null ? null : [] };
        var reply = await KeyParts.RunAsync(job, steps);
        job.Footprint?.Join(steps.Footprints!);
        return reply;
    }

    // Fetches the keys of other slots that a job names or turns out to need. `first`: the reply to its first try, if it has had one.
    private async ValueTask<Reply> RunWithForeignKeysAsync(Job job, Slot slot, Reply.Needs? first = null)
    {
        var hasSlot = !job.Keys.IsEmpty;
        var foreign = job.KeysOutside(slot)?.FindAll(key => !job.Foreign.Any(given => given.Key == key));
        for (var tries = 0; tries < TriesMax; tries++)
        {
            if (foreign is not null)
            {
                job = job with { Foreign = [.. job.Foreign, .. await FetchAsync(foreign, job)] };
            }

            var reply = tries == 0 && first is not null ? first : await jobs.RunAsync(slot, job);
            if (reply is not Reply.Needs(var needed))
            {
                return MayUseStandIn(job, reply) ? await RunWithStandInAsync(job, reply) : reply;
            }

            if (!job.IsScriptOrTransaction)
            {
                foreign = [.. needed];
            }
            else if (!hasSlot && !job.Commands.Any(MayListKeys))
            {
                hasSlot = true;
                slot = Slot.Of(needed[0]); // a script that names no key runs where its first one is
            }
            else
            {
                return await jobs.RunAsync(slot: null, job);
            }
        }

        return Errors.Of(ErrorCause.Busy, "The keys that the command reads kept changing; nothing was done.");
    }

    private async ValueTask<List<(Key, Reply)>> FetchAsync(List<Key> keys, Job job)
    {
        var groups = keys.Distinct().GroupBy(static key => Slot.Of(key)).Select(static group => group.ToArray()).ToList();
        var dumps = await new OrderedReads(groups.Count, index => DumpAsync(groups[index], job)).WholeAsync([]);
        return [.. groups.SelectMany(static group => group).Zip(ItemsOf(dumps).SelectMany(ItemsOf))];

        static IReadOnlyList<Reply> ItemsOf(Reply reply) => reply is Reply.Array(var items) ? items : throw new CommandException(reply);
    }

    // Returns the dumps of some keys of one slot. They are of one moment, unless they are too large for that or may be stale.
    private async ValueTask<Reply> DumpAsync(Key[] keys, Job job)
    {
        var requests = Array.ConvertAll(keys, static key => Words.Of(NodeCommands.Dump, key).Kept());
        if (job.IsOrdered && keys.Length > 1)
        {
            var together = await RouteAsync(
                new Job(requests)
                {
                    IsTransaction = true,
                    IsStrict = job.IsStrict,
                    Order = job.Order,
                }
            );
            if (!JobRunner.IsTooLarge(together) && together is not Reply.Error { Cause: ErrorCause.Unavailable })
            {
                return (together is Reply.Array(var dumps) ? dumps.OfType<Reply.Error>().FirstOrDefault() : null) ?? together;
            }
        }

        var steps = new Steps(this, job);
        return await new OrderedReads(keys.Length, index => steps.RunAsync(requests[index])).WholeAsync([]);
    }

    // Runs the steps of a command that has been let in. Neither overload nor a client that leaves may stop a write halfway.
    private sealed class Steps(CommandRouter commands, Job job) : ICommandRunner
    {
        // Null if they are not wanted. Steps begin one after the other, so the list needs no lock.
        public List<Footprint>? Footprints { get; init; }

        public async ValueTask<Reply> RunAsync(Words request)
        {
            try
            {
                var step = new Job([request.Kept()])
                {
                    Order = job.Order,
                    IsStrict = job.IsStrict,
                    RefusesStale = !job.MayBeStale,
                    IsAbandoned = job.IsAbandoned,
                    Footprint = Footprints is null ? null : new Footprint(),
                };
                Footprints?.Add(step.Footprint!);
                return step.IsAbandoned is not null && await commands.TrySkipEmptyAsync(step)
                    ? Reply.NullArray.Instance
                    : commands.Unmarked(await commands.RouteAsync(step));
            }
            catch (CommandException wrong)
            {
                return wrong.Reply;
            }
        }
    }
}
