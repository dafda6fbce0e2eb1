using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Quorum;
using Toystore.Node.Running;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Clients;

/// <summary>Runs commands and transactions for this node's clients, wherever their keys are.</summary>
/// <remarks>
/// This class admits and measures each operation, and <see cref="Pipeline"/> brings it to the leader. <see cref="Router"/> routes no
/// operation: it counts the requests under way, and serves local keys.
/// </remarks>
internal sealed partial class CommandRouter(
    CurrentCluster current,
    NodeCounters counters,
    NodeRandom random,
    RequestObserver observer,
    ServingState serving,
    NodeLimits limits,
    TimeProvider time,
    Router router,
    Pipeline pipeline
) : ICommandRunner
{
    /// <summary>The gate that a leaving node closes to operations that write.</summary>
    public LeaveGate Leaving { get; } = new(() => current.Now);

    /// <summary>The observer of this node's requests.</summary>
    public RequestObserver Observer => observer;

    /// <inheritdoc/>
    /// <remarks>This is for the node's own work, which is no client's request, and whose reads are never stale.</remarks>
    public ValueTask<Reply> RunAsync(Words request)
    {
        var command = Operation.CommandOf(request);
        return command.Takes(request.Count)
            ? RunAsync(new Operation([request.Kept()]) { RefusesStale = true }, isRequest: false)
            : new(Errors.Arity(command.Name));
    }

    /// <summary>Runs an operation. The operations of one client run in the order of these calls.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="marksStale">True to get an answer without a quorum wrapped in <see cref="Reply.Stale"/>.</param>
    /// <param name="name">The name of the request in metrics and spans; null for that of the operation's command.</param>
    /// <param name="isRequest">False for an operation that does not count as a client's request, such as one that is run again.</param>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<Reply> RunAsync(Operation operation, bool marksStale = false, string? name = null, bool isRequest = true)
    {
        if (Admit(operation, isRequest ? Begin(operation, name) : default, out var admitted) is { } refusal)
        {
            return refusal;
        }

        Reply reply;
        try
        {
            reply = await RouteAsync(operation);
        }
        catch (CommandException wrong)
        {
            reply = wrong.Reply;
        }
        catch (Exception mistake)
        {
            admitted.End(reply: null, mistake);
            throw;
        }

        var unmarked = admitted.End(reply, problem: null)!; // without the Reply.Stale wrapper
        return marksStale ? reply : unmarked;
    }

    /// <summary>Runs an operation as <see cref="RunAsync(Operation, bool, string?, bool)"/> does, and gives its reply to a list.</summary>
    public void Run(Operation operation, OperationList list, int number)
    {
        if (Spans.AreWanted || LocalPrefixOf(operation) is not null)
        {
            _ = list.FollowAsync(number, RunAsync(operation));
        }
        else if (Admit(operation, Begin(operation, name: null), out var admitted) is { } refusal)
        {
            _ = list.FollowAsync(number, new(refusal));
        }
        else
        {
            list.Begin(number, admitted);
            pipeline.Run(operation, list, number);
        }
    }

    /// <summary>Ends an operation that was admitted, and returns its reply without the marker of a stale one.</summary>
    public Reply? End(in AdmittedOperation operation, Reply? reply, Exception? problem)
    {
        if (reply is null)
        {
            operation.Request.End(problem!);
        }
        else
        {
            reply = operation.Request.End(Unmarked(reply));
        }

        if (operation.Writes)
        {
            Leaving.EndOperation();
        }

        router.Leave(operation.IsLocal);
        return reply;
    }

    /// <summary>Reads one key for a backup or a metric. It does not count as a client's request.</summary>
    public ValueTask<Reply> ReadUncountedAsync(Words request)
    {
        var operation = new Operation([request.Kept()]) { RefusesStale = true };
        return Problem() is { } problem ? new(problem) : pipeline.RunAsync(operation);
    }

    /// <summary>
    /// True if a write of this key has the same effect as an operation and as a request through any owner. That is false for merging
    /// counters: only a request through any owner can add to one on the minority side of a partition.
    /// </summary>
    public bool WritesAlike(Key key) => current.Now.Topology.Policies.For(key) != ConflictPolicy.Counters;

    // Counts an operation as under way, or returns the error that refuses it.
    private Reply? Admit(Operation operation, RequestObserver.Request request, out AdmittedOperation admitted)
    {
        admitted = new AdmittedOperation(this, request, AreAllLocal(operation.Keys), operation.IsWrite);
        if (Problem() is { } problem)
        {
            return request.End(problem);
        }

        if (!router.TryEnter(admitted.IsLocal))
        {
            return request.End(Errors.Overloaded);
        }

        if (admitted.Writes && Leaving.BeginOperation() is { } refusal)
        {
            router.Leave(admitted.IsLocal);
            return request.End(refusal);
        }

        return null;
    }

    private string? LocalPrefixOf(Operation operation) => current.Now.Topology.Regions.LocalPrefixAmong(operation.Keys);

    /// <summary>Gives an operation that was admitted to the leader, or runs it here if it has local keys.</summary>
    public ValueTask<Reply> RouteAsync(Operation operation) =>
        LocalPrefixOf(operation) is { } prefix ? RouteWithLocalKeysAsync(operation, prefix) : pipeline.RunAsync(operation);

    // Returns an error while this node doubts that it may serve, and so refuses all operations; null otherwise.
    private Reply.Error? Problem() => serving.Doubt is { } doubt ? Errors.Of(ErrorCause.Transient, doubt) : null;

    private RequestObserver.Request Begin(Operation operation, string? name)
    {
        if (!Observer.HasListeners)
        {
            return Observer.Begin(new RequestKind(Name: null, operation.IsWrite));
        }

        name ??= operation.IsTransaction ? "exec" : Operation.CommandOf(operation.Commands[0]).Name;
        return Observer.Begin(new RequestKind(name, operation.IsWrite), operation.Keys.IsEmpty ? default(Key?) : operation.Keys[0]);
    }

    // Counts a stale reply, and returns it without its marker.
    private Reply Unmarked(Reply reply)
    {
        if (reply is not Reply.Stale(var answer))
        {
            return reply;
        }

        counters.CountStaleRead();
        return answer;
    }
}

/// <summary>An operation that a <see cref="CommandRouter"/> counts as under way, until it has ended.</summary>
internal readonly record struct AdmittedOperation(CommandRouter Router, RequestObserver.Request Request, bool IsLocal, bool Writes)
{
    /// <inheritdoc cref="CommandRouter.End"/>
    public Reply? End(Reply? reply, Exception? problem) => Router.End(this, reply, problem);
}
