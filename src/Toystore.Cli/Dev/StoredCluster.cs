using System.Globalization;
using System.Text;
using System.Text.Json;
using Toystore.Client;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Storage;

namespace Toystore.Cli.Dev;

/// <summary>
/// Creates the directory of a small cluster that contains every kind of record. Tests of later releases must be able to open it completely.
/// Three nodes write the records. n3 is killed half-way, so that the others keep hints for it; n2 is killed at the end, so that its log has
/// to be replayed. The file <see cref="Expected"/> lies beside the nodes' directories.
/// </summary>
internal sealed class StoredCluster(DevLayout layout, DevCluster cluster, TimeProvider time)
{
    /// <summary>The name of the file that lists the values which every key must show.</summary>
    public const string Expected = "expected.json";

    /// <summary>The users and roles of the cluster. With the first one, clients need not log in.</summary>
    public static readonly IReadOnlyList<UserChange> Users =
    [
        new("default", ["on", "nopass", "+%admin"]),
        new("support", ["+%reader", "~tickets/*"]) { Role = true },
        new("ada", ["on", "offline", ">a long password", $">{new string('a', 64)}", "+%support", "&news", "(%W~notes/* +set)"]),
        new("tenant", ["on", "+%writer", "~*", "db=1,2"]),
        new("certificate", []),
        new("gone", []),
        new("gone", null),
    ];

    private const int LargeBytes = 60_000;

