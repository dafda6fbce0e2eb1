namespace Toystore.Server.Console;

/// <summary>A change of a key, as the console shows it.</summary>
/// <param name="At">The time at which this node heard of it.</param>
/// <param name="Event">The change.</param>
/// <param name="Bytes">The total length of the key's values.</param>
/// <param name="View">The beginning of each value, as text.</param>
internal sealed record KeyChange(DateTimeOffset At, WatchEvent.OfKey Event, long Bytes = 0, string View = "")
{
    /// <summary>The type and the size of the collection that was written, in words; null for values.</summary>
    public string? Collection { get; init; }
}

/// <summary>
/// The latest changes of some keys, for the live view. It takes every event of a watch, and shows a few at a time with their values, so
/// that a busy prefix costs a page no more than a quiet one. To be used on the thread of its page.
/// </summary>
/// <param name="store">The cluster.</param>
/// <param name="name">The prefix, or the single key.</param>
/// <param name="isOne">True for a single key.</param>
/// <param name="time">The clock.</param>
internal sealed class KeyWatch(IToystore store, ReadOnlyMemory<byte> name, bool isOne, TimeProvider time)
{
    /// <summary>The number of changes that are kept.</summary>
    public const int ChangesMax = 200;

    private const int WaitingMax = 20; // earlier ones are only counted
    private const int ViewBytes = 80;

    private static readonly TimeSpan BetweenUpdates = TimeSpan.FromMilliseconds(250);

    private readonly Queue<KeyChange> _waiting = [];
    private Task _showing = Task.CompletedTask;

    /// <summary>The changes, the newest first.</summary>
    public IReadOnlyList<KeyChange> Changes { get; private set; } = [];

    /// <summary>The number of changes that were not shown, because too many came at once.</summary>
    public long LeftOut { get; private set; }

    /// <summary>True once the watch has started.</summary>
    public bool IsWatching { get; private set; }

    /// <summary>The reason why the watch has ended; null while it runs.</summary>
    public string? Problem { get; private set; }

    /// <summary>True while no further changes are shown.</summary>
    public bool IsPaused { get; private set; }

    /// <summary>The action that shows the present state.</summary>
    public Action Updated { get; init; } = static () => { };

    /// <summary>Watches until it is cancelled, or there is a <see cref="Problem"/>.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            // After a reset the present keys follow, which are no changes.
            await foreach (var change in store.WatchAsync(name, null, cancellationToken))
            {
                if (change is not WatchEvent.OfKey { Key: var key } of)
                {
                    IsWatching = change is WatchEvent.Progress;
                    Updated();
                }
                else if (IsWatching && (!isOne || key.Length == name.Length))
                {
                    _waiting.Enqueue(new KeyChange(time.GetUtcNow(), of));
                    LeftOut += _waiting.Count > WaitingMax && _waiting.TryDequeue(out _) ? 1 : 0;
                    Pause(IsPaused, cancellationToken);
                }
            }
        }
        catch (Exception problem) when (problem is ToystoreException or Access.NotAllowedException)
        {
            Problem = problem.Message;
            Updated();
        }
    }

    /// <summary>Stops showing changes, or goes on with those that have waited.</summary>
    public void Pause(bool isPaused, CancellationToken cancellationToken)
    {
        IsPaused = isPaused;
        if (_showing.IsCompleted)
        {
            _showing = ShowAsync(cancellationToken);
        }
    }

    private async Task ShowAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (_waiting.Count > 0 && !IsPaused)
            {
                var reading = _waiting.Reverse().Select(change => WithViewAsync(change, cancellationToken)).ToList();
                _waiting.Clear();
                var shown = await Task.WhenAll(reading);
                Changes = [.. shown.Concat(Changes).Take(ChangesMax)];
                Updated();
                await Task.Delay(BetweenUpdates, time, cancellationToken);
            }
        }
        catch (OperationCanceledException)
        {
            // Nobody looks any more.
        }
    }

    private async Task<KeyChange> WithViewAsync(KeyChange change, CancellationToken cancellationToken) =>
        change.Event switch
        {
            WatchEvent.Written { IsCollection: true, Key: var key } => change with
            {
                Collection = await store.GetElementsAsync(key, ElementText.Glance, cancellationToken) is ElementReadOutcome.Page page
                    ? page.Type.Describe(page.Count)
                    : "collection",
            },
            WatchEvent.Written(var key)
                when await store.GetAsync(key, new ReadOptions { OmitsContext = true }, cancellationToken)
                    is ReadOutcome.Found(var values, _) => change with
            {
                Bytes = values.Sum(static value => (long)value.Bytes.Length),
                View = string.Join(" | ", values.Select(static value => ElementText.Beginning(value.Bytes, ViewBytes))),
            },
            _ => change,
        };
}
