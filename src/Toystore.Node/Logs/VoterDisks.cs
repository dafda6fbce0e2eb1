using System.Collections.Immutable;
using Toystore.Core;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;

namespace Toystore.Node.Logs;

/// <summary>
/// The state of the voters' disks. Each voter reports its own when it answers a message. Safe to call from any thread.
/// </summary>
internal sealed class VoterDisks(CurrentCluster cluster, LogStore store, LeaderRank rank)
{
    private ImmutableDictionary<NodeId, StoreWrite> _troubled = ImmutableDictionary<NodeId, StoreWrite>.Empty;

    /// <summary>True if this node's last write to its log has failed.</summary>
    public bool IsOwnRefusing
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <inheritdoc cref="LogStore.Problem"/>
    public string? OwnProblem => store.Problem;

    /// <summary>True if so many voters report a disk that takes no entries that nothing can be committed.</summary>
    public bool AreTooFew => (Own != StoreWrite.Done || !_troubled.IsEmpty) && rank.LacksQuorum(ReadinessOf) && !rank.LacksQuorum();

    // A full disk takes entries until its reserve is used up.
    private StoreWrite Own => IsOwnRefusing && store.Writable == StoreWrite.Full ? StoreWrite.Failed : store.Writable;

    /// <summary>Returns the state of this node's disk, or the one that a voter has last reported. That of any other node is Done.</summary>
    public StoreWrite StateOf(NodeId node) =>
        node == cluster.Now.Self ? Own
        : _troubled.TryGetValue(node, out var disk) && rank.Electorate.Voters.Members.Contains(node) ? disk
        : StoreWrite.Done;

    /// <summary>Returns this node's answer to another voter's message.</summary>
    public PeerReply Report()
    {
        var disk = Own;
        return disk == StoreWrite.Done ? PeerReply.Here.Instance : new PeerReply.OfLog((byte[])[(byte)disk]);
    }

    /// <summary>Notes the disk in a voter's answer, if that is a <see cref="Report"/>.</summary>
    public void Note(NodeId voter, PeerReply answer)
    {
        if (answer is PeerReply.OfLog({ Span: [var disk] }))
        {
            ImmutableInterlocked.Update(ref _troubled, troubled => troubled.SetItem(voter, (StoreWrite)disk));
        }
        else if (answer is PeerReply.Here)
        {
            ImmutableInterlocked.TryRemove(ref _troubled, voter, out _);
        }
    }

    private Readiness ReadinessOf(NodeId voter) =>
        StateOf(voter) is StoreWrite.ReadOnly or StoreWrite.Failed ? Readiness.Unable : Readiness.Ready;
}
