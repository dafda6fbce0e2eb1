using System.Text;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Quorum;

namespace Toystore.Tests.Server.Resp;

/// <summary>An <see cref="InMemoryToystore"/> that records the calls that have begun, and can hold one back.</summary>
internal sealed class RecordingToystore(TimeProvider? time = null) : IPartialStore
{
    private readonly InMemoryToystore _store = new(time, ConflictPolicy.LastWriteWins);
    private readonly Lock _lock = new(); // guards the two below: requests come on any thread
    private readonly List<string> _begun = [];
    private Task? _hold;

    /// <summary>What has begun since the last look, like <c>get k</c>.</summary>
    public IReadOnlyList<string> TakeBegun()
    {
        lock (_lock)
        {
            string[] begun = [.. _begun];
            _begun.Clear();
            return begun;
        }
    }

    /// <summary>Holds the next call back until what is returned is disposed of.</summary>
    public IDisposable HoldNext()
    {
        var hold = new Hold();
        lock (_lock)
        {
            _hold = hold.IsOver;
        }

        return hold;
    }

    /// <summary>A key whose owners cannot be reached; null if all can.</summary>
    public string? Lost { get; set; }

    /// <summary>The value of a key as text; null if there is none.</summary>
    public string? this[string key] =>
        _store.GetAsync(key).AsTask().Result is ReadOutcome.Found found
            ? Encoding.Latin1.GetString(found.Values.Single().Bytes.Span)
            : null;

    public async ValueTask<ReadOutcome> GetAsync(Key key, ReadOptions? options = null, CancellationToken cancellationToken = default)
    {
        await BeginAsync($"get {key}");
        return key.ToString() == Lost
            ? new ReadOutcome.Unavailable(2, 1, "Its owners are away.")
            : await _store.GetAsync(key, options, cancellationToken);
    }

    public async ValueTask<WriteOutcome> PutAsync(
        Key key,
        Value value,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        await BeginAsync($"put {key}");
        return await _store.PutAsync(key, value, options, cancellationToken);
    }

    public async ValueTask<WriteOutcome> DeleteAsync(Key key, WriteOptions? options = null, CancellationToken cancellationToken = default)
    {
        await BeginAsync($"delete {key}");
        return await _store.DeleteAsync(key, options, cancellationToken);
    }

    public async ValueTask<WriteOutcome> UpdateAsync(
        Key key,
        Update update,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        await BeginAsync($"update {key}");
        return await _store.UpdateAsync(key, update, options, cancellationToken);
    }

    public async ValueTask<ListOutcome> ListAsync(ListOptions? options = null, CancellationToken cancellationToken = default)
    {
        await BeginAsync("list");
        return await _store.ListAsync(options, cancellationToken);
    }

    private Task BeginAsync(string call)
    {
        lock (_lock)
        {
            _begun.Add(call);
            var hold = _hold;
            _hold = null;
            return hold ?? Task.CompletedTask;
        }
    }

    private sealed class Hold : IDisposable
    {
        private readonly TaskCompletionSource _over = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task IsOver => _over.Task;

        public void Dispose() => _over.TrySetResult();
    }
}
