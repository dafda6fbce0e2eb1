using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Node.Runtime;

namespace Toystore.Node.Changes;

/// <summary>
/// Finds the newest topology for a node whose disk is new, or may have forgotten what it knew. Such a node must not trust its own copy, so
/// it reads the register: it asks a majority of the acceptors (docs/protocols/moves.md, 3).
/// </summary>
/// <remarks>
/// The node proposes a decree that names the disk with which it goes on: once that decree is chosen, there can be no earlier one that this
/// node does not know. If the node was an acceptor, the same decree names it with its new disk.
/// <para>
/// There is a way out if so many acceptors have lost their disks that nothing can be decided any more: all other members have reported
/// their newest decree, and no majority is left that could have decided on a later one. Then the newest of these decrees holds; in any
/// other case an operator has to force the register.
/// </para>
/// </remarks>
internal sealed class RegisterReading(
    NodeId self,
    KnownTopology known,
    HostedAcceptor acceptor,
    TopologyProposer proposer,
    OwnProposal proposal,
    TopologyWait wait,
    Signal wakeup,
    TopologyTiming timing,
    CancellationToken stopping
)
{
    private volatile bool _lacksAcceptors; // in the last attempt to read the register

    /// <summary>True if this node has a new or older disk, and is as good as down until more acceptors answer.</summary>
    public bool HasLostDisk => _lacksAcceptors && acceptor.MustRead;

    /// <summary>
    /// True if all other members have reported their newest decree, and too few acceptors are left to decide on another one.
    /// </summary>
    public bool IsUndecidable(KnownDecree newest, Dictionary<NodeId, RegisterWord> words) =>
        LacksAcceptors(newest.Decree, words)
        && newest
            .Edition.Topology.MemberIdsExcept(self)
            .All(member => words.TryGetValue(member, out var word) && word.Disk != default && !known.IsNews(word.Newest));

    /// <summary>Proposes the decree that names this disk, unless a proposal is under way. Returns the pause before the next try.</summary>
    public TimeSpan Advance(Dictionary<NodeId, RegisterWord> words)
    {
        _lacksAcceptors = LacksAcceptors(known.Newest!.Decree, words);
        if (!proposal.IsUnderway)
        {
            proposal.Track(ReadAsync());
        }

        wait.Say(
            $"This disk of {self} is not the one that the cluster knows. The node must hear from a majority of {known.Newest.Decree.AcceptorList()} first: start them, or check the network."
        );
        return timing.BetweenTries * (1 + (known.Newest.Edition.Topology.Members.Length / 8));
    }

    private async Task ReadAsync()
    {
        try
        {
            var what = $"{self} goes on with disk {acceptor.Name.Disk}.";
            var done = await proposer.AmendAsync(
                what,
                edition => edition.Tells(self, what) ? TopologyVerdict.Settled.Instance : new TopologyVerdict.Next(edition.Topology),
                stopping
            );
            if (done is AmendmentNext.Done && await acceptor.TrustAsync())
            {
                wakeup.Set();
            }
        }
        catch (OperationCanceledException)
        {
            // the node stops
        }
    }

    private bool LacksAcceptors(Decree decree, Dictionary<NodeId, RegisterWord> words) =>
        decree.AcceptorsLeft(acceptor.Name, words).Count() < Instance.Majority(decree.Acceptors.Length);
}
