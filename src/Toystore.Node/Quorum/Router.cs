using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Quorum;

/// <summary>
/// Accepts any plain request at any node: checks it, counts it against the node's limits, and measures it. The <see cref="ReadRouter"/> or
/// the <see cref="WriteRouter"/> then has an owner of the key coordinate it. A request is forwarded once.
/// </summary>
internal sealed class Router(
    CurrentCluster current,
    Replica replica,
    RequestObserver observer,
    ServingState serving,
    Reach reach,
    ReadRouter readRouter,
    WriteRouter writeRouter,
    NodeLimits limits,
    TimeProvider time,
    KeyLister lister
) : IPartialStore
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ListTimeout = TimeSpan.FromSeconds(10);

    private static readonly ReadOptions DefaultRead = new();
    private static readonly WriteOptions DefaultWrite = new();
    private static readonly ListOptions DefaultList = new();
    private int _underway;
    private int _localUnderway; // requests for region-local keys; those that wait for distant voters cannot use up their limit

    /// <summary>The ways of requests for global keys; null if the cluster has no log. To be set before the first request.</summary>
    public IWays? Ways { get; set; }

    /// <inheritdoc/>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<ReadOutcome> GetAsync(Key key, ReadOptions? options = null, CancellationToken cancellationToken = default)
    {
        var request = observer.Begin(RequestKind.Get, key);
        options ??= DefaultRead;

        if (RequestRules.Check(key, options) is { } problem)
        {
            return request.End(new ReadOutcome.Invalid(problem));
        }

        var snapshot = current.Now.For(key);
        var isLocal = snapshot.View == OwnerView.Local;
        if (!TryEnter(isLocal))
        {
            return request.End(new ReadOutcome.Overloaded(RetryAfter));
        }

        try
        {
            if (options.IsOfRedis && snapshot.RefusesWithoutMajority)
            {
                options = options with { Sloppy = false };
            }

            var began = time.GetTimestamp();
            var timeout = options.Timeout ?? limits.TimeoutOf(replica.Large.BytesOf(key));
            var acceptsStale = reach.AcceptsStale(options);
            var deadline = Deadline.After(acceptsStale ? timeout * ReadRouter.QuorumShare : timeout, time);
            ReadOutcome outcome;
            if (serving.Doubt is { } whyNotServing)
            {
                var needed = options.R ?? current.Now.Topology.Quorums.Reads;
                outcome = new ReadOutcome.Unavailable(needed, 0, whyNotServing) { IsTransient = true };
            }
            else if (isLocal)
            {
                outcome = await readRouter.ReadAsync(snapshot, key, options, deadline, cancellationToken);
            }
            else
            {
                outcome = await Ways!.ReadAsync(snapshot, key, options, deadline, cancellationToken);
                if (outcome is ReadOutcome.Unavailable && current.Now.For(key) is { View: OwnerView.Local } justLocal)
                {
                    outcome = await readRouter.ReadAsync(justLocal, key, options, deadline, cancellationToken);
                }
            }

            if (serving.Doubt is null && reach.MayFallBack(key, outcome))
            {
                var end = Deadline.After(timeout - time.GetElapsedTime(began), time);
                snapshot = snapshot.ContinueIn(current.Now, key);
                outcome = await readRouter.ReadWithoutQuorumAsync(snapshot, key, options, end, cancellationToken) ?? outcome;
            }

            cancellationToken.ThrowIfCancellationRequested();
            return request.End(isLocal ? outcome with { IsLocal = new(true) } : outcome);
        }
        catch (Exception exception)
        {
            request.End(exception);
            throw;
        }
        finally
        {
            Leave(isLocal);
        }
    }

    /// <inheritdoc/>
    public ValueTask<WriteOutcome> PutAsync(
        Key key,
        Value value,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => AcceptWriteAsync(key, value, options ?? DefaultWrite);

    /// <inheritdoc/>
    public ValueTask<WriteOutcome> DeleteAsync(Key key, WriteOptions? options = null, CancellationToken cancellationToken = default) =>
        AcceptWriteAsync(key, null, options ?? DefaultWrite);

    /// <inheritdoc/>
    public async ValueTask<WriteOutcome> UpdateAsync(
        Key key,
        Update update,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(update);
        options ??= DefaultWrite;
        return RequestRules.Check(update, options) is { } problem
            ? observer.Begin(RequestKind.Update, key).End(new WriteOutcome.Invalid(problem))
            : await AcceptWriteAsync(key, null, options with { Update = update });
    }

    /// <inheritdoc/>
    public async ValueTask<ListOutcome> ListAsync(ListOptions? options = null, CancellationToken cancellationToken = default)
    {
        var request = observer.Begin(RequestKind.List);
        options ??= DefaultList;
        if (RequestRules.Check(options) is { } problem)
        {
            return request.End(new ListOutcome.Invalid(problem));
        }

        var isLocal = current.Now.IsLocal(options.Prefix.Span);
        if (!TryEnter(isLocal))
        {
            return request.End(new ListOutcome.Overloaded(RetryAfter));
        }

        try
        {
            var deadline = Deadline.After(options.Timeout ?? ListTimeout, time);
            var refusal =
                serving.Doubt is { } whyNotServing ? new ListOutcome.Unavailable(whyNotServing) { IsTransient = true }
                : Ways is null || isLocal ? null
                : await Ways.BeforeListingAsync(options, deadline);
            var outcome = refusal ?? await lister.ListAsync(current.Now, options, silent: [], deadline, cancellationToken);
            return request.End(outcome);
        }
        catch (Exception exception)
        {
            request.End(exception);
            throw;
        }
        finally
        {
            Leave(isLocal);
        }
    }

    /// <summary>Returns the operation that the thread's next <c>GET</c>s of global keys join; null if the node does not serve.</summary>
    public GatheredGets? OpenGets() => Ways is not null && serving.Doubt is null ? GatheredGets.Open(Ways, limits.Timeout, time) : null;

    /// <summary>The number of requests that have not ended.</summary>
    public int Underway => UnderwayFor(isLocal: false) + UnderwayFor(isLocal: true);

    /// <summary>Returns the number of requests for local or for global keys that have not ended. Each kind has its own limit.</summary>
    public int UnderwayFor(bool isLocal) => Volatile.Read(ref CounterOf(isLocal));

    /// <summary>Returns the lengths of the queues of clients' requests.</summary>
    public IEnumerable<QueueReading> Queues() =>
        [new("requests of clients", Math.Max(UnderwayFor(isLocal: false), UnderwayFor(isLocal: true)), limits.RequestsMax)];

    // A write cannot be cancelled: a client that stops waiting does not know how it ends, and the owners do not stop.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<WriteOutcome> AcceptWriteAsync(Key key, Value? value, WriteOptions options)
    {
        var kind =
            options.Update is not null ? RequestKind.Update
            : value is null ? RequestKind.Delete
            : RequestKind.Put;
        var request = observer.Begin(kind, key);
        if (RequestRules.Check(key, value, options) is { } problem)
        {
            return request.End(new WriteOutcome.Invalid(problem));
        }

        var bytes = RequestRules.BytesOf(value, options.Update);
        if (bytes > limits.ValueBytesMax)
        {
            return request.End(RequestRules.TooLarge(bytes, limits.ValueBytesMax));
        }

        var isLocal = current.Now.IsLocal(key.Span);
        if (!TryEnter(isLocal))
        {
            return request.End(
                new WriteOutcome.NotDone(
                    NotDoneReason.Overloaded,
                    $"This node has reached its limit of concurrent requests ({limits.RequestsMax})."
                )
            );
        }

        try
        {
            var deadline = Deadline.After(options.Timeout ?? limits.TimeoutOf(bytes), time);
            var attempt = serving.Doubt is { } whyNotServing
                ? Refusals.Transient(whyNotServing)
                : await RouteAsync(new RoutedWrite(current.Now.For(key), Slot.Of(key), key, value, options, deadline));
            while (attempt.StartsAgain)
            {
                // The owners of the key have changed before anything was stored. The write starts again with the current owners.
                attempt = deadline.HasPassed(time)
                    ? Refusals.Transient("The owners of the key changed, and the request timed out; nothing was written.")
                    : await RouteAsync(new RoutedWrite(current.Now.For(key), Slot.Of(key), key, value, options, deadline));
            }

            return request.End(attempt.Outcome);
        }
        catch (Exception exception)
        {
            request.End(exception);
            throw;
        }
        finally
        {
            Leave(isLocal);
        }
    }

    /// <summary>
    /// Counts a request as under way until <see cref="Leave"/>. Returns false at the limit. <paramref name="isLocal"/>: true for a key that
    /// is local to this node's region.
    /// </summary>
    public bool TryEnter(bool isLocal = false)
    {
        if (Interlocked.Increment(ref CounterOf(isLocal)) <= limits.RequestsMax)
        {
            return true;
        }

        Interlocked.Decrement(ref CounterOf(isLocal));
        return false;
    }

    /// <summary>Ends a request that <see cref="TryEnter"/> has counted.</summary>
    public void Leave(bool isLocal = false) => Interlocked.Decrement(ref CounterOf(isLocal));

    private ValueTask<WriteAttempt> RouteAsync(RoutedWrite write) =>
        Ways is not null && write.Snapshot.View != OwnerView.Local ? Ways.WriteAsync(write)
        : write.Options.Try is { IsRepeat: true } ? new(new WriteOutcome.Invalid(Calls.CallTry.NotRepeatable))
        : writeRouter.RouteWriteAsync(write);

    private ref int CounterOf(bool isLocal) => ref isLocal ? ref _localUnderway : ref _underway;
}
