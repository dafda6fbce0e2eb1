using System.CommandLine;
using System.CommandLine.Parsing;
using Toystore.Cli.Commands;
using Toystore.Cli.Dev;
using Toystore.Client;

namespace Toystore.Cli;

/// <summary>The options that every verb understands.</summary>
internal sealed class SharedOptions
{
    /// <summary>The environment variable that names the nodes to ask if the command line names none.</summary>
    public const string NodesVariable = "TOYSTORE_NODES";

    private readonly Func<string, string?> _environment;
    private readonly Option<string[]> _node;
    private readonly ClientAccess _access;

    public SharedOptions(Func<string, string?> environment)
    {
        _environment = environment;
        _access = new ClientAccess(environment);
        _node = new Option<string[]>("--node")
        {
            Description =
                $"A node's HTTP address, with https:// if it uses TLS. Repeat it to list several; any of them may be used, and one https:// applies to all. [default: {NodesVariable}, separated by commas; else the nodes of the local cluster that runs in this folder, or 127.0.0.1:8101]",
            HelpName = "HOST:PORT",
            Recursive = true,
        };
        _node.Validators.Add(CheckNodes);
    }

    /// <summary>The option to print JSON, for programs.</summary>
    public Option<bool> Json { get; } = new("--json") { Description = "Print JSON.", Recursive = true };

    /// <summary>The option for the time that one request may take.</summary>
    public Option<Duration?> Timeout { get; } = RecursiveTimeout();

    /// <summary>Adds the options to all verbs.</summary>
    public void AddTo(RootCommand root)
    {
        root.Add(_node);
        root.Add(Json);
        root.Add(Timeout);
        _access.AddTo(root);
    }

    /// <summary>
    /// Returns the nodes named on the command line, else those in the environment, else those of the local cluster that runs in this
    /// folder, else the first that a local cluster has.
    /// </summary>
    public IReadOnlyList<NodeAddress> Nodes(ParseResult parsed)
    {
        if (NamedNodes(parsed) is { } named)
        {
            return named;
        }

        var listed = (_environment(NodesVariable) ?? "").Split([',', ';', ' ', '\t', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries);
        var nodes = NodeAddress.ParseAll(listed, NodesVariable, _access.HasCertificates(parsed));
        return nodes.Count > 0 ? nodes : LocalNodes() ?? [new NodeAddress("127.0.0.1", 8101)];
    }

    // Running nodes come first, so that no request waits for one that was killed.
    private static List<NodeAddress>? LocalNodes()
    {
        var layout = new DevLayout(DevCommand.DefaultDirectory);
        if (!File.Exists(layout.ClusterFile))
        {
            return null;
        }

        try
        {
            var members = DevCluster.Read(layout.ClusterFile).Members.ToLookup(member => layout.RunningNode(member.Id) is not null);
            return members[true].Any()
                ?
                [
                    .. members[true]
                        .Concat(members[false])
                        .Select(member => NodeAddress.TryParse(member.Http, out var address) ? address : null)
                        .OfType<NodeAddress>(),
                ]
                : null;
        }
        catch (Exception e) when (e is UsageException or IOException or UnauthorizedAccessException)
        {
            return null; // `toystore dev` reports what is wrong with the file
        }
    }

    /// <summary>Returns the nodes named on the command line; null if there are none.</summary>
    public IReadOnlyList<NodeAddress>? NamedNodes(ParseResult parsed) =>
        parsed.GetValue(_node) is { Length: > 0 } named ? NodeAddress.ParseAll(named, _node.Name, _access.HasCertificates(parsed)) : null;

    /// <summary>Returns a client for the nodes. The caller disposes of it.</summary>
    public ToystoreHttpClient Connect(ParseResult parsed) => new(ClientOptions(parsed));

    /// <summary>Returns a client for a verb whose <c>--timeout</c> limits the whole wait, not a single request.</summary>
    public ToystoreHttpClient ConnectToWait(ParseResult parsed) =>
        new(ClientOptions(parsed, [.. Nodes(parsed).Select(node => node.ToUri())]));

    /// <summary>Returns the options of a client for the nodes, with the timeout of the command line.</summary>
    public ToystoreHttpOptions ClientOptions(ParseResult parsed)
    {
        var options = ClientOptions(parsed, [.. Nodes(parsed).Select(node => node.ToUri())]);
        return parsed.GetValue(Timeout) is { } timeout
            ? options with
            {
                Timeout = timeout + options.Grace,
                ListTimeout = timeout + options.Grace,
            }
            : options;
    }

    /// <summary>Returns the options of a client for these nodes, without the timeout of the command line.</summary>
    public ToystoreHttpOptions ClientOptions(ParseResult parsed, IReadOnlyList<Uri> nodes) =>
        _access.Over(ToystoreHttpOptions.ForCommandLine(nodes), parsed);

    private static Option<Duration?> RecursiveTimeout()
    {
        var option = Durations.Option("--timeout", "How long one request may take. [default: the cluster's setting]");
        option.Recursive = true;
        return option;
    }

    private static void CheckNodes(OptionResult result)
    {
        try
        {
            NodeAddress.ParseAll([.. result.Tokens.Select(static token => token.Value)], result.Option.Name);
        }
        catch (UsageException problem)
        {
            result.AddError(problem.Message);
        }
    }
}
