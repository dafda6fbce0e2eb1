using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Core.Placement;

namespace Toystore.Node.Changes;

/// <summary>Lists of members, for choosing whom to ask and for messages.</summary>
internal static class MemberLists
{
    private const int SampleMax = 16;

    /// <summary>Returns the ids of all members, in a new array.</summary>
    public static NodeId[] MemberIds(this Topology topology) => Array.ConvertAll(topology.Members.ToArray(), member => member.Id);

    /// <summary>Returns the ids of all members but one, in a new array.</summary>
    public static NodeId[] MemberIdsExcept(this Topology topology, NodeId node) =>
        Array.FindAll(topology.MemberIds(), member => member != node);

    /// <summary>True if the node is a member.</summary>
    public static bool HasMember(this Topology topology, NodeId node) => topology.Member(node) is not null;

    /// <summary>Returns the ids of a decree's acceptors, separated by commas.</summary>
    public static string AcceptorList(this Decree decree) => string.Join(", ", decree.Acceptors.ToArray().Select(name => name.Node));

    /// <summary>
    /// Returns the acceptors that answer, and still have the disk that the decree names. <paramref name="own"/>: this node's.
    /// </summary>
    public static IEnumerable<NodeId> AcceptorsLeft(this Decree decree, AcceptorName own, Dictionary<NodeId, RegisterWord> words) =>
        decree
            .Acceptors.ToArray()
            .Where(name => name == own || (words.TryGetValue(name.Node, out var word) && word.Disk == name.Disk))
            .Select(name => name.Node);

    /// <summary>Returns at most 16 of the members. If there are more, the sample begins at a random one.</summary>
    public static IEnumerable<NodeId> SomeOf(this NodeRandom random, NodeId[] members)
    {
        var from = members.Length > SampleMax ? random.Below(members.Length) : 0;
        return members.Skip(from).Concat(members.Take(from)).Take(SampleMax);
    }

    /// <summary>Puts the nodes in a random order.</summary>
    public static void Shuffle(this NodeRandom random, NodeId[] nodes)
    {
        for (var left = nodes.Length; left > 1; left--)
        {
            var other = random.Below(left);
            (nodes[left - 1], nodes[other]) = (nodes[other], nodes[left - 1]);
        }
    }
}
