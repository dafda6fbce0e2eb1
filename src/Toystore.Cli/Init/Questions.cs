namespace Toystore.Cli.Init;

/// <summary>Asks for settings: the answers come from flags, or from the person at the terminal.</summary>
internal sealed class Questions(Terminal terminal) : IDisposable
{
    private StreamReader? _typed;

    /// <summary>
    /// Returns the answer to a question. A flag takes precedence, and a wrong flag ends the command. A wrong answer at the terminal is
    /// explained, and the question repeated. Without a terminal, <paramref name="usual"/> is the answer.
    /// </summary>
    /// <param name="question">The question, as text for people.</param>
    /// <param name="flag">The flag that answers the question, with an example: <c>--nodes 3</c>.</param>
    /// <param name="given">The value of the flag; null if it was not given.</param>
    /// <param name="usual">The default for an empty answer; null if an answer is required.</param>
    /// <param name="read">Converts the text of an answer, or throws a <see cref="UsageException"/> that says what would be right.</param>
    /// <param name="cancellationToken">Cancels the wait for an answer.</param>
    /// <exception cref="UsageException">The flag is wrong, or it is missing and there is no terminal to ask at.</exception>
    public async Task<T> AskAsync<T>(
        string question,
        string flag,
        string? given,
        string? usual,
        Func<string, T> read,
        CancellationToken cancellationToken
    )
    {
        if ((given ?? (terminal.Typed ? null : usual)) is { } text)
        {
            return read(text);
        }

        var missing = $"{question} There is no terminal to prompt on: answer with a flag, such as {flag}.";
        while (terminal.Typed)
        {
            terminal.Error.Write($"{question} {(usual is null ? "" : $"[{usual}] ")}");
            _typed ??= new StreamReader(terminal.OpenInput());
            var line = await _typed.ReadLineAsync(cancellationToken)
                ?? throw new UsageException(Environment.NewLine + "Nothing was written.");
            try
            {
                return read(line.Trim() is { Length: > 0 } answer ? answer : usual ?? "");
            }
            catch (UsageException e)
            {
                terminal.Error.WriteLine(e.Message);
            }
        }

        throw new UsageException(missing);
    }

    /// <inheritdoc/>
    public void Dispose() => _typed?.Dispose();
}
