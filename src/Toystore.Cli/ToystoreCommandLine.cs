using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using Toystore.Cli.Commands;
using Toystore.Cli.Queues;
using Toystore.Cli.Serve;
using Toystore.Client;

namespace Toystore.Cli;

/// <summary>Runs the verbs of <c>toystore</c>, with all that they share: options, Ctrl-C, exit codes.</summary>
internal static class ToystoreCommandLine
{
    /// <summary>The time that a verb has to end after Ctrl-C. It is longer than any needs: <c>dev</c> gives its nodes 10 s.</summary>
    private static readonly TimeSpan TerminationTimeMax = TimeSpan.FromSeconds(30);

    /// <summary>Runs one command line and returns an <see cref="ExitCode"/>.</summary>
    public static async Task<int> RunAsync(
        IReadOnlyList<string> args,
        Terminal terminal,
        StartNode? startNode = null,
        CancellationToken cancellationToken = default
    )
    {
        var parsed = Build(terminal, startNode)
            .Parse(args, new ParserConfiguration { ResponseFileTokenReplacer = null, EnablePosixBundling = false });
        if (parsed.Action is ParseErrorAction)
        {
            // After a mistyped verb nothing else on the line makes sense, either.
            IEnumerable<string> problems = Typos.Meant(parsed) is { } meant
                ? [$"Did you mean '{meant}'?"]
                : parsed.Errors.Select(error => ArgumentSecrets.Hide(error.Message, parsed));
            await terminal.WarnAsync(problems);
            terminal.Error.WriteLine($"Try '{CommandPath(parsed)} --help'.");
            return ExitCode.Usage;
        }

        if (parsed.CommandResult.Command.Name == "serve")
        {
            await terminal.WarnAsync(PrefixPatterns.Find(parsed.CommandResult).Select(PrefixPatterns.Advice));
        }

        return await parsed.InvokeAsync(
            new InvocationConfiguration
            {
                EnableDefaultExceptionHandler = false,
                Output = terminal.Output,
                Error = terminal.Error,
                ProcessTerminationTimeout = TerminationTimeMax,
            },
            cancellationToken
        );
    }

    /// <summary>Creates the tree of all verbs.</summary>
    public static RootCommand Build(Terminal terminal, StartNode? startNode)
    {
        var shared = new SharedOptions(terminal.Environment);
        var root = new RootCommand(
            "Toystore: an always-writable key-value store. Runs nodes, starts local clusters, and manages running ones.\n\n"
                + ExitCode.Summary
        );
        shared.AddTo(root);
        foreach (
            var verb in (Command[])
                [
                    GetCommand.Create(shared, terminal),
                    PutCommand.Create(shared, terminal),
                    DeleteCommand.Create(shared, terminal),
                    ListCommand.Create(shared, terminal),
                    WatchCommand.Create(shared, terminal),
                    QueueCommand.Create(shared, terminal),
                    StatusCommand.Create(shared, terminal),
                    TopCommand.Create(shared, terminal),
                    InsightCommands.Slow(shared, terminal),
                    InsightCommands.Hot(shared, terminal),
                    InsightCommands.Big(shared, terminal),
                    EventsCommand.Create(shared, terminal),
                    RingCommand.Create(shared, terminal),
                    HintsCommand.Create(shared, terminal),
                    RepairCommand.Create(shared, terminal),
                    DrainCommand.Create(shared, terminal),
                    KeysCommand.Create(shared, terminal),
                    UserCommand.Create(shared, terminal),
                    AuditCommand.Create(shared, terminal),
                    BackupCommand.Create(shared, terminal),
                    RestoreCommand.Create(shared, terminal),
                    TopologyCommand.Create(shared, terminal),
                    ClusterCommand.Create(shared, terminal),
                    RegionCommand.Create(shared, terminal),
                    ImportCommand.Create(shared, terminal),
                    ExportCommand.Create(shared, terminal),
                    BenchCommand.Create(shared, terminal),
                    InitCommand.Create(shared, terminal),
                    CertificatesCommand.Create(terminal),
                    ServeCommand.Create(shared, terminal, startNode),
                    DevCommand.Create(shared, terminal),
                    CompletionCommand.Create(terminal),
                ]
        )
        {
            root.Add(verb);
        }

        PrefixPatterns.RefuseIn(root);
        foreach (var help in root.Options.OfType<HelpOption>())
        {
            help.Description = "Show this help, or the help for a command.";
        }

        return root;
    }

    /// <summary>Sets the action of a command that waits for nothing.</summary>
    public static void Does(this Command command, Terminal terminal, Func<ParseResult, int> action) =>
        command.Does(terminal, (parsed, _) => Task.FromResult(action(parsed)));

    /// <summary>Sets the action of a command. Its exceptions become a sentence on the error output and an exit code.</summary>
    public static void Does(this Command command, Terminal terminal, Func<ParseResult, CancellationToken, Task<int>> action) =>
        command.SetAction(
            async (parsed, cancellationToken) =>
            {
                try
                {
                    return await action(parsed, cancellationToken);
                }
                catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
                {
                    return ExitCode.Interrupted;
                }
                catch (Exception problem) when (ExitCodeOf(problem) is { } exitCode)
                {
                    terminal.Error.WriteLine(ArgumentSecrets.Hide(problem.Message, parsed));
                    return exitCode;
                }
            }
        );

    // Returns null for an exception that no verb expects.
    private static int? ExitCodeOf(Exception problem) =>
        problem switch
        {
            UsageException or ClusterUnreachableException { IsRejection: true } or BackupException { IsRejection: true } => ExitCode.Usage,
            Backup.NotFoundException => ExitCode.NotFound,
            ClusterUnreachableException or BackupException { IsTransient: true } => ExitCode.Unavailable,
            ToystoreException { Reason: ToystoreError.AccessDenied } => ExitCode.Usage,
            ToystoreException { Reason: ToystoreError.Unavailable or ToystoreError.Overloaded } => ExitCode.Unavailable,
            ToystoreException { MayBeDone: true } => ExitCode.Unknown,
            ToystoreException or IOException or UnauthorizedAccessException => ExitCode.Failed,
            _ => null,
        };

    private static string CommandPath(ParseResult parsed)
    {
        var names = new Stack<string>();
        for (SymbolResult? at = parsed.CommandResult; at is CommandResult command; at = command.Parent)
        {
            names.Push(command.Command is RootCommand ? "toystore" : command.Command.Name);
        }

        return string.Join(' ', names);
    }
}
