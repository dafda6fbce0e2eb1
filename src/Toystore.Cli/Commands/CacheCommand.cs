using System.CommandLine;
using Toystore.Cli.Status;

namespace Toystore.Cli.Commands;

/// <summary><c>toystore cluster cache</c>: marks databases and prefixes as caches that evict.</summary>
internal static class CacheCommand
{
    public static Command Create(SharedOptions shared, Terminal terminal)
    {
        var size = new Argument<string>("SIZE") { Description = "The size of one copy of the keys and values, like 512MiB or 2GiB." };
        var set = new Command(
            "set",
            "Mark keys as a cache, or change its size. Beyond that size, the least recently used keys are deleted."
        )
        {
            size,
        };
        var remove = new Command("remove", "Remove the mark of a cache. Its keys stay.");
        Orders(set, shared, terminal, parsed => new ClusterChange("cache") { BytesMax = BytesOf(parsed.GetValue(size)!) });
        Orders(remove, shared, terminal, static _ => new ClusterChange("uncache"));
        return new Command("cache", "Limit the size of a database or a prefix by evicting its keys.")
        {
            List(shared, terminal),
            set,
            remove,
        };
    }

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
                await terminal.Output.WriteLineAsync("No cache is marked, so nothing is evicted.");
            }
            else
            {
                terminal.Tables.Write(StatusTables.Of(caches));
            }

            return ExitCode.Done;
        });
        return command;
    }

    // Adds the options that name a cache, and makes the command order a change of it.
    private static void Orders(Command command, SharedOptions shared, Terminal terminal, Func<ParseResult, ClusterChange> changeOf)
    {
        var database = RequestChoices.Database(description: "The database, as with SELECT in Redis. [default with --prefix: 0]");
        var prefix = new Option<string?>("--prefix") { Description = "Only the keys that begin with this text.", HelpName = "TEXT" };
        command.Add(database);
        command.Add(prefix);
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            var change = changeOf(parsed) with { Database = parsed.GetValue(database), Prefix = parsed.GetValue(prefix) };
            if (change is { Database: null, Prefix: null } or { Prefix: "" })
            {
                throw new UsageException("Name the cache with --db, with a --prefix that is not empty, or with both.");
            }

            using var client = shared.Connect(parsed);
            var report = await client.ChangeAsync(new ChangeOrder([change]), cancellationToken);
            return await ClusterSettingCommands.PrintAsync(terminal, report, parsed.GetValue(shared.Json));
        });
    }
}
