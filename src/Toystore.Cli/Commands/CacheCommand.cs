using System.CommandLine;
using Toystore.Cli.Backup;
using Toystore.Cli.Status;

namespace Toystore.Cli.Commands;

/// <summary><c>toystore cluster cache</c>: marks databases and prefixes as caches that evict.</summary>
internal static class CacheCommand
{
    public static Command Create(SharedOptions shared, Terminal terminal) =>
        new("cache", "Limit the size of a database or a prefix by evicting its keys.")
        {
            List(shared, terminal),
            Set(shared, terminal),
            Remove(shared, terminal),
        };

    private static long BytesOf(string size) =>
        Sizes.ParseBytes(size) ?? throw new UsageException($"\"{size}\" is not a size. Give a number and a unit, like 512MiB or 2GiB.");

    private static Command List(SharedOptions shared, Terminal terminal)
    {
        var command = new Command("list", "Show the caches with their sizes, limits and evictions.");
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = shared.Connect(parsed);
            var caches = (await client.StatusAsync(cancellationToken)).Caches ?? [];
            if (parsed.GetValue(shared.Json))
            {
                await Json.PrintAsync(terminal, caches);
            }
            else if (caches.Count == 0)
            {
                terminal.Output.WriteLine("No cache is marked, so nothing is evicted.");
            }
            else
            {
                terminal.Tables.Write(StatusTables.Of(caches));
            }

            return ExitCode.Done;
        });
        return command;
    }

    private static Command Set(SharedOptions shared, Terminal terminal)
    {
        var size = new Argument<string>("SIZE") { Description = "The size of one copy of the keys and values, like 512MiB or 2GiB." };
        var plan = new Option<bool>("--plan") { Description = "Only show how much would be evicted." };
        var yes = new Option<bool>("--yes") { Description = "Do not ask on a terminal before keys are evicted." };
        var command = new Command(
            "set",
            "Mark keys as a cache, or change its size. Beyond that size, the least recently used keys are deleted."
        )
        {
            size,
        };
        var choice = new CacheChoice(command);
        command.Add(plan);
        command.Add(yes);
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            var order = new ChangeOrder([choice.ChangeOf("cache", parsed) with { BytesMax = BytesOf(parsed.GetValue(size)!) }]);
            var asJson = parsed.GetValue(shared.Json);
            var asks = terminal.Typed && terminal.Interactive && !asJson && !parsed.GetValue(yes);
            using var client = shared.Connect(parsed);
            if (parsed.GetValue(plan) || asks)
            {
                var planned = await client.ChangeAsync(order with { PlanOnly = true }, cancellationToken);
                if (!planned.Done)
                {
                    return await ClusterSettingCommands.PrintAsync(terminal, planned, asJson);
                }

                var forecast = await EvictionForecast.MeasureAsync(client, order.Changes[0], terminal, cancellationToken);
                if (parsed.GetValue(plan))
                {
                    return await ClusterSettingCommands.PrintAsync(
                        terminal,
                        planned with
                        {
                            Summary = $"{forecast.Text} {planned.Summary}",
                        },
                        asJson
                    );
                }

                if (forecast.MayEvict && !await ConfirmAsync(terminal, forecast, cancellationToken))
                {
                    terminal.Error.WriteLine("Nothing was changed.");
                    return ExitCode.Failed;
                }
            }

            return await ClusterSettingCommands.PrintAsync(terminal, await client.ChangeAsync(order, cancellationToken), asJson);
        });
        return command;
    }

    private static Command Remove(SharedOptions shared, Terminal terminal)
    {
        var command = new Command("remove", "Remove the mark of a cache. Its keys stay.");
        var choice = new CacheChoice(command);
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            var change = choice.ChangeOf("uncache", parsed);
            using var client = shared.Connect(parsed);

            // The node would take a misspelt prefix for a repeated order, and the cache that was meant would go on evicting.
            var caches = (await client.StatusAsync(cancellationToken)).Caches ?? [];
            if (!caches.Any(cache => cache.Database == (change.Database ?? 0) && cache.Prefix == (change.Prefix ?? "")))
            {
                throw new NotFoundException("No cache has this database and prefix. `toystore cluster cache list` shows the caches.");
            }

            var report = await client.ChangeAsync(new ChangeOrder([change]), cancellationToken);
            return await ClusterSettingCommands.PrintAsync(terminal, report, parsed.GetValue(shared.Json));
        });
        return command;
    }

    private static async Task<bool> ConfirmAsync(Terminal terminal, EvictionForecast forecast, CancellationToken cancellationToken)
    {
        terminal.Error.Write($"{forecast.Text} Go on? [y/N] ");
        using var typed = new StreamReader(terminal.OpenInput());
        return (await typed.ReadLineAsync(cancellationToken))?.Trim().ToUpperInvariant() is "Y" or "YES";
    }

    // The options that name a cache.
    private sealed class CacheChoice
    {
        private readonly Option<int?> _database = RequestChoices.Database(
            description: "The database, as with SELECT in Redis. [default with --prefix: 0]"
        );
        private readonly Option<string?> _prefix = new("--prefix")
        {
            Description = "Only the keys that begin with this text.",
            HelpName = "TEXT",
        };

        public CacheChoice(Command command)
        {
            command.Add(_database);
            command.Add(_prefix);
        }

        public ClusterChange ChangeOf(string what, ParseResult parsed)
        {
            var change = new ClusterChange(what) { Database = parsed.GetValue(_database), Prefix = parsed.GetValue(_prefix) };
            return change is { Database: null, Prefix: null } or { Prefix: "" }
                ? throw new UsageException("Name the cache with --db, with a --prefix that is not empty, or with both.")
                : change;
        }
    }
}
