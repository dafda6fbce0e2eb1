using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Commands.Scripts;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Jobs;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Routing;

/// <summary>
/// Runs commands and transactions for this node's clients, wherever their keys are. The hub runs transactions, scripts and moves that use
/// several slots. Any other command with keys in several slots runs where it writes, on copies of the others, or slot by slot.
/// </summary>
internal sealed partial class CommandRouter(CoordinationParts parts, Router router, JobRouter jobs) : ICommandRunner
{
    private const int TriesMax = 8; // of a command that finds more keys whenever it runs

    /// <summary>The gate that a leaving node closes to jobs that write.</summary>
    public LeaveGate Leaving { get; } = new(() => parts.Cluster.Now);

    /// <summary>True if jobs may use keys of several slots.</summary>
    public bool HasHub => parts.Cluster.Now.HasBallots;

    /// <summary>The level of the cluster.</summary>
    public int Level => parts.Cluster.Now.Topology.Level.Number;

    /// <summary>The observer of this node's requests.</summary>
    public RequestObserver Observer => parts.Observer;

    /// <inheritdoc/>
    /// <remarks>This is for the node's own work, which is no client's request, and whose reads are never stale.</remarks>
    public ValueTask<Reply> RunAsync(Words request) =>
        Job.CommandOf(request) is var command && command.Takes(request.Count)
            ? RunAsync(new Job([request.Kept()]) { RefusesStale = true }, isRequest: false)
            : new(Errors.Arity(command.Name));

    /// <summary>Runs a job. Jobs whose keys are in one slot run in the order of these calls, each slot for itself.</summary>
    /// <param name="job">The job.</param>
    /// <param name="marksStale">True to get an answer without a quorum wrapped in <see cref="Reply.Stale"/>.</param>
    /// <param name="name">The name of the request in metrics and spans; null for that of the job's command.</param>
    /// <param name="isRequest">False for a job that does not count as a client's request, such as one that is run again.</param>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<Reply> RunAsync(Job job, bool marksStale = false, string? name = null, bool isRequest = true)
    {
        var request = isRequest ? Begin(job, name) : default;
        if (Problem(job) is { } problem)
        {
            return request.End(problem);
        }

        if (!router.TryEnter())
        {
            return request.End(Errors.Overloaded);
        }

        var writes = job.IsWrite;
        if (writes && Leaving.BeginJob() is { } refusal)
        {
            router.Leave();
            return request.End(refusal);
        }

        try
        {
            var reply = job.OnlySlot is { } slot ? await jobs.RunAsync(slot, job) : null;
            reply = reply is null or Reply.Needs ? await RouteAsync(job, reply) : reply;
            var answer = request.End(Unmarked(reply));
            return marksStale ? reply : answer;
        }
        catch (CommandException wrong)
        {
            return request.End(wrong.Reply);
        }
        catch (Exception mistake)
        {
            request.End(mistake);
            throw;
        }
        finally
        {
            if (writes)
            {
                Leaving.EndJob();
            }

            router.Leave();
        }
    }

    /// <summary>Has the leader of a slot recover it (<see cref="Job.Recovery"/>).</summary>
    public Task RecoverAsync(Slot slot) => jobs.RunAsync(slot, Job.Recovery()).AsTask();

    /// <summary>Has the leader of a slot run one of <see cref="Rounds.SnapshotJobs"/>.</summary>
    public Task<Reply> UseSnapshotAsync(Slot slot, Job job) => jobs.RunAsync(slot, job).AsTask();

    /// <summary>Finds the node that runs a slot's atomic operations for this one, as a job would. Returns null if none answers.</summary>
    public async Task<SlotLeader?> FindLeaderAsync(Slot slot)
    {
        if (!HasHub)
        {
            var choice = Leadership.Choose(parts.Cluster.Now, slot, OperationKind.Atomic, node =>
                parts.Leaders.CanReach(node) ? CandidateState.Up : CandidateState.Down
            );
            return choice.Node is { } usual ? new SlotLeader(usual, IsHub: false) : null;
        }

        var reply = await jobs.RunAsync(slot, new Job([Words.Of(NodeCommands.Leader).Kept()]) { IsStrict = true });
        return reply is Reply.Array([Reply.Integer(var node), Reply.Integer(var isHub)])
            ? new SlotLeader(new NodeId((ulong)node), isHub == 1)
            : null;
    }

    /// <summary>True if this node has a key in memory, and it holds a collection. A hint only: the copy may be stale.</summary>
    public bool HoldsCollection(Key key) => parts.Replica.HasHead(key);

    /// <summary>
    /// True if a job would write a string as a single request does. Only the latter adds to a counter on the smaller side of a partition.
    /// </summary>
    public bool WritesAlike(Key key) =>
        parts.Cluster.Now.Topology is { Level.Number: >= ClusterLevel.OfCollections } topology
        && topology.Policies.For(key) != ConflictPolicy.Counters;

