using Toystore.Core;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Operators;

/// <summary>Gathers events, samples and copies from all members, for operators.</summary>
internal sealed class ClusterInspection(
    Func<ClusterSnapshot> cluster,
    CopyReader copies,
    NodeMemory memory,
    IPeers peers,
    TimeProvider time
) : IClusterInspection
{
    private readonly MemberCalls _calls = new(peers, time);

    /// <inheritdoc/>
    public async ValueTask<HistoryReport> HistoryAsync(TimeSpan last, CancellationToken cancellationToken = default)
    {
        var request = new PeerRequest.AskHistory(last);
        var replies = await _calls.AskAsync(cluster(), _ => true, request, () => new PeerReply.History(memory.Of(last)), cancellationToken);
        var (answers, unknown) = MemberCalls.Split<PeerReply.History>(replies);
        return new HistoryReport(answers.ConvertAll(static answer => answer.Node), unknown);
    }

    /// <inheritdoc/>
    public ValueTask<CopiesReport> CopiesAsync(Key key, CancellationToken cancellationToken = default) =>
        copies.ReadAsync(key, cancellationToken);
}
