using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Running;

namespace Toystore.Node.Clients;

/// <summary>Returns the router of a node's commands; null, with the error to reply, if it takes none now.</summary>
internal delegate CommandRouter? FindCommands(bool writes, out Reply? problem);

/// <summary>
/// The keys of the cluster as one Redis client uses them, on the paths that <see cref="PathChooser"/> has chosen. Most requests are
/// operations for the leader. The others read and write single strings, and become operations only if they meet a collection.
/// </summary>
internal sealed partial class SessionKeys(
    ClientState client,
    IToystore store,
    FindCommands findCommands,
    int valueBytesMax,
    TimeProvider time
) : IKeys
{
    private const int AtOnce = 64;
    private const int BetweenYields = 16;
    private static readonly ReadOptions Read = new() { Policy = ConflictPolicy.LastWriteWins, OmitsContext = true };
    private static readonly WriteOptions Write = new() { Policy = ConflictPolicy.LastWriteWins, OmitsContext = true };
    private static readonly ReadOptions RedisRead = Read with { IsOfRedis = true };
    private static readonly WriteOptions RedisWrite = Write with { IsOfRedis = true };

    /// <summary>The client.</summary>
    public ClientState Client => client;

    /// <summary>The chooser of the paths of the client's requests.</summary>
    public PathChooser Paths => new(client, findCommands);

    /// <inheritdoc/>
    public DateTimeOffset Now => time.GetUtcNow();

    /// <inheritdoc/>
    public int ValueBytesMax => valueBytesMax;

    // True while the commands are the steps of an operation, which holds the place among the client's requests.
    private bool RunsSteps { get; init; }

    /// <summary>Runs a command as an operation.</summary>
    public ValueTask<Reply> RunAsync(Words request) => RunAsync(new Operation([request.Kept()]));

    /// <summary>Runs a command on its path, and returns its whole reply.</summary>
    /// <param name="request">The request.</param>
    /// <param name="isRequest">False for a part of a request that has been counted.</param>
    /// <param name="waitAsync">Runs a request that waits for elements; null to run it only once.</param>
    public async ValueTask<Reply> DispatchAsync(Words request, bool isRequest = true, Func<Words, ValueTask<Reply>>? waitAsync = null)
    {
        try
        {
            var command = Operation.CommandOf(request);
            var reply = Paths.PathOf(command, request) switch
            {
                CommandPath.AnyOwner => await command.RunAnywhereAsync!(this, request),
                CommandPath.Waiting when waitAsync is not null => await waitAsync(request),
                _ => await RunAsync(new Operation([request.Kept()]), isRequest),
            };
            return reply is Reply.Long many ? await many.Others.WholeAsync(many.First) : reply;
        }
        catch (CommandException wrong)
        {
            return wrong.Reply;
        }
    }

    /// <summary>Runs an operation after the client's earlier ones.</summary>
    public ValueTask<Reply> RunAsync(Operation operation, bool isRequest = true)
    {
        operation.Client = RunsSteps ? null : client;
        if (operation is { IsTransaction: true, IsAtomic: false, OnlySlot: null, Keys.IsEmpty: false })
        {
            operation.RunAsPipeline = PipelineOf(operation);
        }

        return findCommands(operation.IsWrite, out var problem)?.RunAsync(operation, isRequest: isRequest)
            ?? new ValueTask<Reply>(problem!);
    }

    /// <summary>Runs the operation of one command in the same way, and gives its reply to a list.</summary>
    public void Run(Operation operation, OperationList list, int number)
    {
        operation.Client = client;
        if (findCommands(operation.IsWrite, out var problem) is { } commands)
        {
            commands.Run(operation, list, number);
        }
        else
        {
            _ = list.FollowAsync(number, new(problem!));
        }
    }

    /// <inheritdoc/>
    public async ValueTask<Reply[]> EachAsync(int count, Func<int, ValueTask<Reply>> run)
    {
        var replies = new Reply[count];
        var taken = 0;
        await Task.WhenAll(Enumerable.Range(0, Math.Min(count, AtOnce)).Select(_ => RunNextAsync()));
        return replies;

        async Task RunNextAsync()
        {
            for (var index = Interlocked.Increment(ref taken) - 1; index < count; index = Interlocked.Increment(ref taken) - 1)
            {
                if (index % BetweenYields == BetweenYields - 1)
                {
                    await Task.Yield(); // reads from memory never wait, and this thread serves sockets too
                }

                replies[index] = await run(index);
            }
        }
    }

    private bool IsLocal(Key key) => findCommands(writes: false, out _)?.IsLocal(key) == true;

    private Func<ValueTask<Reply>> PipelineOf(Operation operation) =>
        () => new SessionKeys(client, store, findCommands, valueBytesMax, time) { RunsSteps = true }.RunAsPipelineAsync(operation);

    // A transaction of nothing but reads and writes that merge goes on in a partition, as a pipeline of its commands.
    private async ValueTask<Reply> RunAsPipelineAsync(Operation operation)
    {
        var replies = new Reply[operation.Commands.Count];
        foreach (var (index, request) in operation.Commands.Index())
        {
            replies[index] = Operation.CommandOf(request) is { IsScript: true } or { ListsKeys: true }
                ? await RunPartAsync(new Operation([request]) { User = operation.User })
                : await DispatchAsync(request, isRequest: false);
        }

        // Nothing was done if every command was refused.
        return Array.TrueForAll(replies, Errors.IsUnavailable) ? replies[0] : new Reply.Array(replies);
    }

    // Runs an operation for a request that has been counted by its first read or write.
    private ValueTask<Reply> RunPartAsync(Words request) => RunPartAsync(new Operation([request.Kept()]));

    private ValueTask<Reply> RunPartAsync(Operation operation) => RunAsync(operation, isRequest: false);
}
