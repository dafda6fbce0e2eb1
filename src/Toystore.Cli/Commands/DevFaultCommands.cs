using System.CommandLine;
using Toystore.Cli.Dev;
using Toystore.Settings;

namespace Toystore.Cli.Commands;

/// <summary>The verbs of <c>toystore dev</c> that make a running local cluster fail, and heal it again.</summary>
internal static class DevFaultCommands
{
    public static IEnumerable<Command> Create(Option<string> data, Terminal terminal) =>
        [Cut(data, terminal), Slow(data, terminal), Pause(data, terminal), Heal(data, terminal), Wipe(data, terminal)];

    /// <summary>Creates the argument for <see cref="LocalCluster.FindAll"/>.</summary>
    public static Argument<string> NodeOrRegion() => new("ID") { Description = "Which node or region, like n3 or west." };

    /// <summary>Returns the local cluster in the directory that the option names.</summary>
    public static LocalCluster Open(ParseResult parsed, Option<string> data) =>
        new(new DevLayout(parsed.GetRequiredValue(data)), TimeProvider.System);

    private static Command Cut(Option<string> data, Terminal terminal)
    {
        var ids = new Argument<string[]>("ID")
        {
            Description =
                "The nodes on one side, like n1,n2. All other nodes are on the other side. Or one region to cut off, or two regions to cut the link between them.",
            Arity = ArgumentArity.OneOrMore,
        };
        var command = new Command("cut", "Partition a local cluster: no traffic passes between these nodes and the others until dev heal.")
        {
            ids,
        };
        command.Does(terminal, parsed =>
        {
            var cluster = Open(parsed, data);
            var names = parsed
                .GetRequiredValue(ids)
                .SelectMany(static word => word.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
                .Distinct()
                .ToList();
            string cuts;
            if (names.Intersect(cluster.Regions).Any())
            {
                cuts = string.Join(" and ", cluster.CutLinks(names).Select(static link => $"{link.One} | {link.Other}"));
            }
            else
            {
                cluster.Cut(names);
                cuts = string.Join(" | ", cluster.Sides.Select(side => string.Join(", ", side.Select(member => member.Id))));
            }

            terminal.Output.WriteLine($"The network is cut: {cuts}. Clients reach every node. {Undo(cluster, terminal)}");
            return ExitCode.Done;
        });
        return command;
    }

    private static Command Slow(Option<string> data, Terminal terminal)
    {
        var id = Node();
        var delay = new Argument<string>("DURATION")
        {
            Description = $"The delay of everything that the node sends, like 200ms. At most {DurationText.Write(LocalCluster.DelayMax)}.",
        };
        var command = new Command("slow", "Slow down the network of a node of a local cluster until dev heal.") { id, delay };
        command.Does(terminal, parsed =>
        {
            var cluster = Open(parsed, data);
            var text = parsed.GetRequiredValue(delay);
            if (!DurationText.TryParse(text, out var late))
            {
                throw new UsageException($"'{text}' is not a duration: write it like 250ms or 2s.");
            }

            cluster.Slow(parsed.GetRequiredValue(id), late);
            terminal.Output.WriteLine(
                $"Traffic from {parsed.GetRequiredValue(id)} to other nodes is delayed by {DurationText.Write(late)}. {Undo(cluster, terminal)}"
            );
            return ExitCode.Done;
        });
        return command;
    }

    private static Command Pause(Option<string> data, Terminal terminal)
    {
        var id = NodeOrRegion();
        var command = new Command(
            "pause",
            "Pause a node or region of a local cluster (SIGSTOP), as if its machine hung, until dev start or dev heal."
        )
        {
            id,
        };
        command.Does(terminal, parsed =>
        {
            var cluster = Open(parsed, data);
            var name = parsed.GetRequiredValue(id);
            foreach (var member in cluster.FindAll(name))
            {
                var process = cluster.Pause(member.Id);
                terminal.Output.WriteLine(
                    $"{member.Id} (process {process.Id}) is paused. Resume it with: {terminal.Command} dev start {name} --data {cluster.Layout.Root}"
                );
            }

            return ExitCode.Done;
        });
        return command;
    }

    private static Command Heal(Option<string> data, Terminal terminal)
    {
        var command = new Command("heal", "Undo every dev cut, dev slow and dev pause in a local cluster.");
        command.Does(terminal, parsed =>
        {
            Open(parsed, data).Heal();
            terminal.Output.WriteLine("Nothing is cut, slow or paused any more.");
            return ExitCode.Done;
        });
        return command;
    }

    private static Command Wipe(Option<string> data, Terminal terminal)
    {
        var id = Node();
        var command = new Command(
            "wipe",
            "Kill a node of a local cluster and restart it with an empty disk. The other nodes restore its data."
        )
        {
            id,
        };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            var node = parsed.GetRequiredValue(id);
            var process = await Open(parsed, data).WipeAsync(node, cancellationToken);
            terminal.Output.WriteLine($"{node} runs on an empty disk (process {process.Id}). The other nodes are restoring its data.");
            return ExitCode.Done;
        });
        return command;
    }

    private static Argument<string> Node() => new("ID") { Description = "Which node, like n3." };

    private static string Undo(LocalCluster cluster, Terminal terminal) =>
        $"Undo it with: {terminal.Command} dev heal --data {cluster.Layout.Root}";
}