    private static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web) { WriteIndented = true };
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);
    private static readonly WriteOptions Beside = new() { Policy = ConflictPolicy.Siblings };
    private static readonly WriteOptions LastWrite = new() { Policy = ConflictPolicy.LastWriteWins };

    private readonly Dictionary<Key, List<Value>> _stored = [];

    /// <summary>Starts the nodes, writes the records, and stops the nodes again.</summary>
    /// <exception cref="IOException">A node did not start, or a write failed.</exception>
    public async Task MakeAsync(CancellationToken cancellationToken)
    {
        DurableFile.Write(layout.ClusterFile, cluster.ToJson() + "\n");
        var nodes = new Dictionary<string, ProcessMark>();
        try
        {
            foreach (var member in cluster.Members)
            {
                nodes[member.Id] = NodeProcess.Start(layout, cluster, member, Environment.ProcessId);
            }

            using var readiness = new Readiness();
            foreach (var member in cluster.Members)
            {
                if (await readiness.WaitAsync(member, nodes[member.Id], WaitTimeout, time, cancellationToken) is { } unready)
                {
                    throw new IOException($"{member.Id} did not start: {unready.Problem}. See {layout.LogFile(member.Id)}");
                }
            }

            using var client = new ToystoreHttpClient(ToystoreHttpOptions.ForCommandLine([new Uri($"http://{cluster.Members[0].Http}")]));
            await ConfigureAsync(client, cancellationToken);
            await WriteAsync(client, cancellationToken);
            await AskAsync(StoredCollections.Writes, cancellationToken);
            NodeProcess.Kill(nodes["n3"]);
            await MissAsync(client, cancellationToken);
            await AskAsync(StoredCollections.Missed, cancellationToken);
            var replies = await AskAsync(StoredCollections.Reads, cancellationToken);
            DurableFile.Write(Path.Combine(layout.Root, StoredCollections.Expected), JsonSerializer.Serialize(replies, Options) + "\n");
            if (await client.ChangeUsersAsync(new UserOrder(Users), cancellationToken) is { Done: false, Summary: var problem })
            {
                throw new IOException(problem);
            }

            NodeProcess.Kill(nodes["n2"]);
        }
        finally
        {
            await NodeProcess.StopAllAsync([.. nodes.Values], WaitTimeout, time);
        }

        Tidy();
        var keys = _stored
            .OrderBy(each => each.Key)
            .Select(each => new StoredKey(each.Key.Span.ToArray(), [.. each.Value.Select(StoredValue.Of)]));
        DurableFile.Write(Path.Combine(layout.Root, Expected), JsonSerializer.Serialize(keys, Options) + "\n");
    }

    private Task<Dictionary<string, string>> AskAsync(IEnumerable<string> requests, CancellationToken cancellationToken) =>
        StoredCollections.AskAsync(cluster.Members[0].Redis!, requests, cancellationToken);

    private static async Task ConfigureAsync(ToystoreHttpClient client, CancellationToken cancellationToken)
    {
        ClusterChange[] changes =
        [
            new("cache")
            {
                Database = 2,
                Prefix = "pages:",
                BytesMax = 1 << 30,
            },
            new("add-region") { Region = "east" },
            new("local") { Prefix = "local/" },
        ];
        foreach (var change in changes)
        {
            if (await client.ChangeAsync(new ChangeOrder([change]), cancellationToken) is { Done: false, Summary: var problem })
            {
                throw new IOException(problem);
            }
        }
    }

    // Writes while all nodes are up.
    private async Task WriteAsync(IToystore store, CancellationToken cancellationToken)
    {
        for (var i = 1; i <= 200; i++)
        {
            await StoreAsync(Numbered("plain", i), Text(Numbered("value", i)));
        }

        await StoreAsync("json", Text("""{"a":1}""") with { ContentType = "application/json" });
        await StoreAsync("encoded", new Value(new byte[] { 0x1f, 0x8b, 8, 0 }, "text/plain") { ContentEncoding = "gzip" });
        await StoreAsync("local/cart", Text("milk"));
        await StoreAsync("empty", default);
        await StoreAsync("large", Large(1));
        await StoreAsync(Key.From(new byte[] { (byte)'a', 0, 0xff }), Text("any bytes"));
        await StoreAsync("grüße/日本", Text("täglich"));
        await StoreAsync("expires", Text("in 2126") with { ExpiresAt = new DateTimeOffset(2126, 1, 1, 0, 0, 0, TimeSpan.Zero) });
        await StoreAsync("requested", Text("once"), new WriteOptions { RequestId = new Guid(1, 2, 3, new byte[8]) });
        await StoreAsync("cache:last", Text("first"));
        await StoreAsync("cache:last", Text("last"), LastWrite);
        await StoreAsync("siblings", Text("one"), Beside);
        await StoreAsync("siblings", Large(2), Beside);
        await StoreAsync("siblings", Text("three") with { ContentEncoding = "br" }, Beside);
        await StoreAsync("replaced", Text("first"));
        await StoreAsync("replaced", Text("second"));
        await StoreAsync(Key.From(Databases.Join(1, "plain/1"u8.ToArray())), Text("in database 1"));
        await StoreAsync("conditional", Text("first"), new WriteOptions { Precondition = new Precondition.Absent() });
        await StoreAsync("deleted", Text("gone"));
        await DeleteAsync(store, "deleted", cancellationToken);

        Task StoreAsync(Key key, Value value, WriteOptions? options = null) => PutAsync(store, key, value, options, cancellationToken);
    }

    // Writes while n3 is down.
    private async Task MissAsync(IToystore store, CancellationToken cancellationToken)
    {
        for (var i = 1; i <= 20; i++)
        {
            var value = Text(Numbered("missed", i)) with { ContentEncoding = i % 2 == 0 ? "gzip" : null };
            await PutAsync(store, Numbered("missed", i), value, null, cancellationToken);
        }

        await PutAsync(store, "missed/large", Large(3), null, cancellationToken);
        await PutAsync(store, "cache:last", Text("later"), LastWrite, cancellationToken);
        await DeleteAsync(store, "plain/200", cancellationToken);
    }

    private async Task PutAsync(IToystore store, Key key, Value value, WriteOptions? options, CancellationToken cancellationToken)
    {
        Check(
            key,
            await store.PutAsync(key, value, (options ?? new WriteOptions()) with { Timeout = TimeSpan.FromSeconds(10) }, cancellationToken)
        );
        if (!_stored.TryGetValue(key, out var values) || options?.Policy != ConflictPolicy.Siblings)
        {
            _stored[key] = values = [];
        }

        values.Add(value);
    }

    private async Task DeleteAsync(IToystore store, Key key, CancellationToken cancellationToken)
    {
        Check(key, await store.DeleteAsync(key, LastWrite with { Timeout = TimeSpan.FromSeconds(10) }, cancellationToken));
        _stored[key] = [];
    }

    private static void Check(Key key, WriteOutcome outcome)
    {
        if (outcome is not WriteOutcome.Done)
        {
            throw new IOException($"{key} was not written: {outcome}. Delete the directory and start over.");
        }
    }

    // Deletes logs and pid files, because they name this machine.
    private void Tidy()
    {
        foreach (var member in cluster.Members)
        {
            File.Delete(layout.PidFile(member.Id));
            File.Delete(layout.LogFile(member.Id));
            Array.ForEach(Directory.GetDirectories(layout.NodeDirectory(member.Id), "audit"), static audit =>
                Directory.Delete(audit, recursive: true)
            );
            foreach (var log in Directory.EnumerateFiles(layout.NodeDirectory(member.Id), "LOG*", SearchOption.AllDirectories).ToList())
            {
                File.Delete(log);
            }
        }
    }

    private static string Numbered(string name, int number) => string.Create(CultureInfo.InvariantCulture, $"{name}/{number}");

    private static Value Text(string text) => new(Encoding.UTF8.GetBytes(text));

    // Returns bytes derived from the seed; most are zeros, so that they compress well.
    private static Value Large(int seed)
    {
        var bytes = new byte[LargeBytes];
        new Random(seed).NextBytes(bytes.AsSpan(0, LargeBytes / 10));
        return new Value(bytes);
    }
}
