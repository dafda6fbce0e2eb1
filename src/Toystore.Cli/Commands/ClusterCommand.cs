using System.CommandLine;

namespace Toystore.Cli.Commands;

/// <summary><c>toystore cluster</c>: changes the members and their shares of the data while everything runs.</summary>
internal static class ClusterCommand
{
    public static Command Create(SharedOptions shared, Terminal terminal)
    {
        var verb = new ChangeVerb(shared, terminal);
        return new Command(
            "cluster",
            "Add, remove or replace nodes while the cluster runs, and follow the data as it moves. "
                + "Without a token or a user, changes are accepted only on a node's own machine."
        )
        {
            Join(verb),
            OfNodes(
                verb,
                "leave",
                "Let members leave gracefully: the others take over their data, and then they drop out. Stop them after that."
            ),
            OfNodes(verb, "stay", "Keep members that are leaving in the cluster."),
            OfNodes(
                verb,
                "remove",
                "Remove members that will never come back. The others restore the number of copies. "
                    + "Data that only the removed members held is lost. This cannot be undone, so it needs --yes."
            ),
            Replace(verb),
            Weight(verb),
            Zone(verb),
            Address(verb),
            verb.Makes(
                new Command(
                    "relayout",
                    "Move the slots to few sets of owners, so that more nodes give more throughput. This may move half of all data: "
                        + "see --plan first."
                ),
                static _ => [new ClusterChange("relayout")]
            ),
            Several(verb),
            verb.Cancels(
                new Command(
                    "cancel",
                    "Undo the last change that is still in progress: a leaving member stays, and a member that has just joined leaves. "
                        + "Exit code 1, with the reason, if that is not possible."
                )
            ),
            Moves(shared, terminal),
            ClusterSettingCommands.Show(shared, terminal),
            ClusterSettingCommands.Set(shared, terminal),
            CacheCommand.Create(shared, terminal),
            UpgradeCommand.Create(shared, terminal),
        };
    }

    private static Command Join(ChangeVerb verb)
    {
        var node = Node("ID", "The id of the new node. It must never have been used before.");
        var peer = new Argument<string>("PEER") { Description = "The address at which the other nodes reach it: HOST:PORT." };
        var places = new Places();
        var command = new Command(
            "join",
            "Add a node as a member. It gets its share of the data as soon as it runs. `toystore serve --join` does this automatically."
        )
        {
            node,
            peer,
        };
        places.AddTo(command, withPlace: true);
        return verb.Makes(command, parsed =>
            [places.Read(parsed, new ClusterChange("join", parsed.GetValue(node)) { Peer = parsed.GetValue(peer) })]
        );
    }

