using System.CommandLine;
using System.Globalization;
using Spectre.Console;

namespace Toystore.Cli.Commands;

/// <summary>
/// <c>toystore topology</c>: shows the members, the acceptors and the last decisions, and forces a topology when the majority of the
/// acceptors is lost.
/// </summary>
internal static class TopologyCommand
{
    public static Command Create(SharedOptions shared, Terminal terminal) =>
        new(
            "topology",
            "Show the cluster's members, the acceptors that decide on changes, and past decisions; recover from the loss of the acceptors."
        )
        {
            Show(shared, terminal),
            History(shared, terminal),
            Force(shared, terminal),
        };

    private static Command Show(SharedOptions shared, Terminal terminal)
    {
        var command = new Command(
            "show",
            "Show the topology, the acceptors that decide on the next one, and each member's version. "
                + "Exit code 1 if it cannot be changed because too few acceptors are reachable."
        );
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = shared.Connect(parsed);
            var report = await client.TopologyAsync(cancellationToken);
            if (parsed.GetValue(shared.Json))
            {
                await Json.PrintAsync(terminal, report);
            }
            else
            {
                terminal.Output.WriteLine(
                    FormattableString.Invariant(
                        $"topology {report.Epoch ?? "none"} of cluster {report.ClusterId}, N = {report.N}, R = {report.R}, W = {report.W}"
                    )
                );
                terminal.Tables.Write(Members(report));
                terminal.Output.WriteLine(report.Summary);
            }

            return report.Decides ? ExitCode.Done : ExitCode.Failed;
        });
        return command;
    }

    private static Command History(SharedOptions shared, Terminal terminal)
    {
        var command = new Command("history", "Show the last hundred decisions, the newest last: when, by whom, and what changed.");
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = shared.Connect(parsed);
            var history = await client.TopologyHistoryAsync(cancellationToken);
            if (parsed.GetValue(shared.Json))
            {
                await Json.PrintAsync(terminal, history);
                return ExitCode.Done;
            }

            var table = TextTable.Of(["topology", "when (UTC)", "by", "what"], history.Decisions, static each =>
                [each.Epoch, each.At.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture), each.By, each.What]
            );
            terminal.Tables.Write(table);
            return ExitCode.Done;
        });
        return command;
    }

    private static Command Force(SharedOptions shared, Terminal terminal)
    {
        var epoch = new Argument<string>("EPOCH")
        {
            Description = "The topology to continue from: the newest one that `toystore topology show` reports.",
        };
        var lost = new Option<string[]>("--lost")
        {
            Description = "This member will never come back with its data; repeatable. List every member that does not answer.",
            HelpName = "ID",
        };
        var command = new Command(
            "force",
            "Continue from a topology under a new lineage, after a majority of its acceptors is permanently lost. Without a token or a "
                + "user, it works only on a node's own machine. That node must have the newest topology. Anything that only the lost members knew is given up. If "
                + "one of them comes back, it stays out of the cluster until this command is run again. "
                + "Exit code 1 if it was refused, or if a member could not be notified."
        )
        {
            epoch,
            lost,
        };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = shared.Connect(parsed);
            var report = await client.ForceTopologyAsync(new ForceOrder(parsed.GetValue(epoch)!, parsed.GetValue(lost)), cancellationToken);
            if (parsed.GetValue(shared.Json))
            {
                await Json.PrintAsync(terminal, report);
            }
            else
            {
                (report.Done ? terminal.Output : terminal.Error).WriteLine(report.Summary);
            }

            return report.Done ? ExitCode.Done : ExitCode.Failed;
        });
        return command;
    }

    private static Table Members(TopologyReport report) =>
        TextTable.Of(["node", "zone", "weight", "peer", "decides", "has", "state"], report.Members, member =>
            [
                member.Id,
                member.Region is null ? member.Zone : $"{member.Region}/{member.Zone}",
                Figures.Count(member.Weight),
                member.Peer,
                member.Acceptor ? "yes" : "",
                member.Heard ?? "?",
                StateOf(member, report),
            ]
        );

    private static string StateOf(TopologyMember member, TopologyReport report) =>
        member.Away ? "away"
        : member.Acceptor && member.NamedDisk != member.Disk ? "another disk than it was named with"
        : member.Heard is null ? "has no topology yet"
        : member.Heard != report.Epoch ? "has another topology"
        : "well";
}
