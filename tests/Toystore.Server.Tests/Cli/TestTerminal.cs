using Spectre.Console;
using Toystore.Cli;
using Toystore.Cli.Serve;

namespace Toystore.Tests.Cli;

/// <summary>A terminal that a test reads, and a command line typed into it.</summary>
internal sealed class TestTerminal : IDisposable
{
    private readonly StringWriter _output = new() { NewLine = "\n" };
    private readonly StringWriter _error = new() { NewLine = "\n" };
    private readonly MemoryStream _bytes = new();

    public Dictionary<string, string> Environment { get; } = [];

    /// <summary>Variables that were looked for.</summary>
    public HashSet<string> VariablesRead { get; } = [];

    public byte[] Input { get; set; } = [];

    // Tables end their lines as the system does.
    public string Output =>
        _output.ToString().Replace(System.Environment.NewLine, "\n", StringComparison.Ordinal)
        + System.Text.Encoding.UTF8.GetString(_bytes.ToArray());

    public string Error => _error.ToString();

    public void Dispose()
    {
        _output.Dispose();
        _error.Dispose();
        _bytes.Dispose();
    }

    /// <summary>Starts a node; null for a command line without one.</summary>
    public StartNode? StartNode { get; init; }

    /// <summary>True for one that can draw over what it has drawn.</summary>
    public bool IsLive { get; set; }

    /// <summary>Keys that are pressed, one at each look; null for none.</summary>
    public Queue<char?> Keys { get; init; } = [];

    /// <summary>True if somebody watches the progress.</summary>
    public bool IsWatched { get; set; }

    public Task<int> RunAsync(params string[] args) => RunAsync(TestContext.Current.CancellationToken, args);

    public Task<int> RunAsync(CancellationToken cancellationToken, params string[] args) =>
        ToystoreCommandLine.RunAsync(args, Open(), StartNode, cancellationToken);

    /// <summary>The terminal, as commands see it.</summary>
    public Terminal Open()
    {
        var console = AnsiConsole.Create(
            new AnsiConsoleSettings
            {
                Out = new AnsiConsoleOutput(_output),
                Ansi = IsLive ? AnsiSupport.Yes : AnsiSupport.No,
                ColorSystem = ColorSystemSupport.NoColors,
                Interactive = IsLive ? InteractionSupport.Yes : InteractionSupport.Detect,
            }
        );
        console.Profile.Width = 300;
        return new Terminal
        {
            Output = _output,
            Error = _error,
            OpenOutput = () => new Kept(_bytes),
            OpenInput = () => new MemoryStream(Input),
            Environment = Variable,
            ReadKey = () => Keys.TryDequeue(out var key) ? key : null,
            Tables = console,
            Live = IsLive,
            Typed = IsLive,
            Interactive = IsWatched,
            Progress = console,
        };
    }

    private string? Variable(string name)
    {
        VariablesRead.Add(name);
        return Environment.GetValueOrDefault(name);
    }

    /// <summary>Outlives its users, as standard output does.</summary>
    private sealed class Kept(MemoryStream inner) : Stream
    {
        public override bool CanRead => false;

        public override bool CanSeek => false;

        public override bool CanWrite => true;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public override void Flush() => inner.Flush();

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => inner.Write(buffer, offset, count);
    }
}
