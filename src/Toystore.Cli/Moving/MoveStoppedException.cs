namespace Toystore.Cli.Moving;

/// <summary>The failure of a source or a sink as a whole, as opposed to that of one key. The message says what to do.</summary>
internal sealed class MoveStoppedException(string message, int exitCode) : IOException(message)
{
    /// <summary>The exit code of the process.</summary>
    public int ExitCode => exitCode;
}
