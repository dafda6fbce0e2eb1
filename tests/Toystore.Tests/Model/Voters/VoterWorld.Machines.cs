using Toystore.Core;
using Toystore.Core.Logs;

namespace Toystore.Tests.Model.Voters;

/// <content>Crashes, disks and topologies.</content>
internal sealed partial class VoterWorld
{
    /// <summary>The longest time that a node takes to learn of a topology.</summary>
    public TimeSpan TopologyDelayMax { get; set; } = TimeSpan.FromMilliseconds(20);

    public Electorate ElectorateOf(VoterNode node) => _topologies[node.Topology];

    public void Crash(VoterNode node)
    {
        Say(node, "crashes");
        Stop(node);
        node.IsUp = false;
        if (_off == VoterRule.EntryIsSynced)
        {
            node.Disk = node.DiskBefore;
        }
    }

    public void Start(VoterNode node)
    {
        Say(node, $"starts with topology {node.Topology}");
        node.IsUp = true;
        Learn(node, node.Topology);
        After(UpTo(TopologyDelayMax), () => Learn(node, _topologies.Count - 1));
    }

    /// <summary>Crashes a node, and gives it an empty disk. It gets a topology from another node, which may be behind.</summary>
    public void Wipe(VoterNode node)
    {
        Crash(node);
        Say(node, "loses its disk");
        node.Disk = _off == VoterRule.LostDoesNotCount ? LogWrite.New : LogWrite.Missing;
        node.Topology = Nodes[Random.Next(Nodes.Count)].Topology;
        node.IsDamaged = true;
    }

    /// <summary>Crashes a node, and gives it the disk of its snapshot, without its knowledge.</summary>
    public void RollBack(VoterNode node)
    {
        Crash(node);
        Say(node, "is rolled back");
        (node.Disk, node.Topology) = node.Snapshot!.Value;
        node.IsDamaged = true;
    }

    /// <summary>Begins a generation. The former voters are those of the last topology, unless others are given.</summary>
    public void ChangeVoters(IEnumerable<VoterNode> voters, VoterGroup? survivors = null)
    {
        var former = survivors is null ? Electorate.Former.Add(Electorate.Voters) : [survivors];
        var group = VoterGroup.MajorityOf([.. voters.Select(static node => node.Id)]);
        Publish(
            new Electorate(Electorate.Generation + 1, group, Electorate.Copies)
            {
                Former = _off == VoterRule.FormerVotersPromise ? [] : former,
            }
        );
    }

    private static void Stop(VoterNode node)
    {
        node.Voter = null;
        node.WakeAt = Instant.Never;
        node.Waiting.Clear();
    }

    private void Publish(Electorate electorate)
    {
        var number = _topologies.Count;
        _topologies.Add(electorate);
        Say(
            Nodes[0],
            $"topology {number}: {string.Join(" after ", electorate.Groups.Select(static group => string.Join(',', group.Members)))}"
        );
        Nodes.ForEach(node => After(UpTo(TopologyDelayMax), () => Learn(node, number)));
    }

    private void Learn(VoterNode node, int number)
    {
        if (!node.IsUp || number < node.Topology)
        {
            return;
        }

        node.Topology = number;
        var electorate = _topologies[number];
        if (!electorate.Electors.Contains(node.Id))
        {
            Stop(node);
            node.Disk = node.IsDamaged ? LogWrite.Missing : LogWrite.New;
            node.DiskBefore = node.Disk;
        }
        else if (node.Voter is null)
        {
            node.Voter = new LogVoter(node.Id, electorate, node.Disk, Options, Random, Now) { Rank = Nodes.IndexOf(node) };
            node.Applied = node.Disk.Piece.Cut.Index;
            Step(node, voter => voter.Advance(Now));
        }
        else
        {
            Step(node, voter => voter.Reconfigure(electorate, Now));
        }
    }
}
