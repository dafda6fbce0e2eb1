using Toystore.Core.Versions;

namespace Toystore.Tests.Model.Log.Records;

/// <summary>An owner's copy of the slot: records, position, floor and hints for the log, which a crash takes back together.</summary>
internal sealed class Copy
{
    private Container[] _records = [.. Versions.All.Select(static _ => Container.Empty)];

    public int Position { get; set; }

    public HybridTime Floor { get; private set; }

    /// <summary>The versions that this copy has taken from outside the log, and does not know to be logged.</summary>
    public List<(Name Name, Dot Dot)> Hints { get; private init; } = [];

    public Container Read(Name name) => _records[(int)name].Under(Floor);

    /// <summary>Merges a container from anywhere but the log's records.</summary>
    public void Take(Name name, Container container, bool leavesHints)
    {
        var before = Read(name);
        foreach (var version in container.Siblings)
        {
            var mayBeUnlogged = !Versions.IsOfLog(version.Dot) && version.Dot.Time > container.Context.Floor;
            if (leavesHints && mayBeUnlogged && !before.Context.Covers(version.Dot))
            {
                Hints.Add((name, version.Dot));
            }
        }

        _records[(int)name] = before.Merge(container);
    }

    /// <summary>Stores records of the log, also after a gap.</summary>
    public void Store(Entry.Records records)
    {
        if (records.Number <= Position)
        {
            return;
        }

        foreach (var (name, container) in records.Containers)
        {
            _records[(int)name] = Read(name).Merge(container);
            NoteLogged(name, container);
        }

        if (records.Number == Position + 1)
        {
            Position++;
        }
    }

    public void NoteLogged(Name name, Container container) =>
        Hints.RemoveAll(hint => hint.Name == name && container.Context.Covers(hint.Dot));

    public void RaiseFloorAndSweep(HybridTime floor)
    {
        if (floor > Floor)
        {
            Floor = floor;
        }

        _records = [.. Versions.All.Select(name => Read(name).Swept(default, lastWriteWins: false))];
    }

    public Copy Clone() =>
        new()
        {
            _records = [.. _records],
            Position = Position,
            Floor = Floor,
            Hints = [.. Hints],
        };
}
