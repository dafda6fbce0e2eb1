using Toystore.Core.Agreement;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;

namespace Toystore.Node.Changes;

/// <summary>A decree (a decision of the acceptors), and its decoded value: the edition, which is a topology with its history.</summary>
internal sealed record KnownDecree(Decree Decree, Edition Edition);

/// <summary>Holds the newest decree that this node knows, and reads the editions in decrees.</summary>
internal sealed class KnownTopology(NodeSetup setup)
{
    private volatile KnownDecree? _newest;
    private volatile KnownDecree? _lastRead; // each decree is looked at several times

    /// <summary>A hook around the decoding of a decree, which takes some milliseconds. By default it just calls the decoder.</summary>
    public Func<Decree, Func<Edition?>, Edition?> Reads { get; set; } = static (_, read) => read();

    /// <summary>The newest decree; null if there is none. Never becomes null again.</summary>
    public KnownDecree? Newest
    {
        get => _newest;
        set => _newest = value;
    }

    /// <summary>The timestamp at which this node learned the newest decree.</summary>
    public long LearnedAt { get; set; }

    /// <summary>The epoch of the newest decree; 0 of lineage 0 for none.</summary>
    public Epoch Epoch => _newest?.Decree.Epoch ?? default;

    /// <summary>The newest topology, or the one in the options while there is none.</summary>
    public Topology TopologyOrOptions => _newest?.Edition.Topology ?? setup.Topology;

    /// <summary>True if both epochs are of one lineage, and the first comes before the second.</summary>
    public static bool IsEarlier(Epoch one, Epoch other) => one.Lineage == other.Lineage && one.Number < other.Number;

    /// <summary>True if the epoch is that of a later decree, as far as this node can tell.</summary>
    public bool IsNews(Epoch epoch) => epoch != default && (_newest is not { } newest || IsEarlier(newest.Decree.Epoch, epoch));

    /// <summary>Returns the edition in a decree; null if this release cannot read it, or if it belongs to another cluster.</summary>
    public Edition? EditionOf(Decree decree)
    {
        if (_newest is { } newest && newest.Decree.Equals(decree))
        {
            return newest.Edition;
        }

        if (_lastRead is { } read && read.Decree.Equals(decree))
        {
            return read.Edition;
        }

        if (
            Reads(decree, () => Edition.Of(decree, setup.Topology, setup.Document.Value)) is not { } edition
            || edition.Topology.ClusterId != setup.Topology.ClusterId
        )
        {
            return null;
        }

        _lastRead = new KnownDecree(decree, edition);
        return edition;
    }
}
