using System.Text;
using Toystore.Cli.Serve;

namespace Toystore.Cli;

/// <summary>Reads a new password from a pipe, or prompts for it twice without showing it.</summary>
internal static class PasswordInput
{
    private const int BytesMax = 512;
    private const char CtrlD = '\u0004';
    private const char CtrlU = '\u0015';
    private const char Delete = '\u007f';

    // Keys are polled, because Ctrl-C could not cancel a blocking read.
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    /// <exception cref="UsageException">The password is empty or too long, or it was typed differently the second time.</exception>
    public static async Task<string> ReadAsync(Terminal terminal, CancellationToken cancellationToken)
    {
        var password = terminal.Typed
            ? await PromptAsync(terminal, "Password: ", cancellationToken)
            : await ReadPipeAsync(terminal, cancellationToken);
        if (Encoding.UTF8.GetByteCount(password) is 0 or > BytesMax)
        {
            throw WrongLength();
        }

        if (terminal.Typed && password != await PromptAsync(terminal, "Repeat it: ", cancellationToken))
        {
            throw new UsageException("The two passwords differ. Nothing was changed.");
        }

        return password;
    }

    private static async Task<string> ReadPipeAsync(Terminal terminal, CancellationToken cancellationToken)
    {
        await using var stream = terminal.OpenInput();
        var bytes = new byte[BytesMax + 1];
        var length = await stream.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, cancellationToken);
        return length <= BytesMax ? TextFile.Decode(bytes[..length], "Standard input").TrimEnd('\r', '\n') : throw WrongLength();
    }

    private static async Task<string> PromptAsync(Terminal terminal, string prompt, CancellationToken cancellationToken)
    {
        var key = terminal.ReadKey(); // before the prompt, because the first poll turns the echo off
        terminal.Error.Write(prompt);
        var typed = "";
        for (; key is not ('\r' or '\n' or CtrlD); key = terminal.ReadKey())
        {
            switch (key)
            {
                case null:
                    await Task.Delay(PollInterval, TimeProvider.System, cancellationToken);
                    break;
                case '\b' or Delete:
                    typed = string.Concat(typed.EnumerateRunes().SkipLast(1));
                    break;
                case CtrlU:
                    typed = "";
                    break;
                case '\0': // a key without a character, such as an arrow
                    break;
                default:
                    typed += key;
                    break;
            }
        }

        terminal.Error.WriteLine();
        return typed;
    }

    private static UsageException WrongLength() =>
        new($"A password must have 1 to {BytesMax} bytes: type it at the prompt, or pipe it in.");
}