    private static Command Replace(ChangeVerb verb)
    {
        var old = Node("OLD", "The member to replace.");
        var successor = Node("NEW", "The node that takes over its data.");
        var places = new Places();
        var peer = new Argument<string?>("PEER")
        {
            Description = "The address at which the other nodes reach NEW: HOST:PORT. Not needed if it is already a member.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var lost = new Option<bool>("--lost")
        {
            Description = "OLD will never come back: remove it, and let the other owners copy its data to NEW. Needs --yes.",
        };
        var command = new Command("replace", "Replace one node with another. If both have the same weight and zone, no other data moves.")
        {
            old,
            successor,
            peer,
            lost,
        };
        places.AddTo(command, withPlace: true);
        return verb.Makes(command, parsed => [
                places.Read(
                    parsed,
                    new ClusterChange("replace", parsed.GetValue(old))
                    {
                        By = parsed.GetValue(successor),
                        Peer = parsed.GetValue(peer),
                        Lost = parsed.GetValue(lost),
                    }
                ),
            ]);
    }

    private static Command Weight(ChangeVerb verb)
    {
        var node = Node("ID", "The member.");
        var weight = new Argument<int>("WEIGHT") { Description = "Its share of the data relative to the other members, 1 to 1000." };
        return verb.Makes(new Command("weight", "Give a member more or less of the data.") { node, weight }, parsed =>
            [new ClusterChange("weight", parsed.GetValue(node)) { Weight = parsed.GetValue(weight) }]
        );
    }

    private static Command Zone(ChangeVerb verb)
    {
        var node = Node("ID", "The member.");
        var zone = new Argument<string>("ZONE") { Description = "The failure domain: a rack, a room or a data centre." };
        return verb.Makes(
            new Command("zone", "Set the zone of a member. Copies of a key are kept in different zones, so this moves data.")
            {
                node,
                zone,
            },
            parsed => [new ClusterChange("zone", parsed.GetValue(node)) { Zone = parsed.GetValue(zone) }]
        );
    }

    private static Command Address(ChangeVerb verb)
    {
        var node = Node("ID", "The member.");
        var places = new Places();
        var peer = new Argument<string?>("PEER")
        {
            Description = "The address at which the other nodes reach it: HOST:PORT. Unchanged if omitted.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new Command("address", "Change the addresses of a member. No data moves.") { node, peer };
        places.AddTo(command, withPlace: false);
        return verb.Makes(command, parsed =>
            [places.Read(parsed, new ClusterChange("address", parsed.GetValue(node)) { Peer = parsed.GetValue(peer) })]
        );
    }

    private static Command Several(ChangeVerb verb)
    {
        var changes = new Argument<string[]>("CHANGE")
        {
            Description = "leave=n2, stay=n2, remove=n2, weight=n3:2, zone=n3:b, join=n6,peer=HOST:PORT, replace=n2:n6,peer=HOST:PORT",
            Arity = ArgumentArity.OneOrMore,
        };
        return verb.Makes(
            new Command(
                "change",
                "Make several changes at once. They are planned together, so that no data moves twice. Each change is one argument; "
                    + "the settings of a new node follow after commas: peer=, http=, redis=, region=, zone=, weight=."
            )
            {
                changes,
            },
            parsed => [.. parsed.GetValue(changes)!.Select(ChangeArgument.Read)]
        );
    }

    private static Command OfNodes(ChangeVerb verb, string what, string description)
    {
        var nodes = new Argument<string[]>("ID") { Description = "The members, like n2.", Arity = ArgumentArity.OneOrMore };
        return verb.Makes(new Command(what, description) { nodes }, parsed =>
            [.. parsed.GetValue(nodes)!.Select(node => new ClusterChange(what, node))]
        );
    }

    private static Command Moves(SharedOptions shared, Terminal terminal)
    {
        var watch = new Option<bool>("--watch")
        {
            Description = "Wait until all data has moved. --timeout limits the wait; exit code 4 if it expires.",
        };
        var command = new Command("moves", "Show which copies still have to be made, and what they are waiting for.") { watch };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            if (parsed.GetValue(watch))
            {
                return await new MovesWatch(shared, terminal, parsed).RunAsync(null, cancellationToken);
            }

            using var client = shared.Connect(parsed);
            var report = await client.MovesAsync(cancellationToken);
            if (parsed.GetValue(shared.Json))
            {
                await Json.PrintAsync(terminal, report);
                return ExitCode.Done;
            }

            terminal.Tables.Write(ClusterTables.Of(report));
            terminal.Output.WriteLine(report.Summary);
            return ExitCode.Done;
        });
        return command;
    }

    private static Argument<string> Node(string name, string description) => new(name) { Description = description };

    /// <summary>The options for a node's addresses, zone and weight.</summary>
    private sealed class Places
    {
        private readonly Option<string?> _http = new("--http")
        {
            Description = "The address for HTTP clients; '' for none.",
            HelpName = "HOST:PORT",
        };
        private readonly Option<string?> _redis = new("--redis")
        {
            Description = "The address for Redis clients; '' for none.",
            HelpName = "HOST:PORT",
        };
        private readonly Option<string?> _region = new("--region")
        {
            Description = "Its region, if the cluster has regions.",
            HelpName = "NAME",
        };
        private readonly Option<string?> _zone = new("--zone")
        {
            Description = "Its failure domain. [default: default]",
            HelpName = "ZONE",
        };
        private readonly Option<int?> _weight = new("--weight")
        {
            Description = "Its share of the data relative to the other members, 1 to 1000. [default: 1]",
            HelpName = "N",
        };

        public void AddTo(Command command, bool withPlace)
        {
            command.Add(_http);
            command.Add(_redis);
            if (withPlace)
            {
                command.Add(_region);
                command.Add(_zone);
                command.Add(_weight);
            }
        }

        public ClusterChange Read(ParseResult parsed, ClusterChange change) =>
            change with
            {
                Http = parsed.GetValue(_http),
                Redis = parsed.GetValue(_redis),
                Region = parsed.GetValue(_region),
                Zone = parsed.GetValue(_zone),
                Weight = parsed.GetValue(_weight),
            };
    }
}