    private Reply.Error? Problem(Job job) =>
        Level < ClusterLevel.OfCollections ? Errors.NeedsLevel("collections, transactions and scripts", ClusterLevel.OfCollections, Level)
        : Level < job.Level ? Errors.NeedsRedis8(Level)
        : parts.IsInDoubt() ? Errors.Of(ErrorCause.Transient, Router.InDoubt)
        : null;

    private RequestObserver.Request Begin(Job job, string? name)
    {
        if (!Observer.HasListeners)
        {
            return Observer.Begin(new Operation(Name: null, job.IsWrite));
        }

        name ??= job.IsTransaction ? "exec" : Job.CommandOf(job.Commands[0]).Name;
        return Observer.Begin(new Operation(name, job.IsWrite), job.Keys.IsEmpty ? default(Key?) : job.Keys[0]);
    }

    // Counts a stale reply, and returns it without its marker.
    private Reply Unmarked(Reply reply)
    {
        if (reply is not Reply.Stale(var answer))
        {
            return reply;
        }

        parts.Counters.CountStaleRead();
        return answer;
    }

    // Fetches the keys of other slots that a job names or turns out to need. `first`: the reply to its first try, if it has had one.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<Reply> RouteAsync(Job job, Reply? first = null)
    {
        var hasSlot = !job.Keys.IsEmpty;
        var slot = hasSlot ? Slot.Of(job.Keys[0]) : default;
        var foreign = job.KeysOutside(slot);
        if (foreign is not null)
        {
            if (job.MaySpanSlots && HasHub)
            {
                return await jobs.RunAsync(slot: null, job);
            }

            if (job.IsScriptOrTransaction)
            {
                return Errors.CrossSlot;
            }

            var (request, command) = (job.Commands[0], Job.CommandOf(job.Commands[0]));
            if (command.AcrossSlotsAsync is { } run)
            {
                return await run(new Admitted(this, refusesStale: !job.MayBeStale, job.MaySpanSlots ? null : job.IsAbandoned), request);
            }

            slot = command.FindTarget is { } target ? Slot.Of(request.Key(target(request))) : slot;
            foreign = Unfetched(job, slot);
        }

        for (var tries = 0; tries < TriesMax; tries++)
        {
            job = foreign is null ? job : job with { Foreign = [.. job.Foreign, .. await FetchAsync(foreign, job)] };
            var reply = tries == 0 && first is not null ? first : await jobs.RunAsync(slot, job);
            if (reply is not Reply.Needs(var needed))
            {
                return reply;
            }

            if (!job.IsScriptOrTransaction)
            {
                foreign = [.. needed];
            }
            else if (!hasSlot && !(HasHub && job.Commands.Any(MayListKeys)))
            {
                (hasSlot, slot) = (true, Slot.Of(needed[0])); // a script that names no key runs where its first one is
            }
            else
            {
                return HasHub ? await jobs.RunAsync(slot: null, job) : Errors.CrossSlot;
            }
        }

        return Errors.Of(ErrorCause.Busy, "The keys that the command reads kept changing; nothing was done.");
    }

    // A job that lists keys is likely to use many slots, and would list them again at each leader on its way to the hub.
    private static bool MayListKeys(WordList request) =>
        Job.CommandOf(request) is { ListsKeys: true } || (Job.CommandOf(request).IsScript && EvalCommands.MayList(request[1], request));

    private static List<Key>? Unfetched(Job job, Slot slot) =>
        job.KeysOutside(slot)?.FindAll(key => !job.Foreign.Any(given => given.Key == key));

    private async ValueTask<List<(Key, Reply)>> FetchAsync(List<Key> keys, Job job)
    {
        var distinct = keys.Distinct().ToList();
        var dumps = await new OrderedReads(distinct.Count, DumpAsync).WholeAsync([]);
        return dumps is Reply.Array(var all) ? [.. distinct.Zip(all)] : throw new CommandException(dumps);

        async ValueTask<Reply> DumpAsync(int index)
        {
            var dump = new Job([Words.Of(NodeCommands.Dump, distinct[index]).Kept()])
            {
                IsStrict = job.IsStrict,
                RefusesStale = !job.MayBeStale,
            };
            return Unmarked(await jobs.RunAsync(Slot.Of(distinct[index]), dump));
        }
    }

    // Runs the steps of a command that has been let in. Neither overload nor a client that leaves may stop a move halfway.
    private sealed class Admitted(CommandRouter commands, bool refusesStale, Func<bool>? isAbandoned) : ICommandRunner
    {
        public async ValueTask<Reply> RunAsync(Words request)
        {
            try
            {
                var step = new Job([request.Kept()]) { RefusesStale = refusesStale, IsAbandoned = isAbandoned };
                return isAbandoned is not null && await commands.TrySkipEmptyAsync(step)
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

/// <summary>The leader of a slot. <paramref name="IsHub"/>: true if it has borrowed the slot for jobs that use several.</summary>
internal sealed record SlotLeader(NodeId Node, bool IsHub);
