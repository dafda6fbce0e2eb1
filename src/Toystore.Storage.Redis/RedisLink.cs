using System.Globalization;
using StackExchange.Redis;
using Toystore.Core;

namespace Toystore.Storage.Redis;

/// <summary>The connection to the redis-server. It sends the requests of the store and interprets the answers.</summary>
internal sealed class RedisLink : IAsyncDisposable
{
    private const int PlacesAtOnce = 8;
    private const int NamesPerPage = 1000;
    private const int RecordsOfFirstPage = 4;
    private const int RecordsPerPageMax = 1000;
    private const long PageBytes = 1 << 20;

    // Errors with which a server refuses a request before it has changed anything.
    private static readonly string[] Refusals = ["LOADING", "MISCONF", "READONLY", "MASTERDOWN", "BUSY", "NOAUTH", "NOREPLICAS"];

    // Settings with which a server syncs each write before it answers, even while it rewrites its log.
    private static readonly (string Name, string Wanted)[] Synced =
    [
        ("appendonly", "yes"),
        ("appendfsync", "always"),
        ("no-appendfsync-on-rewrite", "no"),
    ];

    private readonly ConnectionMultiplexer _connection;
    private readonly IDatabase _database;
    private readonly PlaceNames _names;
    private readonly bool _acceptPowerLoss;

    private RedisLink(ConnectionMultiplexer connection, string address, RedisStoreOptions options)
    {
        _connection = connection;
        _database = connection.GetDatabase();
        Address = address;
        _names = new PlaceNames(options.Prefix);
        _acceptPowerLoss = options.AcceptPowerLoss;
    }

    /// <summary>The address of the server, <c>host:port</c>.</summary>
    public string Address { get; }

    /// <summary>The memory limit of the server, in bytes; <see cref="long.MaxValue"/> if it has none.</summary>
    public long MemoryMax { get; private set; } = long.MaxValue;

    /// <summary>True if the server may have lost acknowledged writes, and the node has not taken note of that yet.</summary>
    public bool HasLost
    {
        get;
        set => Volatile.Write(ref field, value);
    }

    /// <summary>The id of the server's current run, if a power loss may cost acknowledged writes; otherwise empty.</summary>
    public string Run { get; private set; } = "";

    private string Marks => WriterMark.Rest(Run, HasLost);

    private IServer Server => _connection.GetServers()[0];

    /// <summary>Connects to the server.</summary>
    /// <exception cref="StoreException">The server does not answer.</exception>
    public static async Task<RedisLink> ConnectAsync(RedisStoreOptions options)
    {
        var wanted = options.ToConnection();
        var address = wanted.EndPoints[0].ToString()!.Replace("Unspecified/", "", StringComparison.Ordinal);
        try
        {
            return new RedisLink(await ConnectionMultiplexer.ConnectAsync(wanted), address, options);
        }
        catch (RedisConnectionException problem)
        {
            // The rest of the message is advice for programmers who use the library.
            var why = problem.Message.Split(" To allow this multiplexer")[0];
            throw new StoreException(
                $"The redis-server at {address} does not answer: start it, or correct its address or password. ({why})",
                problem
            );
        }
    }

    /// <summary>Registers an action to be called whenever the connection is lost.</summary>
    public void OnLost(Action lost) => _connection.ConnectionFailed += (_, _) => lost();

    /// <summary>
    /// Returns what is wrong with the server's settings, and how to correct them; null if the store can be used with them.
    /// </summary>
    public async Task<string?> SettingsProblemAsync()
    {
        try
        {
            if (Server.ServerType != ServerType.Standalone)
            {
                return $"The server at {Address} is part of a Redis Cluster or is a sentinel: a store needs a standalone redis-server.";
            }

            var maximum = long.Parse(await SettingAsync("maxmemory"), CultureInfo.InvariantCulture);
            MemoryMax = maximum == 0 ? long.MaxValue : maximum;
            var policy = maximum == 0 ? "" : await SettingAsync("maxmemory-policy");
            if (policy.StartsWith("allkeys", StringComparison.Ordinal))
            {
                return $"The redis-server at {Address} evicts records when its memory is full (maxmemory-policy {policy}): set `maxmemory-policy noeviction` in its redis.conf and restart it.";
            }

            if (_acceptPowerLoss)
            {
                Run = (await Server.InfoAsync("server")).SelectMany(section => section).First(line => line.Key == "run_id").Value;
                return null;
            }

            foreach (var (name, wanted) in Synced)
            {
                var value = await SettingAsync(name);
                if (value != wanted)
                {
                    return $"The redis-server at {Address} may lose acknowledged writes ({name} {value}): set `{name} {wanted}` in its redis.conf and restart it, or accept that with {nameof(RedisStoreOptions.AcceptPowerLoss)}.";
                }
            }

            return null;
        }
        catch (RedisServerException problem)
        {
            return $"The settings of the redis-server at {Address} cannot be read: let this client use CONFIG GET, or wait until the server has started. ({problem.Message})";
        }
        catch (Exception problem)
        {
            return NoAnswer(problem.Message);
        }
    }

