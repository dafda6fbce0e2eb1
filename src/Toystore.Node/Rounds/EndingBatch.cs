using System.Diagnostics;
using Toystore.Node.Cluster;
using Toystore.Node.Requests;
using Toystore.Node.Voting;

namespace Toystore.Node.Rounds;

/// <summary>Carries out several <see cref="Ending"/>s together, so that they share their messages and syncs. For one use.</summary>
internal struct EndingBatch(LeadClaims claims, CommitServices commitServices, ClusterSnapshot cluster)
{
    private Commit? _commit;
    private Proposer? _proposer;

    /// <summary>Carries out one ending by itself.</summary>
    public static void RunAlone(
        LeadClaims claims,
        CommitServices commitServices,
        ClusterSnapshot cluster,
        Ending ending,
        ICommitListener listener
    )
    {
        var batch = new EndingBatch(claims, commitServices, cluster);
        batch.Add(ending, listener, mayShareProposal: false);
        batch.Run();
    }

    /// <summary>Adds an ending. <paramref name="mayShareProposal"/>: true if its slot may have others in this batch.</summary>
    public void Add(Ending ending, ICommitListener listener, bool mayShareProposal)
    {
        switch (ending.Kind)
        {
            case EndingKind.Decided:
                listener.Committed(ending.Attempt);
                break;
            case EndingKind.Store:
                _commit ??= new Commit(commitServices, cluster);
                _commit.Add(ending.Set, listener);
                break;
            case EndingKind.Propose:
                _proposer ??= claims.NewProposer(cluster);
                _proposer.Add(ending.Proposal, listener, mayShareProposal);
                break;
            default:
                throw new UnreachableException();
        }
    }

    /// <summary>Sends the records and the proposals.</summary>
    public readonly void Run()
    {
        _commit?.Run();
        _proposer?.Run();
    }
}
