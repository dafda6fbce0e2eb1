using Spectre.Console;
using Toystore.Cli.Serve;

namespace Toystore.Cli;

/// <summary>
/// The surroundings of a command: output, input and environment. Tests replace them. All output passes through <see cref="SafeText"/>.
/// </summary>
internal sealed class Terminal
{
    /// <summary>The output for results.</summary>
    public required TextWriter Output
    {
        get;
        init => field = SafeText.Around(value);
    }

    /// <summary>The output for errors and remarks, a sentence each.</summary>
    public required TextWriter Error
    {
        get;
        init => field = SafeText.Around(value);
    }

    /// <summary>Opens the output for results that are bytes. A pipe or a file gets them unchanged, a terminal as text.</summary>
    public required Func<Stream> OpenOutput
    {
        get => Shown ? () => SafeText.StreamTo(Output) : field;
        init;
    }

    /// <summary>Opens the standard input.</summary>
    public required Func<Stream> OpenInput { get; init; }

    /// <summary>Returns an environment variable, without the line end that a file has added; null if it is not set.</summary>
    /// <exception cref="UsageException">The function throws this if the variable is not UTF-8.</exception>
    public required Func<string, string?> Environment
    {
        get;
        init => field = name => value(name) is { } text ? TextFile.Check(text, name) : null;
    }

    /// <summary>
    /// The command that started this program, to be repeated in advice: <c>toystore</c>, unless a wrapper names itself in TOYSTORE_COMMAND.
    /// </summary>
    public string Command => Environment("TOYSTORE_COMMAND") is { Length: > 0 } wrapper ? wrapper : "toystore";

    /// <summary>True if <see cref="Error"/> is a terminal: progress is shown there.</summary>
    public bool Interactive { get; init; }

    /// <summary>True if <see cref="Output"/> is a terminal.</summary>
    public bool Shown
    {
        get => field || Live;
        init;
    }

    /// <summary>True if <see cref="Output"/> is a terminal whose contents can be redrawn.</summary>
    public bool Live { get; init; }

    /// <summary>True if the input is typed at a terminal, not piped in.</summary>
    public bool Typed { get; init; }

    /// <summary>Returns a key that was pressed but not read yet; null if there is none.</summary>
    public Func<char?> ReadKey { get; init; } = static () => null;

    /// <summary>
    /// The console for tables, which writes to <see cref="Output"/>. It is as wide as the terminal, or 200 columns where there is none.
    /// </summary>
    public required IAnsiConsole Tables
    {
        get;
        init => field = SafeText.Around(value);
    }

    /// <summary>The console for progress, which writes to <see cref="Error"/>.</summary>
    public required IAnsiConsole Progress
    {
        get;
        init => field = SafeText.Around(value);
    }

    /// <summary>Prints a result: as a document for <c>--json</c>, otherwise as text.</summary>
    public Task PrintAsync<T>(bool asJson, T document, string text) =>
        asJson ? Json.PrintAsync(this, document) : Output.WriteLineAsync(text);

    /// <summary>Writes sentences to <see cref="Error"/>, one a line.</summary>
    public async Task WarnAsync(IEnumerable<string> sentences)
    {
        foreach (var sentence in sentences)
        {
            await Error.WriteLineAsync(sentence);
        }
    }

    /// <summary>Returns the terminal of this process.</summary>
    public static Terminal OfProcess()
    {
        var tables = AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(Console.Out) });
        if (Console.IsOutputRedirected)
        {
            tables.Profile.Width = 200;
        }

        return new Terminal
        {
            Output = Console.Out,
            Error = Console.Error,
            OpenOutput = Console.OpenStandardOutput,
            OpenInput = Console.OpenStandardInput,
            Environment = System.Environment.GetEnvironmentVariable,
            Interactive = !Console.IsErrorRedirected,
            Shown = !Console.IsOutputRedirected,
            Live = !Console.IsOutputRedirected && tables.Profile.Capabilities.Ansi,
            Typed = !Console.IsInputRedirected,
            ReadKey = static () => !Console.IsInputRedirected && Console.KeyAvailable ? Console.ReadKey(intercept: true).KeyChar : null,
            Tables = tables,
            Progress = AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(Console.Error) }),
        };
    }
}
