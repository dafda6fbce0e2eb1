using System.CommandLine;
using System.Text;
using Toystore.Cli.Serve;
using Toystore.Core;

namespace Toystore.Cli.Commands;

/// <summary><c>toystore list [PREFIX]</c>: prints keys, one a line, and reads them page by page.</summary>
internal static class ListCommand
{
    public static Command Create(SharedOptions shared, Terminal terminal)
    {
        var prefix = new Argument<string?>("PREFIX")
        {
            Description = "Only keys that begin with this text.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var limit = RequestChoices.Positive("--limit", "Stop after this many keys. [default: all]");
        var encoded = new Option<bool>("--encoded") { Description = "Print keys as percent-encoded bytes." };
        var order = new Option<string>("--order")
        {
            Description = "'store', which is the fastest, or 'name'.",
            DefaultValueFactory = _ => "store",
        };
        order.AcceptOnlyFromAmong("store", "name");
        var delimiter = new Option<string?>("--delimiter")
        {
            Description = "List one level of a tree, by name: cut off each key at the first occurrence of this text after PREFIX.",
        };
        var r = RequestChoices.R();
        var database = RequestChoices.Database();
        var command = new Command("list", "List the keys that have a value.") { prefix, limit, order, delimiter, encoded, r, database };
        command.Aliases.Add("ls");
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = shared.Connect(parsed);
            var store = client.InDatabase(parsed.GetValue(database) ?? 0);
            var left = parsed.GetValue(limit) ?? int.MaxValue;
            var odd = 0;
            var collected = parsed.GetValue(shared.Json) ? new List<string>() : null;

            // A program could not tell the encoded name of one key from the plain name of another.
            var leavesOddOut = !parsed.GetValue(encoded) && (collected is not null || !terminal.Shown);
            var options = new ListOptions
            {
                Prefix = Encoding.UTF8.GetBytes(
                    TextFile.Require(
                        parsed.GetValue(prefix) ?? "",
                        "PREFIX",
                        "Give the part before those bytes: --encoded shows what follows."
                    )
                ),
                Order = parsed.GetValue(order) == "name" || parsed.GetValue(delimiter) is not null ? ListOrder.Name : ListOrder.Store,
                Delimiter = Encoding.UTF8.GetBytes(parsed.GetValue(delimiter) ?? ""),
                R = parsed.GetValue(r),
                Timeout = parsed.GetValue(shared.Timeout),
            };
            for (Key? after = null; left > 0; )
            {
                var outcome = await store.ListAsync(options with { After = after, Limit = Math.Min(left, 1000) }, cancellationToken);
                if (outcome is not ListOutcome.Page page)
                {
                    var (sentence, exitCode) = OutcomeSentences.Of(outcome);
                    terminal.Error.WriteLine(sentence);
                    return exitCode;
                }

                foreach (var key in page.Entries)
                {
                    var shown = KeyArgument.Show(key, parsed.GetValue(encoded), out var plain);
                    odd += plain ? 0 : 1;
                    if (!plain && leavesOddOut)
                    {
                        continue;
                    }

                    collected?.Add(shown);
                    if (collected is null)
                    {
                        terminal.Output.WriteLine(shown);
                    }
                }

                left -= page.Keys.Count + page.Prefixes.Count;
                after = page.Next;
                if (after is null)
                {
                    break;
                }
            }

            if (collected is not null)
            {
                await Json.PrintAsync(terminal, new { Keys = collected });
            }

            if (odd > 0 && !parsed.GetValue(encoded))
            {
                terminal.Error.WriteLine(
                    $"{odd} {(odd == 1 ? "key is" : "keys are")} not plain text, and {(leavesOddOut ? "left out" : "shown percent-encoded")}. --encoded shows all keys percent-encoded; get, put and delete accept it too."
                );
            }

            return odd > 0 && leavesOddOut ? ExitCode.Failed : ExitCode.Done;
        });
        return command;
    }
}
