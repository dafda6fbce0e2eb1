using System.CommandLine;
using Toystore.Cli.Status;

namespace Toystore.Cli.Commands;

/// <summary><c>toystore region</c>: spreads a cluster over several data centres.</summary>
internal static class RegionCommand
{
    public static Command Create(SharedOptions shared, Terminal terminal)
    {
        var verb = new ChangeVerb(shared, terminal);
        return new Command("region", "Keep copies in several data centres, and fail over between them.")
        {
            Status(shared, terminal),
            Add(verb),
            Remove(verb),
            Voters(verb),
            Local(shared, terminal, verb),
        };
    }

    private static Command Status(SharedOptions shared, Terminal terminal)
    {
        var command = new Command("status", "Show the regions with their roles and lag, and what the loss of each would cost now.");
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = shared.Connect(parsed);
            var status = await client.StatusAsync(cancellationToken);
            var layout = status.Layout;
            if (parsed.GetValue(shared.Json))
            {
                await Json.PrintAsync(terminal, layout ?? new LayoutStatus([], [], status.LocalPrefixes ?? [], 0));
            }
            else if (layout is null)
            {
                terminal.Output.WriteLine("The cluster has no regions. `toystore region add NAME` makes it the first one.");
                if (status.LocalPrefixes is { } prefixes)
                {
                    terminal.Output.WriteLine($"Local prefixes: {Quoted(prefixes)}.");
                }
            }
            else
            {
                terminal.Tables.Write(StatusTables.Of(layout));
                terminal.Output.WriteLine(string.Join(Environment.NewLine, Sentences(layout)));
            }

            return ExitCode.Done;
        });
        return command;
    }

    private static IEnumerable<string> Sentences(LayoutStatus layout)
    {
        var wanted = string.Join(", ", layout.Voting);
        var now = string.Join(", ", layout.Regions.Where(static region => region.VotingSlots > 0).Select(static region => region.Name));
        return
        [
            layout.SlotsChangingVoters == 0
                ? $"Voters: {wanted}."
                : $"Voters now: {now}. Wanted: {wanted}. Slots still to move: {Figures.Count(layout.SlotsChangingVoters)}.",
            $"Local prefixes: {Quoted(layout.LocalPrefixes)}.",
            .. layout.Regions.Select(static region => $"If {region.Name} is lost: {region.IfLost}"),
        ];
    }

    private static Command Add(ChangeVerb verb)
    {
        var name = Name();
        var witness = new Option<bool>("--witness")
        {
            Description = "The region only breaks ties: it keeps one copy of each key, and has no clients.",
        };
        var command = new Command("add", "Add a region, which nodes can then join. The first region consists of the present members.")
        {
            name,
            witness,
        };
        return verb.Makes(command, parsed =>
            [new ClusterChange("add-region") { Region = parsed.GetValue(name), Witness = parsed.GetValue(witness) }]
        );
    }

    private static Command Remove(ChangeVerb verb)
    {
        var name = Name();
        var lost = new Option<bool>("--lost")
        {
            Description = "Fail over from a region that will never come back. Shows what can be lost, asks, and waits for the new voters.",
        };
        var command = new Command("remove", "Remove a region. Its members hand over their writes, and leave.") { name, lost };
        return verb.Makes(command, parsed =>
            [new ClusterChange("remove-region") { Region = parsed.GetValue(name), Lost = parsed.GetValue(lost) }]
        );
    }

    private static Command Voters(ChangeVerb verb)
    {
        var names = new Argument<string[]>("NAME")
        {
            Description = "One to three regions. The first is the home, which has the leader. A witness comes third.",
            Arity = ArgumentArity.OneOrMore,
        };
        var command = new Command("voters", "Choose the regions that serve global keys.") { names };
        return verb.Makes(command, parsed => [new ClusterChange("voters") { Regions = parsed.GetValue(names) }]);
    }

    private static Command Local(SharedOptions shared, Terminal terminal, ChangeVerb verb)
    {
        var prefix = new Argument<string>("PREFIX") { Description = "The beginning of the keys, in all databases, like carts/." };
        var remove = new Option<bool>("--remove") { Description = "Make the keys global again." };
        var command = new Command(
            "local",
            "Read and write the keys with a prefix without a leader, in the client's region. They have no atomic operations or collections."
        )
        {
            prefix,
            remove,
        };
        verb.AddOptions(command);
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = shared.Connect(parsed);
            var change = new ClusterChange(parsed.GetValue(remove) ? "global" : "local") { Prefix = parsed.GetValue(prefix) };

            // The node would take a misspelt prefix for a repeated order.
            var known = parsed.GetValue(remove) ? (await client.StatusAsync(cancellationToken)).LocalPrefixes ?? [] : null;
            if (known?.Contains(change.Prefix) == false)
            {
                terminal.Error.WriteLine($"\"{change.Prefix}\" is not a local prefix. Local prefixes: {Quoted(known)}.");
                return ExitCode.Failed;
            }

            return await verb.ChangeAsync(client, parsed, [change], cancellationToken);
        });
        return command;
    }

    private static Argument<string> Name() => new("NAME") { Description = "The name of the region, like east." };

    private static string Quoted(IReadOnlyList<string> prefixes) =>
        prefixes.Count == 0 ? "none" : string.Join(", ", prefixes.Select(static prefix => $"\"{prefix}\""));
}
