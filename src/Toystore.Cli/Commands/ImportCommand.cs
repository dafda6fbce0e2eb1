using System.CommandLine;
using Toystore.Cli.Moving;
using Toystore.Cli.Moving.Directories;
using Toystore.Cli.Moving.Redis;
using Toystore.Core.Placement;

namespace Toystore.Cli.Commands;

/// <summary><c>toystore import SOURCE</c>: writes the files of a directory, or the keys of Redis or of a file, as keys.</summary>
internal static class ImportCommand
{
    public static Command Create(SharedOptions shared, Terminal terminal)
    {
        var source = new Argument<string>("SOURCE")
        {
            Description =
                $"A directory: each file below it becomes a key, named by the prefix and its path with /; links are not followed. Or redis://[USER@]HOST:PORT[/DB] (rediss:// for TLS; the password in {RedisAddress.PasswordVariable}), an RDB file or a file of JSON lines (either may be gzipped), or - for standard input.",
        };
        var database = new Option<int?>("--db")
        {
            Description = "Import only this database of Redis or of a file. [default: all, each into the database with the same number]",
            HelpName = "NUMBER",
        };
        var into = RequestChoices.Database(
            "--into",
            "The database to import into, for a directory or for the one database chosen with --db. [default: 0]"
        );
        var asFiles = new Option<bool>("--files")
        {
            Description = "Store the files of a directory as values even if they are the data of a Redis server.",
        };
        var authority = RedisConnection.AuthorityOption();
        var prefix = new Option<string?>("--prefix") { Description = "The prefix to add to the keys." };
        var parallel = RequestChoices.Positive("--parallel", "The number of concurrent requests. [default: 16]");
        var retryFor = Durations.Option(
            "--retry-for",
            "Keep retrying a file or key for this long while the cluster is unavailable or overloaded, or the outcome is unknown.",
            TimeSpan.FromSeconds(60)
        );
        var w = RequestChoices.W();
        var durability = RequestChoices.Durability();
        var policy = RequestChoices.WritePolicy("lww and replace overwrite the current value; siblings keeps both. [default: lww]");
        var queues = QueuesOption.Create();
        var extras = new ExtraOptions("the cluster's keys under the prefix that the source server or RDB file lacks");
        var command = new Command(
            "import",
            "Import the files of a directory, or the keys of Redis or of a file, into the cluster. Running it again replaces them."
        )
        {
            source,
            prefix,
            database,
            into,
            queues,
            extras.Keep,
            extras.Delete,
            asFiles,
            authority,
            parallel,
            retryFor,
            w,
            durability,
            policy,
        };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            var from = parsed.GetRequiredValue(source);
            using var client = shared.Connect(parsed);
            var options = new MoveOptions
            {
                Prefix = parsed.GetValue(prefix) ?? "",
                Parallel = parsed.GetValue(parallel) ?? 16,
                RetryFor = parsed.GetValue(retryFor) ?? TimeSpan.Zero,
            };
            var writes = new WriteOptions
            {
                W = parsed.GetValue(w),
                Durability = RequestChoices.ReadDurability(parsed.GetValue(durability)),
                Policy = RequestChoices.ReadPolicy(parsed.GetValue(policy)) ?? ConflictPolicy.LastWriteWins,
                Timeout = parsed.GetValue(shared.Timeout),
            };
            var json = parsed.GetValue(shared.Json);
            var number = parsed.GetValue(database);
            var address = RedisAddress.IsMeant(from) ? RedisAddress.Parse(from, terminal.Environment) : null;
            if (address is null && from != "-" && !Path.Exists(from))
            {
                throw new UsageException(
                    from.Contains("://", StringComparison.Ordinal) ? "The address of a server must begin with redis:// or rediss://."
                    : RedisAddress.WithScheme(from) is { } meant
                        ? $"There is no such file or directory. To import from a Redis server, write {meant}, or rediss:// for TLS."
                    : $"There is no file or directory '{from}'."
                );
            }

            if (parsed.GetValue(asFiles) && !Directory.Exists(from))
            {
                throw new UsageException("--files is for a directory.");
            }

            var extraFate = extras.Read(parsed);
            var fate = QueuesOption.Read(parsed.GetValue(queues));
            var completeBase = address is null && from != "-" && !parsed.GetValue(asFiles) ? RedisDirectory.CompleteBase(from) : null;
            from = completeBase ?? from;
            if (number < 0 || (number is not null && (Directory.Exists(from) || (address?.Database ?? number) != number)))
            {
                throw new UsageException(
                    "--db takes one database number, from 0. "
                        + "It applies to an RDB file, or to an address that does not name another database."
                );
            }

            if (Directory.Exists(from))
            {
                if (extraFate == ExtraFate.Delete)
                {
                    throw new UsageException(ExtraKeys.NeedsWholeSource);
                }

                if (!parsed.GetValue(asFiles))
                {
                    RedisDirectory.CheckFiles(from);
                }

                options = options with { Directory = Path.GetFullPath(from) };
                var account = new DirectoryReport();
                var target = client.InDatabase(parsed.GetValue(into) ?? 0);
                var importer = new Importer(
                    target,
                    options,
                    writes,
                    new QueueImport(target, fate, new Retries(options.RetryFor, account.Tally)),
                    account
                );
                var files = importer.Find();
                return await account.RunAsync(terminal, json, token => importer.RunAsync(files, token), cancellationToken);
            }

            if (address is null && completeBase is null)
            {
                RedisDirectory.CheckSnapshot(from);
            }

            var report = new MoveReport();
            var retries = new Retries(options.RetryFor, report.Tally);
            if (address is { Database: null })
            {
                address = address with { Database = number };
            }

            var choice = DatabaseChoice.Of(address?.Database ?? number, parsed.GetValue(into));
            await using var redis = address is null
                ? null
                : await RedisConnection.OpenAsync(address, parsed.GetValue(authority), client, cancellationToken);
            await using var file =
                redis is not null ? null
                : from == "-" ? terminal.OpenInput()
                : new FileStream(from, FileMode.Open, FileAccess.Read, FileShare.Read, bufferSize: 1 << 16);
            var sink = new ClusterSink(client, options, writes, retries, report);
            var queueImport = new QueueImport(client, fate, retries);
            var import = new KeyImport(options, queueImport, sink, report);
            var extra =
                extraFate == ExtraFate.Keep
                    ? null
                    : new ExtraKeys(client, options, queueImport, retries, report) { Deletes = extraFate == ExtraFate.Delete };
            var keys = redis is not null
                ? import.ReadAsync(redis, choice, extra, cancellationToken)
                : import.ReadAsync(
                    new FileSource(from == "-" ? "The input" : from, choice, report) { IsCompleteBase = completeBase is not null },
                    file!,
                    choice,
                    extra,
                    cancellationToken
                );
            return await MoveProgress.RunAsync(terminal, terminal.Output, json, keys, sink, report, cancellationToken);
        });
        return command;
    }
}
