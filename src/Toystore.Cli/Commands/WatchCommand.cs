using System.Buffers;
using System.CommandLine;
using System.Text;
using Toystore.Cli.Serve;
using Toystore.Core;

namespace Toystore.Cli.Commands;

/// <summary>The verb <c>watch</c>: prints a line for each change of the keys with a prefix, until it is interrupted.</summary>
internal static class WatchCommand
{
    public static Command Create(SharedOptions shared, Terminal terminal)
    {
        var prefix = new Argument<string?>("PREFIX")
        {
            Description = "Only keys that begin with this text.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var present = new Option<bool>("--present") { Description = "Begin with the keys that exist." };
        var values = new Option<bool>("--values") { Description = "Print the values too." };
        var cursor = new Option<string?>("--cursor") { Description = "Resume from a cursor that --json has printed." };
        var database = RequestChoices.Database();
        var command = new Command("watch", "Print changes of keys as they happen, until Ctrl-C.")
        {
            prefix,
            present,
            values,
            cursor,
            database,
        };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = shared.Connect(parsed);
            var text = TextFile.Require(parsed.GetValue(prefix) ?? "", "PREFIX", "Give the part before those bytes.");
            var options = new WatchOptions
            {
                Cursor = parsed.GetValue(cursor) is { } given ? new WatchCursor(given) : null,
                IncludesPresentKeys = parsed.GetValue(present),
                IncludesValues = parsed.GetValue(values),
            };
            try
            {
                return await PrintAsync(
                    terminal,
                    client.InDatabase(parsed.GetValue(database) ?? 0).WatchAsync(text, options, cancellationToken),
                    parsed.GetValue(shared.Json)
                );
            }
            catch (ToystoreException problem)
            {
                terminal.Error.WriteLine(problem.Message);
                return problem.IsTransient ? ExitCode.Unavailable : ExitCode.Usage;
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                return ExitCode.Done; // the usual end
            }
        });
        return command;
    }

    private static async Task<int> PrintAsync(Terminal terminal, IAsyncEnumerable<WatchEvent> watch, bool asJson)
    {
        var isWatching = false;
        await foreach (var change in watch)
        {
            // A program could not tell the encoded name of one key from the plain name of another.
            if (!asJson && !terminal.Shown && change is WatchEvent.OfKey { Key: var key } && !IsPlain(key))
            {
                terminal.Error.WriteLine(
                    $"The key {KeyArgument.Show(key, encoded: true, out _)} (percent-encoded) is not plain text. Use --json, which can show any key."
                );
                return ExitCode.Failed;
            }

            if (asJson || change is not WatchEvent.Progress)
            {
                terminal.Output.WriteLine(asJson ? JsonOf(change) : LineOf(change));
                await terminal.Output.FlushAsync();
            }
            else if (!isWatching)
            {
                isWatching = true;
                terminal.Error.WriteLine("Watching. Ctrl-C stops.");
            }
        }

        return ExitCode.Done;
    }

    private static bool IsPlain(Key key)
    {
        KeyArgument.Show(key, encoded: false, out var isPlain);
        return isPlain;
    }

    private static string JsonOf(WatchEvent change)
    {
        var bytes = new ArrayBufferWriter<byte>();
        WatchJson.Write(bytes, change);
        return Encoding.UTF8.GetString(bytes.WrittenSpan);
    }

    // Line breaks and other control characters of a value would look like further events.
    private static string LineOf(WatchEvent change) =>
        string.Join(
            ' ',
            [
                WatchJson.NameOf(change),
                .. change is WatchEvent.OfKey { Key: var key } ? [KeyArgument.Show(key, false, out _)] : Array.Empty<string>(),
                .. (change as WatchEvent.Written)?.Values.Select(static value =>
                    string.Concat(
                        Encoding.UTF8.GetString(value.Bytes.Span).Select(static letter => char.IsControl(letter) ? '\uFFFD' : letter)
                    )
                )
                    ?? [],
            ]
        );
}
