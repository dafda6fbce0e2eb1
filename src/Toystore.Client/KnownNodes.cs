using Toystore.Core.Placement;

namespace Toystore.Client;

/// <summary>The nodes that a client knows: the listed ones, and the members that it has discovered. Safe to use from any thread.</summary>
internal sealed class KnownNodes : IDisposable
{
    private readonly Func<Uri, NodeLink> _createLink;
    private readonly Lock _lock = new(); // guards the replacing of the two arrays, and _isDisposed
    private volatile NodeLink[] _discovered = [];
    private volatile NodeLink[][]? _owners; // for each slot, in order of preference
    private bool _isDisposed;

    /// <summary>Begins with the listed nodes.</summary>
    public KnownNodes(IEnumerable<Uri> listed, Func<Uri, NodeLink> createLink)
    {
        _createLink = createLink;
        Listed = [.. listed.Distinct().Select(createLink)];
    }

    /// <summary>The nodes of the options.</summary>
    public NodeLink[] Listed { get; }

    /// <summary>The members that are not listed.</summary>
    public NodeLink[] Discovered => _discovered;

    /// <summary>All nodes, the listed ones first.</summary>
    public List<NodeLink> All => [.. Listed, .. _discovered];

    /// <summary>Returns the owners of a slot that are up, in order of preference; none while they are not known.</summary>
    public NodeLink[] OwnersOf(Slot slot) => _owners?[slot.Index] ?? [];

    /// <summary>Replaces the members and the owners. Calls that are under way at a former member go on.</summary>
    /// <param name="ring">The ring, as a node has reported it.</param>
    /// <param name="addresses">The addresses of the members that can be used, by id.</param>
    public void Use(RingStatus ring, IReadOnlyDictionary<string, Uri> addresses)
    {
        NodeLink[] former;
        lock (_lock)
        {
            if (_isDisposed)
            {
                return;
            }

            var known = All.ToDictionary(static node => node.Address);
            var members = addresses
                .Values.Distinct()
                .ToDictionary(static each => each, each => known.GetValueOrDefault(each) ?? _createLink(each));
            var up = ring.Members.Where(member => member.Up && addresses.ContainsKey(member.Id));
            former = [.. _discovered.Except(members.Values)];
            _discovered = [.. members.Values.Except(Listed)];
            _owners = OwnersOf(ring, up.ToDictionary(static member => member.Id, member => members[addresses[member.Id]]));
        }

        Array.ForEach(former, static node => node.Dispose());
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
        }

        All.ForEach(static node => node.Dispose());
    }

    private static NodeLink[][] OwnersOf(RingStatus ring, Dictionary<string, NodeLink> members)
    {
        var owners = new NodeLink[Slot.Count][];
        Array.Fill(owners, []);
        foreach (var range in ring.Ranges.Where(range => range.First >= 0 && range.First <= range.Last && range.Last < Slot.Count))
        {
            NodeLink[] links = [.. range.Owners.Select(members.GetValueOrDefault).OfType<NodeLink>()];
            Array.Fill(owners, links, range.First, range.Last - range.First + 1);
        }

        return owners;
    }
}
