using System.CommandLine;
using System.Runtime.CompilerServices;
using Toystore.Cli.Moving;
using Toystore.Cli.Moving.Directories;
using Toystore.Cli.Moving.Lines;
using Toystore.Cli.Moving.Rdb;
using Toystore.Cli.Moving.Redis;
using Toystore.Client;

namespace Toystore.Cli.Commands;

/// <summary><c>toystore export</c>: writes keys to files below a directory, or with <c>--to</c> to Redis or to one file.</summary>
internal static class ExportCommand
{
    public static Command Create(SharedOptions shared, Terminal terminal)
    {
        var directory = new Argument<DirectoryInfo?>("DIR")
        {
            Description = "The directory for the files; created if missing. Files with the same name are replaced.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var to = new Option<string?>("--to")
        {
            Description =
                $"Instead of DIR: redis://[USER@]HOST:PORT[/DB] (rediss:// for TLS; the password in {RedisAddress.PasswordVariable}), FILE.rdb, FILE.jsonl for one line of JSON per key, or - for such lines on standard output.",
            HelpName = "PLACE",
        };
        var valkey = new Option<bool>("--valkey")
        {
            Description = "Write FILE.rdb for Valkey 9 instead of Redis. The two differ only in hash fields that expire.",
        };
        var authority = RedisConnection.AuthorityOption();
        var prefix = new Option<string?>("--prefix")
        {
            Description = "Only keys that begin with this text. The prefix is removed from the exported names.",
        };
        var database = RequestChoices.Database(
            description: "Export only this database, as if it were database 0. [default: all. DIR and an address with /DB take database 0, if no other has keys]"
        );
        var parallel = RequestChoices.Positive("--parallel", "The number of concurrent requests. [default: 16]");
        var retryFor = Durations.Option(
            "--retry-for",
            "Keep retrying a key for this long while the cluster is unavailable or overloaded.",
            TimeSpan.FromSeconds(60)
        );
        var policy = RequestChoices.Policy("lww exports the last write if a key has several values. [default: the cluster's setting]");
        var extras = new ExtraOptions("the files of DIR, or the keys of the server, that the cluster lacks");
        var command = new Command(
            "export",
            "Export values and collections to files or to Redis. In DIR, a / in a key separates directories."
        )
        {
            directory,
            to,
            valkey,
            authority,
            prefix,
            database,
            extras.Keep,
            extras.Delete,
            parallel,
            retryFor,
            policy,
        };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            var folder = parsed.GetValue(directory);
            var place = parsed.GetValue(to);
            if (folder is null == place is null || RedisAddress.IsMeant(folder?.ToString() ?? ""))
            {
                throw new UsageException("Give either a directory, or --to with a Redis server or a file.");
            }

            if (folder is { Exists: false } && RedisAddress.WithScheme(folder.ToString(), onlyIfSure: true) is { } meant)
            {
                throw new UsageException(
                    $"To export to a Redis server, write --to {meant}. For a directory with this name, put ./ before it."
                );
            }

            var extraFate = extras.Read(parsed);
            var address = place?.Contains("://", StringComparison.Ordinal) is true ? RedisAddress.Parse(place, terminal.Environment) : null;
            if (extraFate != ExtraFate.Refuse && place is not null && address is null)
            {
                throw new UsageException("--keep-extra and --delete-extra are for a directory or a server. A file is replaced whole.");
            }

            using var client = new ToystoreHttpClient(shared.ClientOptions(parsed) with { Agent = "toystore-export" });
            var options = new MoveOptions
            {
                Directory = Path.TrimEndingDirectorySeparator(folder?.FullName ?? ""),
                Prefix = parsed.GetValue(prefix) ?? "",
                Parallel = parsed.GetValue(parallel) ?? 16,
                RetryFor = parsed.GetValue(retryFor) ?? TimeSpan.Zero,
            };
            var reads = new ReadOptions
            {
                Policy = RequestChoices.ReadPolicy(parsed.GetValue(policy)),
                Timeout = parsed.GetValue(shared.Timeout),
            };
            var json = parsed.GetValue(shared.Json);
            var chosen = parsed.GetValue(database);
            var only = chosen ?? (place is null || address?.Database is not null ? 0 : null);
            var report = new MoveReport();
            var account = new DirectoryReport();
            var retries = new Retries(options.RetryFor, place is null ? account.Tally : report.Tally);
            var check = new ExportCheck(client, options, reads, retries, extraFate);
            if (place is null)
            {
                return await account.RunAsync(terminal, json, ExportFilesAsync, cancellationToken);
            }

            await using var redis = address is null
                ? null
                : await RedisConnection.OpenAsync(address, parsed.GetValue(authority), client, cancellationToken);
            var sink = redis is null
                ? FileSink(place, parsed.GetValue(valkey), terminal, report)
                : new RedisForm(new RedisSink(redis, report), report);
            return await MoveProgress.RunAsync(
                terminal,
                place == "-" ? terminal.Error : terminal.Output,
                json,
                ReadKeysAsync(redis, cancellationToken),
                sink,
                report,
                cancellationToken
            );

            Task CheckDatabasesAsync(CancellationToken token) => only == chosen ? Task.CompletedTask : check.RequireOneDatabaseAsync(token);

            async Task ExportFilesAsync(CancellationToken token)
            {
                await CheckDatabasesAsync(token);
                await check.SettleExtraFilesAsync(chosen ?? 0, account, token);
                await new Exporter(client.InDatabase(chosen ?? 0), options, reads, account).RunAsync(token);
            }

            async IAsyncEnumerable<KeyPart> ReadKeysAsync(RedisConnection? target, [EnumeratorCancellation] CancellationToken token)
            {
                await CheckDatabasesAsync(token);
                if (target is not null)
                {
                    await check.SettleExtraKeysAsync(target, only, report, token);
                }

                await foreach (var part in new ClusterSource(client, options, reads, retries) { Only = only }.ReadAsync(token))
                {
                    yield return part;
                }
            }
        });
        return command;
    }

    private static IKeySink FileSink(string place, bool isForValkey, Terminal terminal, MoveReport report) =>
        Path.GetExtension(place).ToUpperInvariant() switch
        {
            _ when place == "-" => new LinesSink(terminal.OpenOutput(), report),
            ".JSONL" => new LinesSink(new NewFile(place), report),
            ".RDB" => new RedisForm(new RdbSink(new NewFile(place), report, isForValkey), report),
            _ => throw new UsageException("--to takes redis://HOST:PORT, FILE.rdb, FILE.jsonl, or -. To export to a directory, omit --to."),
        };
}
