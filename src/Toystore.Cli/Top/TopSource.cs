using Toystore.Cli.Status;
using Toystore.Client;

namespace Toystore.Cli.Top;

/// <summary>The answers to one round of questions about the cluster.</summary>
/// <param name="Status">The status, with the node that gave it.</param>
/// <param name="Moves">The moves of data; null if the node did not report them.</param>
/// <param name="History">The members' samples of the last minutes; null if the node did not report them.</param>
internal sealed record TopSeen(StatusSeen Status, MovesReport? Moves, HistoryReport? History);

/// <summary>Asks one node for everything that <c>toystore top</c> draws, and another node when that one stops answering.</summary>
internal sealed class TopSource(StatusSource source, TimeProvider time)
{
    /// <summary>The length of the history: as much as a wide screen has room for.</summary>
    private static readonly TimeSpan Shown = TimeSpan.FromMinutes(10);

    /// <summary>
    /// The age at which the history is fetched again. The members take a sample every ten seconds, so more often is useless.
    /// </summary>
    private static readonly TimeSpan HistoryAge = TimeSpan.FromSeconds(5);

    private HistoryReport? _history;
    private long _asked;

    /// <summary>Asks for the current figures.</summary>
    public async Task<TopSeen> AskAsync(CancellationToken cancellationToken)
    {
        var seen = await source.AskAsync(cancellationToken);
        if (seen.Status is null)
        {
            return new TopSeen(seen, null, null);
        }

        var moves = IfToldAsync(source.Client.MovesAsync(cancellationToken));
        if (_history is null || seen.Remark is not null || time.GetElapsedTime(_asked) >= HistoryAge)
        {
            _history = await IfToldAsync(source.Client.HistoryAsync(Shown, cancellationToken));
            _asked = time.GetTimestamp();
        }

        return new TopSeen(seen, await moves, _history);
    }

    private static async Task<T?> IfToldAsync<T>(ValueTask<T> answer)
        where T : class
    {
        try
        {
            return await answer;
        }
        catch (ClusterUnreachableException)
        {
            return null; // the node has just stopped
        }
    }
}
