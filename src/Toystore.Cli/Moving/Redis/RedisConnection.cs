using System.CommandLine;
using System.Security.Authentication;
using System.Security.Cryptography;
using StackExchange.Redis;
using Toystore.Client;

namespace Toystore.Cli.Moving.Redis;

/// <summary>
/// A connection to one database of a Redis server, or to all nodes of a Redis Cluster. Requests that are made without waiting for each
/// other go as a pipeline. An error of the server is a <see cref="RedisServerException"/>; a lost connection stops the move.
/// </summary>
internal sealed class RedisConnection : IAsyncDisposable
{
    private const int ConnectMilliseconds = 10_000;
    private const int ReplyMilliseconds = 60_000;

    private readonly ConnectionMultiplexer _connection;
    private readonly RedisAddress _address;
    private readonly IDatabase _database;

    private RedisConnection(ConnectionMultiplexer connection, RedisAddress address)
    {
        _connection = connection;
        _address = address;
        _database = connection.GetDatabase(address.Database ?? 0);
    }

    /// <summary>The number of the database.</summary>
    public int Database => _database.Database;

    /// <summary>The servers that have the keys: the one that was named, or the masters of its cluster.</summary>
    public IReadOnlyList<IServer> Servers { get; private set; } = [];

    /// <summary>True if <see cref="Servers"/> are the masters of a Redis Cluster.</summary>
    public bool IsCluster { get; private set; }

    /// <summary>Creates <c>--redis-ca</c>.</summary>
    public static Option<string?> AuthorityOption() =>
        new("--redis-ca") { Description = "With rediss://, also trust certificates from this CA (PEM).", HelpName = "FILE" };

