using Spectre.Console;

namespace Toystore.Cli.Commands;

/// <summary>Tables of how members compare and repair their copies.</summary>
internal static class RepairTables
{
    /// <summary>Returns a table of what each member reports about its own slots.</summary>
    public static Table OfMembers(RepairReport report)
    {
        var table = new Table()
            .Border(TableBorder.Rounded)
            .AddColumns(
                "node",
                "slots",
                "scanned",
                "not known",
                "without floor",
                "oldest floor",
                "pace",
                "read repairs",
                "corrupt",
                "restored",
                "verified"
            );
        foreach (var node in report.Members)
        {
            table.AddRow(
                node.Id,
                Figures.Count(node.Slots),
                Figures.Count(node.SlotsScanned),
                Figures.Count(node.SlotsUnknown),
                Figures.Count(node.SlotsWithoutFloor),
                node.OldestFloorSeconds is { } age ? Figures.Duration(Math.Max(0, age)) : "",
                Figures.Bytes(node.BytesPerSecond) + "/s",
                Figures.Count(node.ReadRepairs),
                Figures.Count(node.CorruptRecords),
                Figures.Count(node.RestoredRecords),
                node.Scrub is not { } scrub ? "off"
                    : scrub is { Done: 0, Rounds: > 0 } ? "all"
                    : FormattableString.Invariant($"{scrub.Done:0%}")
            );
        }

        return table;
    }

    /// <summary>Returns a table of each member's last exchange with every other member.</summary>
    public static Table OfPeers(RepairReport report)
    {
        var table = new Table()
            .Border(TableBorder.Rounded)
            .AddColumns("node", "with", "compared", "took", "slots", "unfinished", "keys sent", "keys received", "problem");
        foreach (var (node, peer) in report.Members.SelectMany(node => node.Peers.Select(peer => (node, peer))))
        {
            table.AddRow(
                new Text(node.Id),
                new Text(peer.Id),
                new Text(peer.BeganSeconds is { } ago ? Figures.Duration(ago) + " ago" : "not yet"),
                new Text(peer.BeganSeconds is null ? "" : Figures.Duration(peer.TookSeconds)),
                new Text(Figures.Count(peer.SlotsCompared)),
                new Text(Figures.Count(peer.SlotsUnfinished)),
                new Text(Figures.Count(peer.KeysSent)),
                new Text(Figures.Count(peer.KeysReceived)),
                new Text(peer.Away ? "it is away" : peer.Problem ?? (peer.Ordered ? "it is being compared" : ""))
            );
        }

        return table;
    }
}
