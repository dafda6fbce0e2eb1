using System.CommandLine;
using System.Globalization;
using Toystore.Client;
using Toystore.Core;
using Toystore.Storage;

namespace Toystore.Cli.Commands;

/// <summary><c>toystore get KEY</c>: writes the bytes of a value to standard output or a file.</summary>
internal static class GetCommand
{
    private const string StaleWarning = "Too few owners of the key can be reached for a quorum, so this may be stale.";

    public static Command Create(SharedOptions shared, Terminal terminal)
    {
        var key = new KeyArgument();
        var output = new Option<FileInfo?>("--output", "-o")
        {
            Description = "Write the value to this file; with --all, to FILE.1, FILE.2 and so on.",
            HelpName = "FILE",
        };
        var all = new Option<bool>("--all")
        {
            Description =
                "Show all concurrent values (siblings), the last write last, and the context that replaces them. "
                + "Without it, a key with several values gives exit code 6.",
        };
        var elements = new Option<bool>("--elements")
        {
            Description = "Show the elements of a hash, a set, a sorted set, a list or a stream as JSON, one per line.",
        };
        var r = RequestChoices.R();
        var sloppy = RequestChoices.Sloppy();
        var policy = RequestChoices.Policy("lww shows only the last write, even if there are siblings. [default: the cluster's setting]");
        var command = new Command("get", "Read a value, or the elements of a collection.") { output, all, elements, r, sloppy, policy };
        key.AddTo(command);
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = shared.Connect(parsed);
            var name = key.Get(parsed);
            if (parsed.GetValue(elements))
            {
                return await PrintElementsAsync(terminal, client, name, parsed.GetValue(output), cancellationToken);
            }

            var options = new ReadOptions
            {
                R = parsed.GetValue(r),
                Sloppy = parsed.GetValue(sloppy),
                Policy = RequestChoices.ReadPolicy(parsed.GetValue(policy)),
                Timeout = parsed.GetValue(shared.Timeout),
                IsNoTouch = true,
            };
            var outcome = await client.GetAsync(name, options, cancellationToken);
            if (outcome is not ReadOutcome.Found found)
            {
                var (sentence, exitCode) = OutcomeSentences.Of(outcome);
                terminal.Error.WriteLine(sentence);
                return exitCode;
            }

            if (found.MayBeStale)
            {
                terminal.Error.WriteLine(StaleWarning);
            }

            if (parsed.GetValue(shared.Json))
            {
                await PrintJsonAsync(terminal, name, found);
                return found.Values.Count == 1 || parsed.GetValue(all) ? ExitCode.Done : ExitCode.Conflict;
            }

            if (found.Values.Count > 1 && !parsed.GetValue(all))
            {
                terminal.Error.WriteLine(
                    $"The key has {found.Values.Count} concurrent values. See them with --all, then replace them: toystore put KEY VALUE --context {found.Context}"
                );
                return ExitCode.Conflict;
            }

            if (parsed.GetValue(all))
            {
                await PrintAllAsync(terminal, found, parsed.GetValue(output), cancellationToken);
            }
            else
            {
                await PrintOneAsync(terminal, found.Values[0], parsed.GetValue(output), cancellationToken);
            }

            return ExitCode.Done;
        });
        return command;
    }

    private static async Task<int> PrintElementsAsync(
        Terminal terminal,
        ToystoreHttpClient client,
        Key key,
        FileInfo? file,
        CancellationToken cancellationToken
    )
    {
        var outcome = await client.GetElementsAsync(key, new ElementReadOptions { IsNoTouch = true }, cancellationToken);
        if (outcome is ElementReadOutcome.Page)
        {
            await using var stream = new BufferedStream(file is null ? terminal.OpenOutput() : PrivateFile.Overwrite(file.FullName));
            var mayBeStale = false;
            while (outcome is ElementReadOutcome.Page page)
            {
                if (page.MayBeStale && !mayBeStale)
                {
                    mayBeStale = true;
                    terminal.Error.WriteLine(StaleWarning);
                }

                foreach (var element in page.Elements)
                {
                    await stream.WriteAsync(ElementJson.Of(element, page.Type), cancellationToken);
                    stream.WriteByte((byte)'\n');
                }

                if (page.Next is null)
                {
                    return ExitCode.Done;
                }

                outcome = await client.GetElementsAsync(
                    key,
                    new ElementReadOptions { After = page.Next, IsNoTouch = true },
                    cancellationToken
                );
            }
        }

        var (sentence, exitCode) = OutcomeSentences.Of(outcome.AsFailure());
        terminal.Error.WriteLine(sentence);
        return exitCode;
    }

    private static async Task PrintOneAsync(Terminal terminal, Value value, FileInfo? file, CancellationToken cancellationToken)
    {
        await using var stream = file is null ? terminal.OpenOutput() : PrivateFile.Overwrite(file.FullName);
        await stream.WriteAsync(value.Bytes, cancellationToken);
        if (file is null && terminal.Live && !value.Bytes.Span.EndsWith("\n"u8))
        {
            await stream.WriteAsync("\n"u8.ToArray(), cancellationToken); // for a person at a terminal; a program gets the value alone
        }
    }

    private static async Task PrintAllAsync(Terminal terminal, ReadOutcome.Found found, FileInfo? file, CancellationToken cancellationToken)
    {
        for (var i = 0; i < found.Values.Count; i++)
        {
            var value = found.Values[i];
            var expires = value.ExpiresAt is { } at ? ", expires " + at.ToString("u", CultureInfo.InvariantCulture) : "";
            terminal.Error.WriteLine(
                $"value {i + 1} of {found.Values.Count}: {value.Bytes.Length} {Figures.Plural(value.Bytes.Length, "byte")}, {value.ContentType ?? "no content type"}{expires}"
            );
            await PrintOneAsync(
                terminal,
                value,
                file is null ? null : new FileInfo(FormattableString.Invariant($"{file.FullName}.{i + 1}")),
                cancellationToken
            );
            if (file is null && !terminal.Live)
            {
                terminal.Error.WriteLine();
            }
        }

        terminal.Error.WriteLine($"context: {found.Context}");
    }

    private static Task PrintJsonAsync(Terminal terminal, Key key, ReadOutcome.Found found) =>
        Json.PrintAsync(
            terminal,
            new
            {
                Key = KeyArgument.Show(key, encoded: false, out _),
                Context = found.Context.Text,
                Values = found.Values.Select(value => new
                {
                    value.ContentType,
                    value.ContentEncoding,
                    value.ExpiresAt,
                    Bytes = value.Bytes.ToArray(),
                }),
            }
        );
}
