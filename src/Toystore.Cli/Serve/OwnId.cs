using Toystore.Core;
using Toystore.Storage;

namespace Toystore.Cli.Serve;

/// <summary>
/// The id of the node that a directory belongs to, in its file <c>node-id</c>. A node that was removed or has left never becomes a member
/// again. If its directory is used to join the cluster, its store is set aside, so that its records can be offered to the members, and the
/// node gets another id.
/// </summary>
/// <param name="directory">The path of the node's directory.</param>
internal sealed class OwnId(string directory)
{
    /// <summary>The name of the file.</summary>
    public const string FileName = "node-id";

    private const int GoneRemembered = 1000;

    private string Path => System.IO.Path.Combine(directory, FileName);

    /// <summary>Returns the id with which the node in this directory joins.</summary>
    /// <param name="named">The id in the settings; null for none.</param>
    /// <param name="report">The cluster's topology; null if no member answers.</param>
    /// <param name="now">The current time, which becomes part of the name of a store that is set aside.</param>
    /// <exception cref="UsageException">The owner of the data in the directory is unknown, or the cluster has no free id.</exception>
    /// <exception cref="StoreException">The old store could not be set aside.</exception>
    public NodeId Find(NodeId? named, TopologyReport? report, DateTimeOffset now)
    {
        var kept = Read();
        var wanted = IfNotGone(named) ?? IfNotGone(kept); // the command may still name the id of a removed node
        if (RetiredStore.IsStore(directory))
        {
            var owner = kept
                ?? named
                ?? throw new UsageException(
                    $"{directory} has the data of a node, but does not record which one: give its id with --id. "
                        + "If that node is no longer a member, it still gets a new id."
                );
            if (IfNotGone(owner) is null)
            {
                RetiredStore.SetAside(directory, owner.ToString(), now);
            }
            else if (report is null)
            {
                wanted = owner;
            }
            else
            {
                RequireOwn(wanted!.Value);
            }
        }

        var self = wanted
            ?? (
                NodeId.TryParse(report?.FreeId, out var free)
                    ? free
                    : throw new UsageException("The cluster reports no free node id: choose one with --id, like n7.")
            );
        if (self != kept)
        {
            Write(self);
        }

        return self;

        NodeId? IfNotGone(NodeId? id) => id is { } node && report is not null && IsGone(node, report) ? null : id;
    }

    /// <summary>Throws if the directory has the data of another node.</summary>
    /// <exception cref="UsageException">The data belong to another node.</exception>
    public void RequireOwn(NodeId self)
    {
        if (Read() is { } owner && owner != self && RetiredStore.IsStore(directory))
        {
            throw new UsageException(
                $"{directory} has the data of {owner}, but this node is {self}: choose another directory with --data, or start {owner}."
            );
        }
    }

    /// <summary>Writes the id of the node that has started here, if the directory has none yet.</summary>
    public void Note(NodeId self)
    {
        if (!File.Exists(Path))
        {
            Write(self);
        }
    }

    /// <summary>Writes an id in the place of any other. A store in the directory must never have served under that other id.</summary>
    public void Write(NodeId self) => DurableFile.Write(Path, self + "\n");

    private NodeId? Read() =>
        !File.Exists(Path) ? null
        : NodeId.TryParse(TextFile.Read(Path).Trim(), out var kept) ? kept
        : throw new UsageException($"{Path} holds no node id: restore it, or start with --id.");

    // The cluster remembers a limited number of removed nodes. An id that it has forgotten is below the next free one.
    private static bool IsGone(NodeId id, TopologyReport report) =>
        report.Gone.Contains(id.ToString())
        || (
            report.Gone.Count >= GoneRemembered
            && report.Members.All(member => member.Id != id.ToString())
            && NodeId.TryParse(report.FreeId, out var free)
            && id.CompareTo(free) < 0
        );
}
