using System.Runtime.CompilerServices;
using System.Text.Json;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Quorum;
using Toystore.Node.Runtime;

namespace Toystore.Node.Insight;

/// <summary>
/// Gathers the slow, hot and big keys of all members. Each method takes the user whose keys are shown, or null for all keys.
/// </summary>
internal sealed class ClusterInsight(CurrentCluster current, IPeers peers, TimeProvider time, LocalInsight local, IWays ways)
{
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan PageTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan BetweenReports = TimeSpan.FromMilliseconds(250);

    private int _scans; // under way

    /// <summary>Returns the slowest commands of a recent period.</summary>
    public async Task<SlowReport> SlowAsync(string? user, TimeSpan last, int rows, CancellationToken cancellationToken)
    {
        var (answers, missing) = await AskAllAsync(new InsightQuestion(user) { Slow = last }, cancellationToken);
        var commands = answers.SelectMany(static answer => answer.Slow ?? []).OrderByDescending(static command => command.Seconds);
        return new SlowReport([.. commands.Take(rows)], missing);
    }

    /// <summary>Returns the busiest keys and commands.</summary>
    public async Task<HotReport> HotAsync(string? user, int rows, CancellationToken cancellationToken)
    {
        var (answers, missing) = await AskAllAsync(new InsightQuestion(user) { Hot = true }, cancellationToken);
        var keys = answers.SelectMany(static answer => answer.Hot?.Keys ?? []);
        var commands = answers.SelectMany(static answer => answer.Hot?.Commands ?? []);
        return LocalInsight.Merge(keys, commands, rows) with { Missing = missing };
    }

    /// <summary>Scans the keys whose names have a prefix, and reports the totals so far four times a second.</summary>
    public async IAsyncEnumerable<BigReport> ScanAsync(
        string? user,
        byte[] prefix,
        int rows,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        await ways.TryFlushAsync(FlushScope.All, Deadline.After(AnswerTimeout, time)); // the scan reads the copies
        var scan = new SizeScan(prefix);
        var nextReport = Deadline.After(TimeSpan.Zero, time);
        while (scan.Next(current.Now.Local.Ring) is var (owner, query))
        {
            if (nextReport.HasPassed(time))
            {
                yield return scan.ToReport(rows);
                nextReport = Deadline.After(BetweenReports, time);
            }

            var reply = await AskAndPauseAsync(owner, new InsightQuestion(user) { Sizes = query }, cancellationToken);
            if (AnswerOf(reply)?.Sizes is { } page)
            {
                scan.Add(owner, query, page);
            }
            else
            {
                scan.NoteFailure(owner, Missing(owner, reply));
            }
        }

        yield return scan.ToReport(rows);
    }

    private static InsightAnswer? AnswerOf(PeerReply reply) =>
        reply is PeerReply.Insight(var message) ? InsightJson.Parse(message, InsightJson.Default.InsightAnswer) : null;

    // Pauses after each page, so that all scans of this node together read for half of the time. A busy member answers more slowly, and so
    // gets longer pauses.
    private async Task<PeerReply> AskAndPauseAsync(NodeId owner, InsightQuestion question, CancellationToken cancellationToken)
    {
        var scans = Interlocked.Increment(ref _scans);
        try
        {
            await Task.Yield(); // a store in memory never waits, and this thread serves sockets too
            var began = time.GetTimestamp();
            var reply = await AskAsync(owner, question, PageTimeout, cancellationToken);
            var took = time.GetElapsedTime(began);
            await Task.Delay((took < PauseMax ? took : PauseMax) * ((2 * scans) - 1), time, cancellationToken);
            return reply;
        }
        finally
        {
            Interlocked.Decrement(ref _scans);
        }
    }

    private async Task<(List<InsightAnswer>, List<MissingMember>)> AskAllAsync(
        InsightQuestion question,
        CancellationToken cancellationToken
    )
    {
        Member[] members = [.. current.Now.Topology.Members];
        var replies = await Task.WhenAll(members.Select(member => AskAsync(member.Id, question, AnswerTimeout, cancellationToken)));
        cancellationToken.ThrowIfCancellationRequested();
        var answers = Array.ConvertAll(replies, AnswerOf);
        var missing = members.Zip(replies, static (member, reply) => Missing(member.Id, reply)).Where((_, index) => answers[index] is null);
        return (answers.OfType<InsightAnswer>().ToList(), missing.ToList());
    }

    // A member learns this node's topology before it answers, so it applies rights that are at least as new.
    private async Task<PeerReply> AskAsync(NodeId member, InsightQuestion question, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var cluster = current.Now;
        var request = new PeerRequest.Insight(JsonSerializer.SerializeToUtf8Bytes(question, InsightJson.Default.InsightQuestion));
        if (member != cluster.Self)
        {
            return await peers.CallAsync(member, cluster.Epoch, request, Deadline.After(timeout, time), cancellationToken);
        }

        try
        {
            return await local.AnswerAsync(request, cancellationToken).AsTask().WaitAsync(timeout, time, cancellationToken);
        }
        catch (Exception problem) when (problem is TimeoutException or ObjectDisposedException)
        {
            return new PeerReply.Failed("its store is stalled or closed");
        }
    }

    private static MissingMember Missing(NodeId member, PeerReply reply) =>
        new(
            member.ToString(),
            reply is PeerReply.Failed failed ? $"{member} cannot answer: {failed.Detail.TrimEnd('.')}." : $"{member} did not answer."
        );
}
