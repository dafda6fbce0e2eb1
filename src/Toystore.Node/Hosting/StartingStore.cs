using Toystore.Core;
using Toystore.Node.Quorum;

namespace Toystore.Node;

/// <summary>
/// The store of an application whose node is still starting. Each request waits for the node, and then has what is left of its timeout. If
/// the node takes longer than that, the request is unavailable.
/// </summary>
/// <param name="node">The node, which gets the requests in the end.</param>
/// <param name="timeout">The timeout of a read or write that names none.</param>
/// <param name="time">The clock.</param>
/// <param name="start">Starts the node, unless its host does. That time does not count towards a timeout.</param>
internal sealed class StartingStore(ToystoreNode node, TimeSpan timeout, TimeProvider time, Func<CancellationToken, Task> start)
    : IPartialStore
{
    private static readonly TimeSpan ListTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan TimeoutMin = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan TimeoutMax = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan BetweenTries = TimeSpan.FromMilliseconds(20);

    /// <inheritdoc/>
    public async ValueTask<ReadOutcome> GetAsync(Key key, ReadOptions? options = null, CancellationToken cancellationToken = default)
    {
        var left = await WaitAsync(options?.Timeout ?? timeout, cancellationToken);
        return await node.GetAsync(key, (options ?? new()) with { Timeout = left }, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<WriteOutcome> PutAsync(
        Key key,
        Value value,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => WriteAsync(within => node.PutAsync(key, value, within, cancellationToken), options, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<WriteOutcome> DeleteAsync(Key key, WriteOptions? options = null, CancellationToken cancellationToken = default) =>
        WriteAsync(within => node.DeleteAsync(key, within, cancellationToken), options, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<WriteOutcome> UpdateAsync(
        Key key,
        Update update,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => WriteAsync(within => node.UpdateAsync(key, update, within, cancellationToken), options, cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<ListOutcome> ListAsync(ListOptions? options = null, CancellationToken cancellationToken = default)
    {
        var left = await WaitAsync(options?.Timeout ?? ListTimeout, cancellationToken);
        return await node.ListAsync((options ?? new()) with { Timeout = left }, cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask<ElementReadOutcome> GetElementsAsync(
        Key key,
        ElementReadOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        await WaitAsync(timeout, cancellationToken);
        return await node.GetElementsAsync(key, options, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<ElementWriteOutcome> AddElementsAsync(
        Key key,
        CollectionType type,
        IReadOnlyList<CollectionElement> elements,
        ElementWriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => WriteAsync(_ => node.AddElementsAsync(key, type, elements, options, cancellationToken), timeout, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<ElementWriteOutcome> RemoveElementsAsync(
        Key key,
        IReadOnlyList<ReadOnlyMemory<byte>> names,
        CancellationToken cancellationToken = default
    ) => WriteAsync(_ => node.RemoveElementsAsync(key, names, cancellationToken), timeout, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<CommandOutcome> ExecuteAsync(KeyCommand command, CancellationToken cancellationToken = default) =>
        WriteAsync(_ => node.ExecuteAsync(command, cancellationToken), timeout, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<CommandOutcome> RunAsync(CommandRequest request, CancellationToken cancellationToken = default) =>
        WriteAsync(_ => node.RunAsync(request, cancellationToken), timeout, cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<long> PublishAsync(string channel, ReadOnlyMemory<byte> message, CancellationToken cancellationToken = default)
    {
        await WaitAsync(timeout, cancellationToken);
        return await node.PublishAsync(channel, message, cancellationToken);
    }

    private static bool IsUnavailable(object? outcome) =>
        outcome
            is WriteOutcome.NotDone { Reason: NotDoneReason.Unavailable }
                or ElementWriteOutcome.NotDone { Reason: NotDoneReason.Unavailable }
                or CommandOutcome.NotDone { Reason: NotDoneReason.Unavailable };

    private ValueTask<WriteOutcome> WriteAsync(
        Func<WriteOptions, ValueTask<WriteOutcome>> write,
        WriteOptions? options,
        CancellationToken cancellationToken
    ) => WriteAsync(left => write((options ?? new()) with { Timeout = left }), options?.Timeout ?? timeout, cancellationToken);

    // Retries a write that was not done: a node that has just started may not have met the other owners yet.
    private async ValueTask<T> WriteAsync<T>(Func<TimeSpan, ValueTask<T>> write, TimeSpan limit, CancellationToken cancellationToken)
    {
        var isEarly = node.IsStarting;
        await start(cancellationToken);
        var began = time.GetTimestamp();
        var left = await WaitAsync(limit, cancellationToken);
        while (true)
        {
            var outcome = await write(left);
            left = limit - time.GetElapsedTime(began) - BetweenTries;
            if (!isEarly || left < TimeoutMin || !IsUnavailable(outcome))
            {
                return outcome;
            }

            await Task.Delay(BetweenTries, time, cancellationToken);
        }
    }

    /// <summary>Waits for the node, and returns what is then left of <paramref name="limit"/>.</summary>
    private async Task<TimeSpan> WaitAsync(TimeSpan limit, CancellationToken cancellationToken)
    {
        if (limit < TimeoutMin || limit > TimeoutMax)
        {
            return limit; // the node refuses this timeout, and says why
        }

        await start(cancellationToken);
        var began = time.GetTimestamp();
        try
        {
            await node.Settled.WaitAsync(limit, time, cancellationToken);
        }
        catch (TimeoutException)
        {
            // The node's answer says what it is waiting for.
        }

        var left = limit - time.GetElapsedTime(began);
        return left > TimeoutMin ? left : TimeoutMin;
    }
}
