using Toystore.Core;
using Toystore.Core.Logs;
using Toystore.Core.Placement;
using Toystore.Node.Clients;
using Toystore.Node.Healing;
using Toystore.Node.Logs;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Running;
using Toystore.Node.Runtime;

namespace Toystore.Node;

/// <summary>The parts of one log at one node. A node that does not vote in a set log uses only <see cref="Client"/>.</summary>
internal sealed class VoterParts
{
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMilliseconds(10);

    private readonly NodeBasis _basis;
    private readonly CopyParts _copies;
    private readonly Func<Introductions> _introductions;

    /// <summary>Wires a log. <paramref name="set"/> is null for the main one.</summary>
    public VoterParts(
        SetLog? set,
        NodeBasis basis,
        CopyParts copies,
        CoordinationParts requests,
        KeyWaiters waiters,
        Func<Introductions> introductions,
        Func<VoterParts, Term, LogPiece, Tenure> beginTenure
    )
    {
        var seams = basis.Seams;
        var random = new Random(set is null ? seams.Random.Next() : (int)basis.Random.Next());
        _basis = basis;
        _copies = copies;
        _introductions = introductions;
        Rank = new LeaderRank(set, basis.Cluster, seams.Store, copies.Known, requests.Reach, basis.Clock);
        Store = new LogStore(seams.Store, seams.Time, Rank.Log);
        Log = new ReplicatedLog(basis.Cluster, requests.Peers, Store, Rank, copies.Outside, random, seams.Time, seams.Log)
        {
            Home = basis.Options.Loops?.First,
            JudgeDiskAsync = JudgeDiskAsync,
            BeginTenure = (term, stored) => beginTenure(this, term, stored),
            Committed = seams.Committed,
        };
        Batches = new BatchService(Log, Rank, waiters, basis.Cluster, requests.Peers, basis.Wheel, seams.Time);
        var finder = new LeaderFinder(Log, Batches, Rank, basis.Limits, basis.Wheel, seams.Time);
        Client = new LogClient(Rank.Log, finder, new Sender(finder, Batches, basis.Random, seams.Time));
    }

    public LeaderRank Rank { get; }

    public LogStore Store { get; }

    /// <summary>This node's part in the log.</summary>
    public ReplicatedLog Log { get; }

    /// <summary>Takes the batches of senders.</summary>
    public BatchService Batches { get; }

    public LogClient Client { get; }

    /// <summary>Answers another node.</summary>
    public ValueTask<PeerReply> AnswerAsync(NodeId from, PeerRequest.ToLog request, Deadline deadline) =>
        request is PeerRequest.ToVoter ? new(Log.Receive(from, request.Message)) : Batches.AnswerAsync(request.Message, deadline);

    /// <summary>Has another voter take over, if this node leads, and waits briefly for that.</summary>
    public async Task HandOverAsync()
    {
        Rank.IsStopping = true;
        Log.NoteQuestion();
        Log.Wake();
        var until = Deadline.After(_basis.Limits.Timeout / 4, _basis.Clock);
        while (Log.Tenure is not null && Rank.Electorate.Voters.Members.Length > 2 && !until.HasPassed(_basis.Clock))
        {
            await Task.Delay(BetweenLooks, _basis.Clock);
        }
    }

    // Only the greetings tell a new cluster's empty disk from one that was wiped, and a restored disk from an intact one.
    private async Task<LogWrite> JudgeDiskAsync(LogWrite? stored, CancellationToken cancellationToken)
    {
        var introductions = _introductions();
        while (!introductions.IsDecided || !introductions.MayServe)
        {
            await Task.Delay(BetweenLooks, _basis.Clock, cancellationToken);
        }

        var hasLost = introductions.HasFoundOlderDisk || _copies.Known.HasLostAll;
        if (stored is not null)
        {
            return stored with { IsLost = stored.IsLost || hasLost };
        }

        // Nothing tells a new set log from a lost one, so its first election needs all its voters.
        if (!Rank.Log.IsMain)
        {
            return LogWrite.Missing;
        }

        var now = _basis.Cluster.Now;
        var hasHadBallots = now.IsInheriting && !hasLost && !_copies.Known.IsNew;
        return introductions.HasFounded || hasHadBallots || !now.Electorate!.Electors.Contains(now.Self) ? LogWrite.New : LogWrite.Missing;
    }
}