    /// <summary>Connects and logs in.</summary>
    /// <param name="address">The server.</param>
    /// <param name="authority">The file with the certificate of the authority to believe; null for those that the system knows.</param>
    /// <param name="cluster">The cluster at the other end of the move.</param>
    /// <param name="cancellationToken">Ends the waiting.</param>
    /// <exception cref="UsageException">The login or the address is refused, or the server is a node of the cluster itself.</exception>
    /// <exception cref="ClusterUnreachableException">The server does not answer.</exception>
    public static async Task<RedisConnection> OpenAsync(
        RedisAddress address,
        string? authority,
        IClusterView cluster,
        CancellationToken cancellationToken
    )
    {
        RedisConnection connection;
        try
        {
            connection = new(await ConnectionMultiplexer.ConnectAsync(OptionsOf(address, authority)).WaitAsync(cancellationToken), address);
        }
        catch (RedisException e)
        {
            throw Refusal(address, e);
        }

        try
        {
            var named = connection._connection.GetServer(address.Host, address.Port);
            await connection.CheckLoginAsync(named);
            connection.Servers = await connection.FindServersAsync(named, cluster, cancellationToken);
            await Task.WhenAll(connection.Servers.Select(TryNoTouchAsync));
            return connection;
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns the reason for a key whose request the server has answered with an error.</summary>
    public static string ReasonOf(RedisServerException error) => $"Redis says: {error.Message.TrimEnd('.')}.";

    /// <summary>True if an error says that the server lacks the command.</summary>
    public static bool IsUnknown(RedisServerException error) => error.Message.Contains("unknown", StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns a key as an argument, by which a request finds its node in a Redis Cluster.</summary>
    public static object KeyOf(ReadOnlyMemory<byte> name) => (RedisKey)name.ToArray();

    /// <summary>Sends a request. Its arguments are keys, texts, numbers and bytes.</summary>
    public Task<RedisResult> AskAsync(string command, params IEnumerable<object> arguments) =>
        GuardAsync(() =>
            _database.ExecuteAsync(
                command,
                [.. arguments.Select(static each => each is ReadOnlyMemory<byte> bytes ? (RedisValue)bytes : each)],
                CommandFlags.None
            )
        );

    /// <summary>Sends a request without a key to one of <see cref="Servers"/>.</summary>
    public Task<RedisResult> AskAsync(IServer server, string command, params object[] arguments) =>
        GuardAsync(() => server.ExecuteAsync(Database, command, arguments), server);

    /// <summary>True if the server has a command. Without its arguments the command does nothing, and the error tells.</summary>
    public async Task<bool> KnowsAsync(string command)
    {
        try
        {
            await AskAsync(Servers[0], command);
            return true;
        }
        catch (RedisServerException e)
        {
            return !IsUnknown(e);
        }
    }

    /// <summary>Returns the reply to <c>INFO</c> or <c>CLUSTER</c>, without which a move cannot tell that it is complete.</summary>
    /// <exception cref="MoveStoppedException">The server refuses the request.</exception>
    public async Task<string> RequireTextAsync(IServer server, string command, string argument)
    {
        try
        {
            return (string?)await AskAsync(server, command, argument) ?? "";
        }
        catch (RedisServerException e) when (e.Message.Split(' ')[0] is "LOADING" or "BUSY")
        {
            throw new MoveStoppedException($"{ReasonOf(e)} Run the command again when it has finished.", ExitCode.Unavailable);
        }
        catch (RedisServerException e)
        {
            throw new MoveStoppedException(
                $"Redis at {_address} refuses {command}, so it is unknown whether it has all its keys, and keeps them. Grant the user +{command}, or move an RDB file. {ReasonOf(e)}",
                ExitCode.Failed
            );
        }
    }

    /// <summary>Returns another database of the server, on this connection; null if it cannot be selected.</summary>
    public async Task<RedisConnection?> SelectAsync(int database)
    {
        var other = new RedisConnection(_connection, _address with { Database = database }) { Servers = Servers, IsCluster = IsCluster };
        return database == Database || (!IsCluster && await other.CanSelectAsync(Servers[0])) ? other : null;
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _connection.DisposeAsync();

    private static ConfigurationOptions OptionsOf(RedisAddress address, string? authority)
    {
        var options = new ConfigurationOptions
        {
            EndPoints = { { address.Host, address.Port } },
            User = address.User,
            Password = address.Password,
            Ssl = address.UsesTls,
            Protocol = RedisProtocol.Resp2,
            CommandMap = CommandMap.Create(["SUBSCRIBE"], available: false), // saves a second connection
            AllowAdmin = true, // for INFO
            ConnectRetry = 1,
            ConnectTimeout = ConnectMilliseconds,
            AsyncTimeout = ReplyMilliseconds,
            BacklogPolicy = BacklogPolicy.FailFast,
            IncludeDetailInExceptions = false,
            TieBreaker = "",
            ConfigurationChannel = "",
        };
        try
        {
            if (authority is not null)
            {
                options.TrustIssuer(address.UsesTls ? authority : throw new UsageException("--redis-ca is for TLS: write rediss://."));
            }
        }
        catch (Exception e) when (e is CryptographicException or IOException)
        {
            throw new UsageException($"--redis-ca {authority}: {e.Message}");
        }

        return options;
    }

    private static bool IsOfLogin(string error) =>
        error.Contains("WRONGPASS", StringComparison.Ordinal) || error.Contains("NOAUTH", StringComparison.Ordinal);

    private static Exception Refusal(RedisAddress address, RedisException e) =>
        e is RedisServerException || IsOfLogin(e.ToString())
            ? new UsageException(
                $"Redis at {address} refuses the login. Put the user, if any, in the address (redis://USER@{address}), and the password, if any, in {RedisAddress.PasswordVariable}."
            )
        : e.InnerException is AuthenticationException or { InnerException: AuthenticationException }
            ? new UsageException(
                $"TLS with Redis at {address} failed. If your own CA signed its certificate, pass that CA with --redis-ca."
            )
        : new ClusterUnreachableException(
            $"Redis at {address} does not answer. Check the address, whether it needs TLS (rediss://) or not (redis://), and that the user may run PING and ECHO."
        );

    // The library logs in and selects by itself, but goes on if that is refused: as the default user, or in database 0.
    private async Task CheckLoginAsync(IServer named)
    {
        try
        {
            if (_address.Password is { } password)
            {
                await named.ExecuteAsync("AUTH", _address.User is { } user ? [user, password] : [password]);
            }
        }
        catch (RedisException e)
        {
            throw Refusal(_address, e);
        }

        if (!await CanSelectAsync(named))
        {
            throw new UsageException($"Redis at {_address} has no database {Database}, or does not let this user SELECT it.");
        }
    }

    // Reading every key must not change which ones the server evicts.
    private static async Task TryNoTouchAsync(IServer server)
    {
        try
        {
            await server.ExecuteAsync("CLIENT", "NO-TOUCH", "ON");
        }
        catch (Exception e) when (e is RedisException or RedisCommandException or RedisTimeoutException)
        {
            // Servers before Redis 7.2 lack the command, and an ACL may forbid it. The keys are read anyway.
        }
    }

    private async Task<bool> CanSelectAsync(IServer server)
    {
        try
        {
            if (Database != 0)
            {
                await server.ExecuteAsync(Database, "SELECT", [Database]);
            }

            return true;
        }
        catch (Exception e) when (e is RedisException or RedisCommandException)
        {
            return false;
        }
    }

    private async Task<IReadOnlyList<IServer>> FindServersAsync(IServer named, IClusterView cluster, CancellationToken cancellationToken)
    {
        var about = await RequireTextAsync(named, "INFO", "server");
        if (about.Contains("toystore_version:", StringComparison.Ordinal))
        {
            // The first page of a collection would replace the rest that is still to be read.
            return await IsOfAsync(cluster, cancellationToken)
                ? throw new UsageException($"{_address} is a node of this same cluster. Choose the other cluster with --node.")
                : [named]; // every node lists all keys
        }

        if (named.ServerType != ServerType.Cluster && !about.Contains("_mode:cluster", StringComparison.Ordinal))
        {
            return [named];
        }

        IsCluster = true;
        var masters = named.ClusterConfiguration?.Nodes.Where(static node => node is { IsReplica: false, Slots.Count: > 0 }).ToList();
        return masters is { Count: > 0 }
            ? [.. masters.Select(node => _connection.GetServer(node.EndPoint!))]
            : throw new UsageException($"{_address} is a node of a Redis Cluster, but does not list its masters. Grant the user +cluster.");
    }

    private async Task<bool> IsOfAsync(IClusterView cluster, CancellationToken cancellationToken)
    {
        var doors = _connection.GetEndPoints().Select(EndPointCollection.ToString).ToList();
        try
        {
            return (await cluster.StatusAsync(cancellationToken)).Members.Any(member => doors.Contains(member.Redis!));
        }
        catch (ClusterUnreachableException)
        {
            return false; // this user may not ask for the status, or the cluster is away, which the move will say
        }
    }

    private async Task<RedisResult> GuardAsync(Func<Task<RedisResult>> request, IServer? asked = null)
    {
        try
        {
            return await request();
        }
        catch (Exception e) when (e is RedisConnectionException or RedisTimeoutException or RedisCommandException)
        {
            var why = e.Message.Split([';', ','])[0]; // the rest is for programmers who use the library
            throw _connection.GetServers().All(static server => server is { IsConnected: true, IsReplica: true })
                ? new MoveStoppedException($"Redis at {_address} is a replica, and refuses this ({why}). Use its master.", ExitCode.Failed)
                : new MoveStoppedException(
                    $"Redis at {(asked is null ? _address.ToString() : EndPointCollection.ToString(asked.EndPoint))} has stopped answering ({why}). Run the command again.",
                    ExitCode.Unavailable
                );
        }
    }
}
