using System.Text;

namespace Toystore.Cli.Moving;

/// <summary>
/// A sink that is a server. Keys of one small part are written up to <paramref name="keysMax"/> at a time. Pages of a larger collection,
/// and values over 1 MiB, are written one after the other, so that memory is bounded and pages arrive in order.
/// </summary>
internal abstract class ServerSink(int keysMax, MoveReport report) : IKeySink
{
    private const string Partial = " The key holds only a part of the collection.";

    private readonly Dictionary<string, Task> _underWay = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource _stopped = new(); // ends the retries of the writes under way
    private long _bytes; // of the pages of the present collection
    private bool _hasFailed; // a page of the present collection was refused

    /// <inheritdoc/>
    public async ValueTask WriteAsync(KeyPart part, CancellationToken cancellationToken)
    {
        using var link = cancellationToken.Register(_stopped.Cancel);

        // A key may come twice, from SCAN or from a file. Then the later one stays.
        var name = (char)part.Database + Encoding.Latin1.GetString(part.Name.Span);
        while (_underWay.Count >= keysMax || _underWay.ContainsKey(name))
        {
            await Task.WhenAny(_underWay.Values);
            foreach (var (ended, task) in _underWay.Where(static each => each.Value.IsCompleted).ToList())
            {
                _underWay.Remove(ended);
                await task;
            }
        }

        if (part is KeyPart.Values or KeyPart.Page { IsFirst: true, IsLast: true })
        {
            var write = _underWay[name] = WriteWholeAsync(part, _stopped.Token);
            if (part.Bytes > ElementRules.PageBytes)
            {
                await write;
            }
        }
        else if (part.IsFirst || !_hasFailed)
        {
            var problem = part is KeyPart.Broken broken ? broken.Reason : await SendAsync(part, cancellationToken);
            _bytes = (part.IsFirst ? 0 : _bytes) + part.Bytes;
            _hasFailed = problem is not null;
            if (problem is not null)
            {
                report.LeaveOut(part.IsFirst ? problem : problem + Partial, part.Name);
            }
            else if (part is KeyPart.Page { IsLast: true })
            {
                report.Tally.Done(_bytes);
            }
        }
    }

    /// <inheritdoc/>
    public virtual async ValueTask CompleteAsync(CancellationToken cancellationToken) =>
        await Task.WhenAll(_underWay.Values).WaitAsync(cancellationToken);

    /// <summary>Gives up the writes that are under way. The failure that has stopped the move was thrown already.</summary>
    public async ValueTask DisposeAsync()
    {
        _stopped.Cancel();
        await Task.WhenAny(Task.WhenAll(_underWay.Values));
        _stopped.Dispose();
    }

    /// <summary>Writes values or a page. The first part replaces what the key holds. Returns null, or the reason for a refusal.</summary>
    /// <exception cref="MoveStoppedException">The server cannot be reached.</exception>
    protected abstract Task<string?> SendAsync(KeyPart part, CancellationToken cancellationToken);

    private async Task WriteWholeAsync(KeyPart part, CancellationToken cancellationToken)
    {
        if (await SendAsync(part, cancellationToken) is { } problem)
        {
            report.LeaveOut(problem, part.Name);
        }
        else
        {
            report.Tally.Done(part.Bytes);
        }
    }
}
