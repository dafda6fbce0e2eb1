using System.CommandLine;
using Toystore.Cli.Dev;
using Toystore.Cli.Serve;
using Toystore.Node;
using Toystore.Settings;
using Toystore.Storage;

namespace Toystore.Cli.Commands;

/// <summary><c>toystore dev</c>: a cluster of real nodes on this machine, and ways to make them fail.</summary>
internal static class DevCommand
{
    /// <summary>The directory of a local cluster, unless <c>--data</c> names another.</summary>
    public const string DefaultDirectory = ".data";

    private const int NodesDefault = 5;
    private const int CopiesDefault = 3;

    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(10);

    public static Command Create(SharedOptions shared, Terminal terminal)
    {
        var data = new Option<string>("--data")
        {
            Description = "The cluster's directory.",
            HelpName = "DIR",
            DefaultValueFactory = _ => DefaultDirectory,
            Recursive = true,
        };
        var nodes = RequestChoices.Positive(
            "--nodes",
            $"How many nodes, 1 to {DevCluster.NodesMax}. [default: {NodesDefault}, or as many as the directory has]"
        );
        var zones = RequestChoices.Positive("--zones", "Spread the nodes over this many zones. [default: 1]");
        var regions = RequestChoices.Positive(
            "--regions",
            $"2 for the regions east and west, or 3 to add north. Each has three nodes, and keys under {DevCluster.LocalPrefix} are local."
        );
        var witness = new Option<bool>("--witness") { Description = "Add a witness to two regions, so that they fail over by themselves." };
        var voters = new Option<string?>("--voters") { Description = VoterChoice.Description, HelpName = "NAME,..." };
        var delay = Durations.Option(
            "--delay",
            $"The round trip between regions, or else between zones, or else between nodes, like 80ms. At most {DurationText.Write(DevNetwork.RoundTripMax)}."
        );
        var n = RequestChoices.Positive("--n", $"Copies of each key. [default: {CopiesDefault}]");
        var r = RequestChoices.Positive("--r", "Owners that must answer a read. [default: the majority of N]");
        var w = RequestChoices.Positive("--w", "Owners that must hold a write. [default: the majority of N]");
        var durability = RequestChoices.OneOf(
            "--durability",
            "What a quorum write survives: power loss (fsync), or a crash of the process (os). The log always syncs. [default: fsync]",
            "fsync",
            "os"
        );
        var requestTimeout = new Option<string?>("--request-timeout")
        {
            Description = NodeSetting.RequestTimeout.Description,
            HelpName = NodeSetting.RequestTimeout.Form,
        };
        var backupTo = new Option<string?>("--backup-to")
        {
            Description = NodeSetting.BackupTo.Description,
            HelpName = NodeSetting.BackupTo.Form,
        };
        var portOffset = new Option<int?>("--port-offset")
        {
            Description = "Add this to all port numbers. [default: 0]",
            HelpName = "NUMBER",
        };
        var fresh = new Option<bool>("--fresh") { Description = "Delete what an earlier cluster left in the directory." };
        var noColor = new Option<bool>("--no-color") { Description = "Print without colours." };
        var command = new Command(
            "dev",
            "Start a cluster on this machine: node i at 127.0.0.1 with HTTP 8100+i, Redis 7100+i, Sentinel 6100+i, peers 9100+i. Ctrl-C stops it."
        )
        {
            data,
            nodes,
            zones,
            regions,
            witness,
            voters,
            delay,
            n,
            r,
            w,
            durability,
            requestTimeout,
            backupTo,
            portOffset,
            fresh,
            noColor,
            Start(data, terminal),
            Add(data, terminal),
            Kill(data, terminal),
            Stop(data, terminal),
            Fixture(terminal),
        };
        foreach (var verb in DevFaultCommands.Create(data, terminal))
        {
            command.Add(verb);
        }

        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            if (parsed.GetValue(noColor))
            {
                terminal.Tables.Profile.Capabilities.ColorSystem = Spectre.Console.ColorSystem.NoColors;
            }

            var layout = new DevLayout(parsed.GetRequiredValue(data));
            var wanted = new DevShape(
                parsed.GetValue(nodes),
                parsed.GetValue(zones),
                parsed.GetValue(n),
                parsed.GetValue(r),
                parsed.GetValue(w),
                parsed.GetValue(durability),
                parsed.GetValue(portOffset)
            )
            {
                Regions = parsed.GetValue(regions),
                HasWitness = parsed.GetValue(witness),
                Voters = parsed.GetValue(voters),
            };
            var roundTrip = parsed.GetValue(delay)?.Time;
            if (roundTrip > DevNetwork.RoundTripMax)
            {
                throw new UsageException(
                    $"--delay can be at most {DurationText.Write(DevNetwork.RoundTripMax)}: write it like 80ms. For more, use dev slow."
                );
            }

            var timeout = parsed.GetValue(requestTimeout);
            if (timeout is not null && !NodeSetting.RequestTimeout.TrySet(new ToystoreOptions(), timeout))
            {
                throw new UsageException($"--request-timeout is \"{timeout}\"{NodeSetting.RequestTimeout.Rule}");
            }

            var place = parsed.GetValue(backupTo);
            if (place is not null && !NodeSetting.BackupTo.TrySet(new ToystoreOptions(), place))
            {
                throw new UsageException($"--backup-to is \"{place}\"{NodeSetting.BackupTo.Rule}");
            }

            var cluster = Prepare(terminal, layout, wanted, parsed.GetValue(fresh));
            layout.WriteDelay(roundTrip);
            layout.DrawToken();
            if (place is not null)
            {
                // Nodes that are started later may have another working directory.
                var isPath = place != "none" && !place.Contains("://", StringComparison.Ordinal);
                DevCluster.WriteSetting(layout.ClusterFile, "backupTo", isPath ? Path.GetFullPath(place) : place);
            }

            if (timeout is not null)
            {
                DevCluster.WriteSetting(layout.ClusterFile, "requestTimeout", timeout);
            }

            foreach (var (member, port) in cluster.Members.SelectMany(member => cluster.PortsOf(member).Select(port => (member, port))))
            {
                if (!Ports.IsFree(port))
                {
                    throw new IOException(
                        $"Port {port} of 127.0.0.1, which {member.Id} needs, is taken: {Ports.Holder(port)}. Free the port, or choose other ports with --port-offset. Nothing was started."
                    );
                }
            }

            var tokens = new EnvironmentSettings(terminal.Environment).Find(SettingNames.Token);
            var supervisor = new DevSupervisor(terminal, layout, cluster, TimeProvider.System)
            {
                Tokens = tokens.Count == 0 ? null : (tokens[0].Origin, tokens.Count),
            };
            return await supervisor.RunAsync(cancellationToken);
        });
        return command;
    }

    private static DevCluster Prepare(Terminal terminal, DevLayout layout, DevShape wanted, bool fresh)
    {
        wanted.Check();
        var old = File.Exists(layout.ClusterFile) ? Old(layout, fresh) : null;
        var ids = old?.Members.Select(member => member.Id).ToList() ?? [];
        if (layout.RunningSupervisor() is { } supervisor)
        {
            throw new IOException(
                $"A cluster is already running in {layout.Root} (process {supervisor.Id}). Stop it with: {terminal.Command} dev stop --data {layout.Root}"
            );
        }

        if (ids.Find(id => layout.RunningNode(id) is not null) is { } running)
        {
            throw new IOException(
                $"{running} of {layout.Root} is still running. Stop the remaining nodes with: {terminal.Command} dev stop --data {layout.Root}"
            );
        }

        if (old is not null && !fresh)
        {
            wanted.CheckAgainst(old, layout.Root);
            return old;
        }

        var voters = wanted.VotersToFound(); // before anything is deleted
        if (fresh && Directory.Exists(layout.Root))
        {
            layout.Clear(ids);
        }

        var id = Seeds.NewGuid();
        var durability = wanted.Durability ?? "fsync";
        var portOffset = wanted.PortOffset ?? 0;
        var cluster = wanted.Regions is { } regions
            ? DevCluster.InRegions(id, regions, wanted.HasWitness, voters, durability, portOffset)
            : DevCluster.New(
                id,
                wanted.Nodes ?? NodesDefault,
                wanted.Zones ?? 1,
                wanted.N ?? CopiesDefault,
                wanted.R,
                wanted.W,
                durability,
                portOffset
            );
        DurableFile.Write(layout.ClusterFile, cluster.ToJson() + "\n");
        return cluster;
    }

    private static DevCluster? Old(DevLayout layout, bool fresh)
    {
        try
        {
            return DevCluster.Read(layout.ClusterFile);
        }
        catch (UsageException) when (fresh)
        {
            return null; // about to be deleted
        }
    }

    private static Command Start(Option<string> data, Terminal terminal)
    {
        var id = DevFaultCommands.NodeOrRegion();
        var command = new Command("start", "Restart a node or region of a local cluster, or resume a paused one.") { id };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            var cluster = DevFaultCommands.Open(parsed, data);

            // All at once, because a node may not be ready without the others.
            var starts = cluster.FindAll(parsed.GetRequiredValue(id)).Select(member => StartAsync(cluster, member, cancellationToken));
            foreach (var sentence in await Task.WhenAll(starts))
            {
                terminal.Output.WriteLine(sentence);
            }

            return ExitCode.Done;
        });
        return command;
    }

    private static async Task<string> StartAsync(LocalCluster cluster, DevMember member, CancellationToken cancellationToken)
    {
        if (cluster.Layout.RunningNode(member.Id) is { } running)
        {
            var wasPaused = running.IsPaused;
            NodeProcess.Continue(running);
            return $"{member.Id} {(wasPaused ? "was resumed" : "is already running")} (process {running.Id}).";
        }

        var process = await cluster.StartAsync(member, cancellationToken);
        return $"{member.Id} runs (process {process.Id}).";
    }

    private static Command Add(Option<string> data, Terminal terminal)
    {
        var command = new Command("add", "Start one more node, which joins the running local cluster.");
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            var (member, process) = await DevFaultCommands.Open(parsed, data).AddAsync(cancellationToken);
            terminal.Output.WriteLine($"{member.Id} has joined: http://{member.Http} (process {process.Id}).");
            return ExitCode.Done;
        });
        return command;
    }

    private static Command Kill(Option<string> data, Terminal terminal)
    {
        var id = DevFaultCommands.NodeOrRegion();
        var command = new Command("kill", "Kill a node or region of a local cluster at once (SIGKILL), as if its machine had died.") { id };
        command.Does(terminal, parsed =>
        {
            var cluster = DevFaultCommands.Open(parsed, data);
            var layout = cluster.Layout;
            var name = parsed.GetRequiredValue(id);
            foreach (var member in cluster.FindAll(name))
            {
                if (layout.RunningNode(member.Id) is not { } running)
                {
                    terminal.Output.WriteLine($"{member.Id} is not running.");
                    continue;
                }

                NodeProcess.Kill(running);
                terminal.Output.WriteLine(
                    $"{member.Id} (process {running.Id}) is killed. Start it again with: {terminal.Command} dev start {name} --data {layout.Root}"
                );
            }

            return ExitCode.Done;
        });
        return command;
    }

    private static Command Stop(Option<string> data, Terminal terminal)
    {
        var command = new Command("stop", "Stop a local cluster that runs in another terminal, or its remaining nodes.");
        command.Does(terminal, async (parsed, _) =>
        {
            var layout = new DevLayout(parsed.GetRequiredValue(data));
            var members = DevCluster.Read(layout.ClusterFile).Members;
            if (layout.RunningSupervisor() is { } supervisor)
            {
                await NodeProcess.StopAllAsync([supervisor], StopTimeout + StopTimeout, TimeProvider.System);
            }

            await NodeProcess.StopAllAsync(
                [.. members.Select(member => layout.RunningNode(member.Id)).OfType<ProcessMark>()],
                StopTimeout,
                TimeProvider.System
            );
            terminal.Output.WriteLine($"The cluster in {layout.Root} is stopped.");
            return ExitCode.Done;
        });
        return command;
    }

    private static Command Fixture(Terminal terminal)
    {
        var directory = new Argument<string>("DIR") { Description = "A directory that does not exist yet, or is empty." };
        var portOffset = new Option<int>("--port-offset")
        {
            Description = "Add this to all port numbers. [default: 600]",
            HelpName = "NUMBER",
            DefaultValueFactory = _ => 600,
        };
        var command = new Command(
            "fixture",
            "Create the directory of a small cluster with every kind of record, to test that later releases can read all of it."
        )
        {
            directory,
            portOffset,
        };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            var layout = new DevLayout(parsed.GetRequiredValue(directory));
            if (Directory.Exists(layout.Root) && Directory.EnumerateFileSystemEntries(layout.Root).Any())
            {
                throw new UsageException($"{layout.Root} is not empty: choose a directory that does not exist yet.");
            }

            var cluster = DevCluster.New(
                Seeds.NewGuid(),
                nodes: 3,
                zones: 1,
                CopiesDefault,
                r: null,
                w: null,
                "fsync",
                parsed.GetValue(portOffset)
            );
            if (cluster.Members.SelectMany(cluster.PortsOf).FirstOrDefault(port => !Ports.IsFree(port)) is > 0 and var taken)
            {
                throw new IOException($"Port {taken} of 127.0.0.1 is taken: {Ports.Holder(taken)}. Choose others with --port-offset.");
            }

            await new StoredCluster(layout, cluster, TimeProvider.System).MakeAsync(cancellationToken);
            terminal.Output.WriteLine($"Created {layout.Root}. The expected contents are in {StoredCluster.Expected}.");
            return ExitCode.Done;
        });
        return command;
    }
}
