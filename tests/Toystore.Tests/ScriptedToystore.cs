using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Node.Quorum;

namespace Toystore.Tests;

/// <summary>A store that keeps one value per key, remembers what it was last asked, and ends a call as it is told to.</summary>
internal sealed class ScriptedToystore : IPartialStore
{
    private readonly Lock _lock = new(); // guards everything below: requests come on any thread
    private readonly Dictionary<Key, Value> _values = [];
    private readonly InMemoryToystore _collections = new();
    private int _writes;

    public ReadOutcome? NextRead { get; set; }

    public WriteOutcome? NextWrite { get; set; }

    public ListOutcome? NextList { get; set; }

    public ElementReadOutcome? NextElements { get; set; }

    public ElementWriteOutcome? NextElementWrite { get; set; }

    /// <summary>Returns the outcome to report for elements that were added.</summary>
    public Func<ElementWriteOutcome, ElementWriteOutcome> AfterAdding { get; set; } = static outcome => outcome;

    public Exception? Fault { get; set; }

    /// <summary>Every call waits for this, if set.</summary>
    public Task? Gate { get; set; }

    public TaskCompletionSource<CancellationToken> Called { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Key? LastKey { get; private set; }

    public Value? LastValue { get; private set; }

    public ReadOptions? LastRead { get; private set; }

    public WriteOptions? LastWrite { get; private set; }

    public ListOptions? LastList { get; private set; }

    public int Calls { get; private set; }

    public async ValueTask<ReadOutcome> GetAsync(Key key, ReadOptions? options = null, CancellationToken cancellationToken = default)
    {
        await Enter(key, cancellationToken);
        lock (_lock)
        {
            LastRead = options;
            return NextRead
                ?? (_values.TryGetValue(key, out var value) ? new ReadOutcome.Found([value], Token) : new ReadOutcome.NotFound(null));
        }
    }

    public async ValueTask<WriteOutcome> PutAsync(
        Key key,
        Value value,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        await Enter(key, cancellationToken);
        lock (_lock)
        {
            LastWrite = options;
            LastValue = value;
            if (NextWrite is null)
            {
                _writes++;
                _values[key] = value;
            }

            return NextWrite ?? new WriteOutcome.Done(Token, 2, WriteDurability.Fsync);
        }
    }

    public ValueTask<WriteOutcome> UpdateAsync(
        Key key,
        Update update,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();

    public async ValueTask<WriteOutcome> DeleteAsync(Key key, WriteOptions? options = null, CancellationToken cancellationToken = default)
    {
        await Enter(key, cancellationToken);
        lock (_lock)
        {
            LastWrite = options;
            if (NextWrite is null)
            {
                _writes++;
                _values.Remove(key);
            }

            return NextWrite ?? new WriteOutcome.Done(Token, 3, WriteDurability.Os);
        }
    }

    public async ValueTask<ListOutcome> ListAsync(ListOptions? options = null, CancellationToken cancellationToken = default)
    {
        await Enter(null, cancellationToken);
        lock (_lock)
        {
            LastList = options;
            return NextList ?? new ListOutcome.Page([.. _values.Keys], null);
        }
    }

    public async IAsyncEnumerable<WatchEvent> WatchAsync(
        ReadOnlyMemory<byte> prefix,
        WatchOptions? options = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        await Enter(null, cancellationToken);
        yield return new WatchEvent.Progress(new WatchCursor("c"));
    }

    public async ValueTask<CommandOutcome> ExecuteAsync(KeyCommand command, CancellationToken cancellationToken = default)
    {
        await Enter(command.Key, cancellationToken);
        return NextElementWrite is { } failure and not ElementWriteOutcome.Done
            ? CommandOutcome.OfFailure(failure)
            : new CommandOutcome.Nothing();
    }

    public ValueTask<CommandOutcome> RunAsync(CommandRequest request, CancellationToken cancellationToken = default) =>
        ExecuteAsync(KeyCommand.Of(request.Commands[0].Name, Key.From(request.Commands[0].Arguments[0])), cancellationToken);

    public async ValueTask<long> PublishAsync(string channel, ReadOnlyMemory<byte> message, CancellationToken cancellationToken = default)
    {
        await Enter(null, cancellationToken);
        return 0;
    }

    public async IAsyncEnumerable<ChannelEvent> ListenAsync(
        string channel,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        await Enter(null, cancellationToken);
        yield return new ChannelEvent.Subscribed();
    }

    public async ValueTask<ElementReadOutcome> GetElementsAsync(
        Key key,
        ElementReadOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        await Enter(key, cancellationToken);
        return NextElements ?? await _collections.GetElementsAsync(key, options, cancellationToken);
    }

    public async ValueTask<ElementWriteOutcome> AddElementsAsync(
        Key key,
        CollectionType type,
        IReadOnlyList<CollectionElement> elements,
        ElementWriteOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        await Enter(key, cancellationToken);
        return NextElementWrite ?? AfterAdding(await _collections.AddElementsAsync(key, type, elements, options, cancellationToken));
    }

    public async ValueTask<ElementWriteOutcome> RemoveElementsAsync(
        Key key,
        IReadOnlyList<ReadOnlyMemory<byte>> names,
        CancellationToken cancellationToken = default
    )
    {
        await Enter(key, cancellationToken);
        return NextElementWrite ?? await _collections.RemoveElementsAsync(key, names, cancellationToken);
    }

    private ContextToken Token => new($"ctx-{_writes}");

    private async ValueTask Enter(Key? key, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            Calls++;
            LastKey = key;
        }

        Called.TrySetResult(cancellationToken);
        if (Gate is not null)
        {
            await Gate.WaitAsync(cancellationToken);
        }

        if (Fault is not null)
        {
            throw Fault;
        }
    }
}
