using Microsoft.Extensions.Logging;

namespace Toystore.Queues;

/// <summary>
/// Announces a host and its types to one queue, every 15 s, and warns of the jobs there that no live host can run.
/// </summary>
internal sealed class HostPresence(QueueCommands queue, IEnumerable<Consumer> consumers, ILogger logger) : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan ErrorPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(5);

    private readonly string _id = IQueueSeams.NewId(queue.Time);
    private readonly ReadOnlyMemory<byte> _consumers = Consumer.ToJson(consumers);
    private readonly CancellationTokenSource _leaving = new();
    private HashSet<string> _stranded = []; // the types that have been warned of
    private Task? _registered;
    private Task _announcing = Task.CompletedTask;
    private bool _hasRegistered;
    private bool _hasWarned;

    /// <summary>
    /// Registers the types, once. Waits for that for five seconds at most, so that a host starts while its cluster is down.
    /// </summary>
    public Task RegisterAsync(CancellationToken cancellationToken)
    {
        if (_registered is null)
        {
            var first = IQueueSeams.RunAsync(queue.Time, AnnounceAsync);
            _announcing = IQueueSeams.RunAsync(queue.Time, () => KeepAnnouncingAsync(first));
            _registered = Task.WhenAny(first.WaitAsync(StartTimeout, TimeProvider.System, cancellationToken));
        }

        return _registered;
    }

    /// <summary>Takes the host off the queue's list. If that fails, it drops off by itself.</summary>
    public async Task LeaveAsync()
    {
        _leaving.Cancel();
        await _announcing;
        if (_hasRegistered)
        {
            Untraced.Begin();
            await queue.LeaveAsync(_id, CancellationToken.None).EndedAsync();
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _leaving.Cancel();

    private async Task KeepAnnouncingAsync(Task first)
    {
        await first;
        while (true)
        {
            await Task.Delay(_hasRegistered ? Interval : ErrorPause, queue.Time, _leaving.Token).EndedAsync();
            if (_leaving.IsCancellationRequested)
            {
                return;
            }

            await AnnounceAsync();
        }
    }

    // The call is not cancelled, since it could then arrive after the host has left.
    private async Task AnnounceAsync()
    {
        Untraced.Begin();
        try
        {
            var stranded = await queue.AnnounceAsync(_id, _consumers, CancellationToken.None);
            _hasRegistered = true;
            foreach (var (type, count) in stranded.Where(jobs => !_stranded.Contains(jobs.Type)))
            {
                logger.Stranded(type, queue.Name, count);
            }

            _stranded = [.. stranded.Select(static jobs => jobs.Type)];
        }
        catch (Exception problem) // a disposed client or a wrapper may throw anything
        {
            if (!_hasRegistered && !_hasWarned)
            {
                _hasWarned = true;
                logger.CannotAnnounce(queue.Name, problem);
            }
        }
    }
}