    /// <summary>Returns the sentence to show while the server does not answer.</summary>
    public string NoAnswer(string detail) =>
        $"The redis-server at {Address} does not answer: start it or check the network, and writes resume automatically. ({detail})";

    /// <summary>Returns the mark that the last writer has left in the store; null if there was none.</summary>
    public async Task<WriterMark?> LastMarkAsync() =>
        (string?)await _database.StringGetAsync(_names.Writer) is { } value ? WriterMark.Read(value) : null;

    /// <summary>Runs a script. Never throws: errors become an answer.</summary>
    public async Task<Answer> RunAsync(WriteScript script)
    {
        try
        {
            var last = (string?)await _database.ScriptEvaluateAsync(WriteScript.Text, script.Keys, script.Words) ?? "";
            return last == script.Step ? new Answer(AnswerKind.Done, "") : new Answer(AnswerKind.Overtaken, last);
        }
        catch (RedisServerException refusal) when (refusal.Message.StartsWith("OOM", StringComparison.Ordinal))
        {
            return new Answer(AnswerKind.Full, refusal.Message);
        }
        catch (RedisServerException refusal) when (Refusals.Any(word => refusal.Message.StartsWith(word, StringComparison.Ordinal)))
        {
            return new Answer(AnswerKind.Refused, refusal.Message);
        }
        catch (Exception problem)
        {
            return new Answer(AnswerKind.Unknown, problem.Message);
        }
    }

    /// <summary>Creates a step that may follow any of up to three others.</summary>
    public WriteScript NewScript(bool mayUseReserve, string step, params string[] after) =>
        new(_names, mayUseReserve, opens: false, step, Marks, after);

    /// <summary>Creates the first step of a writer.</summary>
    public WriteScript OpeningScript(string step) => new(_names, mayUseReserve: true, opens: true, step, Marks, [step]);

    /// <summary>Reads all records into memory, and returns the number of places that have some.</summary>
    /// <exception cref="StoreException">A key in the server has the prefix of this store, but is not one of its own.</exception>
    public async Task<int> LoadAsync(MemoryStore into, CancellationToken cancellationToken)
    {
        // A scan may return the same name twice.
        var places = new HashSet<StorePlace>();
        await foreach (var name in Server.KeysAsync(_database.Database, _names.Pattern, NamesPerPage).WithCancellation(cancellationToken))
        {
            if (name == _names.Writer)
            {
                continue;
            }

            if (!_names.TryRead(name.ToString(), out var place))
            {
                throw new StoreException(
                    $"{name} in the redis-server at {Address} has this store's prefix but does not belong to it: give the store a prefix of its own."
                );
            }

            places.Add(place);
        }

        foreach (var some in places.Chunk(PlacesAtOnce))
        {
            await Task.WhenAll(some.Select(place => LoadAsync(place, into, cancellationToken)));
        }

        return places.Count;
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _connection.DisposeAsync();

    private async Task LoadAsync(StorePlace place, MemoryStore into, CancellationToken cancellationToken)
    {
        var cursor = "0";
        var count = RecordsOfFirstPage;
        do
        {
            cancellationToken.ThrowIfCancellationRequested();
            var page = (RedisResult[])(await _database.ExecuteAsync("HSCAN", _names.Of(place), cursor, "COUNT", count))!;
            var records = (RedisValue[])page[1]!;
            var batch = new StoreBatch();
            for (var i = 0; i < records.Length; i += 2)
            {
                if (!Key.TryCreate((byte[]?)records[i], out var key))
                {
                    throw new StoreException(
                        $"{_names.Of(place)} in the redis-server at {Address} has a field that is not a record's key. Did another program write it?"
                    );
                }

                batch.Put(place.KeyOf(key), (byte[]?)records[i + 1]);
            }

            await into.WriteAsync(batch, Durability.Os, cancellationToken);

            // The next page has as many records as should make up the wanted length, if they are like the last ones.
            if (batch.Bytes != 0)
            {
                count = (int)Math.Clamp(records.Length / 2 * PageBytes / batch.Bytes, 1, RecordsPerPageMax);
            }

            cursor = (string)page[0]!;
        } while (cursor != "0");
    }

    private async Task<string> SettingAsync(string name) =>
        (await Server.ConfigGetAsync(name)) is [var setting, ..] ? setting.Value : throw new RedisException($"no setting {name}");
}
