using System.Globalization;
using Toystore.Core.Agreement;
using Toystore.Core.Placement;
using Toystore.Node.Changes;
using Toystore.Node.Cluster;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Worlds;
using Toystore.Storage;

namespace Toystore.Simulation.Oracles;

/// <summary>
/// All disks agree on the topology of each number. In the end all nodes have the newest, and its history has every acknowledged change.
/// </summary>
internal sealed class Decrees(IClusterUnderTest cluster) : IOracle
{
    private readonly Dictionary<Epoch, (ulong Fingerprint, int Node)> _seen = [];
    private readonly HashSet<string> _made = [];
    private Decree? _newest;

    /// <summary>Hears of each topology that is not the same as the one before it, which comes first.</summary>
    public Action<Ring, Ring>? Followed { get; set; }

    /// <summary>Hears which decree is the newest on a node's disk, each time that this is written.</summary>
    public Action<int, Decree>? Kept { get; init; }

    /// <summary>Something was written to a node's disk.</summary>
    public void Written(int node, StoreBatch batch)
    {
        foreach (var change in batch.Changes)
        {
            if (change.Key == HostedAcceptor.Place && !change.Delete && HostedAcceptor.NewestOf(change.Bytes) is { } decree)
            {
                Kept?.Invoke(node, decree);
                if (_seen.TryAdd(decree.Epoch, (decree.Fingerprint, node)))
                {
                    _newest = decree;
                    var last = cluster.Chronicle?.Ring;
                    if (cluster.Chronicle?.Learn(decree) is var (before, after))
                    {
                        if (before != last)
                        {
                            _made.Clear(); // some of it may have been made in what only those had who are lost
                        }

                        Followed?.Invoke(before, after);
                    }
                }
                else if (_seen[decree.Epoch].Fingerprint != decree.Fingerprint)
                {
                    var other = _seen[decree.Epoch];
                    Report(
                        string.Create(
                            CultureInfo.InvariantCulture,
                            $"n{node + 1:x} has another topology {decree.Epoch} than n{other.Node + 1:x} had."
                        )
                    );
                }
            }
        }
    }

    /// <summary>A change was made, as its proposer was told.</summary>
    public void Changed(string what) => _made.Add(what);

    /// <summary>A node's disk is not as its process left it. What the only acceptor alone knew of is lost with its disk.</summary>
    public void DiskChanged(int node, DiskLoss how)
    {
        if (
            how is DiskLoss.Wiped or DiskLoss.RolledBack
            && _newest is { Acceptors: [var only] }
            && only.Node.ToString() == $"n{node + 1:x}"
        )
        {
            _made.Clear();
        }
    }

    public void CameToRest()
    {
        var keepers = Enumerable.Range(0, cluster.Nodes).Select(cluster.AgreementOf).OfType<TopologyAgreement>().ToList();
        foreach (var agreement in keepers)
        {
            if (agreement.Epoch != keepers[0].Epoch)
            {
                Report(
                    $"After all was mended, and the cluster had rested, one node has topology {keepers[0].Epoch} and another {agreement.Epoch}."
                );
            }

            if (
                agreement.Edition is { Notes: { Count: < Edition.NotesMax } notes }
                && _made.FirstOrDefault(what => !notes.Any(note => note.What == what)) is { } missing
            )
            {
                Report($"\"{missing}\" was said to be done, and is not in the history of topology {agreement.Epoch}.");
            }
        }
    }

    private void Report(string text) => cluster.Violations.Add(FailureKind.Agreement, nameof(Decrees), text);
}
