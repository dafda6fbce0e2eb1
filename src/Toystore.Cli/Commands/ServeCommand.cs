using System.CommandLine;
using Toystore.Cli.Dev;
using Toystore.Cli.Serve;
using Toystore.Client;
using Toystore.Core;
using Toystore.Storage;

namespace Toystore.Cli.Commands;

/// <summary><c>toystore serve</c>: runs one node.</summary>
internal static class ServeCommand
{
    public static Command Create(SharedOptions shared, Terminal terminal, StartNode? startNode)
    {
        var config = new Option<FileInfo?>("--config")
        {
            Description = "The cluster file, the same on all nodes. [TOYSTORE_CONFIG]",
            HelpName = "FILE",
        };
        var parent = new Option<int?>("--parent-pid") { Description = "Stop when this process exits.", Hidden = true };
        var dev = new Option<string?>("--dev")
        {
            Description = "The folder of the local cluster that this node belongs to.",
            Hidden = true,
        };
        var flags = new Flags();
        var command = new Command(
            "serve",
            "Run one node. Every setting can be a flag, an environment variable (in brackets) or a property in the cluster file, in that "
                + "order of precedence."
        )
        {
            config,
            parent,
            dev,
        };
        flags.AddTo(command);
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            await Task.Yield(); // System.CommandLine counts a signal as unhandled if it comes before the task exists
            try
            {
                return await ServeAsync(parsed, cancellationToken);
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                return ExitCode.Done; // a node that is stopped while it starts has stopped as asked
            }
        });
        return command;

        // A node that is added to a local cluster with users has no login of its own.
        ToystoreHttpOptions JoinOptions(ParseResult parsed, IReadOnlyList<Uri> nodes)
        {
            var options = shared.ClientOptions(parsed, nodes);
            return options is { Token: null, User: null } && parsed.GetValue(dev) is { } folder
                ? options with
                {
                    Token = new DevLayout(folder).ReadToken(),
                }
                : options;
        }

        async Task<int> ServeAsync(ParseResult parsed, CancellationToken cancellationToken)
        {
            var file = parsed.GetValue(config)?.FullName ?? terminal.Environment("TOYSTORE_CONFIG");
            var sources = new List<ISettingSource> { flags.Given(parsed), new EnvironmentSettings(terminal.Environment) };
            if (!string.IsNullOrEmpty(file))
            {
                sources.Add(ClusterFile.Parse(TextFile.Read(file), Path.GetFileName(file)));
            }

            Setting[] givenIds = [.. sources.SelectMany(static source => source.Find(SettingNames.Id))];
            var joined = await ClusterToJoin.FindAsync(sources, nodes => JoinOptions(parsed, nodes), cancellationToken);
            if (joined is not null)
            {
                sources.Insert(0, joined);
                sources.Add(joined.Inherited);
            }

            var (settings, problems) = new ServeSettingsReader(sources).Read(ClusterOf);
            await terminal.WarnAsync(problems.Select(problem => ArgumentSecrets.Hide(problem, parsed)));
            if (settings is null)
            {
                return ExitCode.Usage;
            }

            var isIdGiven = givenIds.Any(given => NodeId.TryParse(given.Text, out var id) && id == settings.Id);
            settings = settings with { ChoosesId = settings.Joins && !isIdGiven, FetchKeys = joined?.FetchKeys };
            if (parsed.GetValue(dev) is { } folder)
            {
                settings = settings.Members.All(static member => member.Peer.Host == "127.0.0.1")
                    ? settings with
                    {
                        Dev = new DevLayout(folder),
                    }
                    : throw new UsageException("--dev is only for the nodes that toystore dev starts, all at 127.0.0.1: omit it.");
            }

            if (startNode is null)
            {
                terminal.Error.WriteLine("This program was built without a node: use the released toystore to serve.");
                return ExitCode.Failed;
            }

            using var stopping = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            var watch = parsed.GetValue(parent) is { } processId
                ? ParentWatch.RunAsync(processId, stopping, TimeProvider.System, stopping.Token)
                : Task.CompletedTask;
            try
            {
                return await startNode(settings, stopping.Token);
            }
            finally
            {
                stopping.Cancel();
                await watch;
            }
        }
    }

    private static ClusterId ClusterOf(string directory)
    {
        try
        {
            return ClusterIdFile.ReadOrCreate(directory, Seeds.NewGuid(), $"start with --{SettingNames.ClusterId}");
        }
        catch (StoreException problem)
        {
            throw new UsageException(problem.Message);
        }
    }

    /// <summary>The settings of a node as flags.</summary>
    private sealed class Flags
    {
        private readonly Dictionary<string, Option<string[]>> _options = new(StringComparer.Ordinal);

        public Flags()
        {
            Add(
                SettingNames.Id,
                "ID",
                "Which member this is: its id, like n1, or its host name, like toystore-0. With --join, the default is a free id."
            );
            Add(SettingNames.Data, "DIR", "Where the node keeps its data.");
            Add(
                SettingNames.Join,
                "HOST:PORT",
                "Join the cluster of this member instead of founding one (its HTTP address; separate several with commas). "
                    + "Use it with --data and --peer, and keep it unchanged for later starts. "
                    + "The node gets the cluster key with TOYSTORE_TOKEN, or an admin's login."
            );
            Add(SettingNames.Region, "NAME", "With --join: the region of this node, if the cluster has regions. It never changes.");
            Add(SettingNames.Zone, "NAME", "With --join: the failure domain of this node. [default: default]");
            Add(SettingNames.Weight, "NUMBER", "With --join: its share of the data, 1 to 1000. [default: 1]");
            Add(SettingNames.ClusterId, "GUID", "The id of the cluster, the same on all nodes.");
            Add(SettingNames.N, "NUMBER", "Copies of each key. [default: 3]");
            Add(SettingNames.R, "NUMBER", "Owners that must answer a read. [default: the majority of N]");
            Add(SettingNames.W, "NUMBER", "Owners that must hold a write. [default: the majority of N]");
            foreach (var setting in NodeSetting.All)
            {
                Add(setting.Name, setting.Form, setting.Description);
            }

            Add(SettingNames.LogLevel, "LEVEL", "Trace, Debug, Information, Warning, Error, Critical or None. [default: Information]");
            Add(
                SettingNames.Otlp,
                "URL",
                "The OpenTelemetry collector for metrics and traces, such as http://127.0.0.1:4317. [default: none]"
            );
            Add(
                SettingNames.Certificate,
                "FILE",
                "The TLS certificate for HTTP and Redis clients (PEM, with its chain). Both endpoints then require TLS. "
                    + "It can be renewed while the node runs. [default: no TLS]"
            );
            Add(SettingNames.CertificateKey, "FILE", "The private key of --certificate. [default: in the same file]");
            Add(SettingNames.ClientAuthority, "FILE", "A CA (PEM). Clients that present a certificate from it need no token.");
            Add(
                SettingNames.Http,
                "HOST:PORT",
                "Where this node listens for HTTP, if not at the address of its member entry; for example 0.0.0.0:8101."
            );
            Add(SettingNames.Peer, "HOST:PORT", "Where this node listens for the other nodes, if not at the address of its member entry.");
            Add(SettingNames.Redis, "HOST:PORT", "Where this node listens for Redis clients.");
            Add(
                SettingNames.Policy,
                "PREFIX=POLICY",
                "replace, siblings, lww or counters for keys with this prefix; repeatable. [default: replace]"
            );
            Add(
                SettingNames.Network,
                "local|lan|wan",
                "How far apart the members are, which sets how soon a silent member is declared dead. The same on all nodes. "
                    + "[default: lan]"
            );
            foreach (var setting in MembershipSetting.All)
            {
                Add(setting.Name, setting.Form, setting.Description);
            }

            Add(
                SettingNames.Member,
                "MEMBER",
                "A founding member, this one included: n2,peer=HOST:PORT,http=HOST:PORT,redis=HOST:PORT,region=NAME,zone=NAME,weight=NUMBER; repeatable."
            );
            Add(
                SettingNames.VotingRegion,
                "NAME",
                "A region that votes in a new cluster, the home first; repeatable. Required with several regions."
            );
            Add(SettingNames.Witness, "NAME", "A region of a new cluster that only breaks ties; repeatable.");
            Add(SettingNames.LocalPrefix, "PREFIX", "Keys that a new cluster serves without a leader, in the client's region; repeatable.");
        }

        public void AddTo(Command command)
        {
            foreach (var option in _options.Values)
            {
                command.Add(option);
            }
        }

        public GivenFlags Given(ParseResult parsed) => new GivenFlags(_options, parsed);

        private void Add(string name, string helpName, string description)
        {
            _options[name] = new Option<string[]>("--" + name)
            {
                Description = $"{description} [{SettingNames.Variable(name)}]",
                HelpName = helpName,
                Arity = ArgumentArity.OneOrMore,
            };
        }
    }

    private sealed class GivenFlags(Dictionary<string, Option<string[]>> options, ParseResult parsed) : ISettingSource
    {
        public IReadOnlyList<Setting> Find(string name)
        {
            var origin = "--" + name;
            var given = options.TryGetValue(name, out var option) ? parsed.GetValue(option) ?? [] : [];
            return [.. given.Select(text => new Setting(TextFile.Check(text, origin), origin))];
        }
    }
}
