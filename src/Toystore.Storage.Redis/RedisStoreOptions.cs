using System.ComponentModel.DataAnnotations;
using StackExchange.Redis;

namespace Toystore.Storage.Redis;

/// <summary>The options for opening a <see cref="RedisStore"/>.</summary>
public sealed record RedisStoreOptions
{
    /// <summary>
    /// The address of the redis-server, <c>host:port</c>. Further settings of StackExchange.Redis may follow:
    /// <c>host:port,password=...,ssl=true</c>. It must be a standalone server, not part of a Redis Cluster.
    /// </summary>
    [Required]
    public required string Server { get; init; }

    /// <summary>
    /// The prefix of all keys of this store, such as <c>toystore:n1:</c>. It has at most 200 characters: letters, digits, and <c>: . _
    /// -</c>. Nodes that share a server need different prefixes, and none may begin with another. Opening a store takes it over from the
    /// process that had it open.
    /// </summary>
    [Required]
    public required string Prefix { get; init; }

    /// <summary>
    /// True to open the store also on a server that does not sync each write to its disk before it answers. The last writes may then be
    /// lost with the server's power, even if they were acknowledged as <see cref="Durability.Fsync"/>. A node that starts after such a
    /// server has restarted therefore gets everything back from the other owners. False by default: such a server is refused.
    /// </summary>
    public bool AcceptPowerLoss { get; init; }

    /// <summary>
    /// The time after which a request fails and the server counts as unavailable: 100 ms to 10 minutes, 5 s by default. It must be long
    /// enough to transfer a few of the largest values.
    /// </summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The limit for all waiting writes together, in bytes; a single batch may be larger. Writes beyond it return <see
    /// cref="StoreWrite.Overloaded"/>. 1 KiB or more, 32 MiB by default.
    /// </summary>
    [Range(1L << 10, long.MaxValue)]
    public long QueueBytesMax { get; init; } = 32L << 20;

    /// <summary>
    /// The limit for the number of waiting batches. Writes beyond it return <see cref="StoreWrite.Overloaded"/>. 1 or more, 16384 by
    /// default.
    /// </summary>
    [Range(1, int.MaxValue)]
    public int QueueBatchesMax { get; init; } = 16384;

    /// <summary>Returns the options in the form that the client library takes.</summary>
    /// <exception cref="ArgumentException">An option is out of range.</exception>
    internal ConfigurationOptions ToConnection()
    {
        Require(
            Prefix.Length is > 0 and <= 200
                && Prefix.All(c => char.IsAsciiLetterOrDigit(c) || ":._-".Contains(c, StringComparison.Ordinal)),
            $"Prefix must be letters, digits and : . _ - like toystore:n1:, at most 200; it is \"{Prefix}\"."
        );
        Require(
            Timeout >= TimeSpan.FromMilliseconds(100) && Timeout <= TimeSpan.FromMinutes(10),
            $"Timeout must be 100 ms to 10 minutes; it is {Timeout}."
        );
        Require(QueueBytesMax >= 1 << 10, $"QueueBytesMax must be 1024 or more; it is {QueueBytesMax}.");
        Require(QueueBatchesMax >= 1, $"QueueBatchesMax must be 1 or more; it is {QueueBatchesMax}.");
        var connection = ParseServer();
        Require(connection.EndPoints.Count == 1, $"Server must name one redis-server, host:port; it names {connection.EndPoints.Count}.");
        var milliseconds = (int)Timeout.TotalMilliseconds;
        connection.AllowAdmin = true; // to read the server's settings
        connection.AbortOnConnectFail = true;
        connection.ConnectRetry = 1; // each try takes the whole timeout, even if nothing listens there
        connection.BacklogPolicy = BacklogPolicy.FailFast; // writes wait in this store's own queue
        connection.ReconnectRetryPolicy = new LinearRetry(1000);
        connection.ConnectTimeout = milliseconds;
        connection.AsyncTimeout = milliseconds;
        connection.SyncTimeout = milliseconds;
        connection.IncludeDetailInExceptions = false; // the messages are for people
        connection.TieBreaker = "";
        connection.ConfigurationChannel = "";
        return connection;
    }

    // The library's errors quote what they refuse, and it takes a URL with a login for a host name, which later errors show.
    private ConfigurationOptions ParseServer()
    {
        const string Form = "Server must be like host:port,password=SECRET,ssl=true. It is not shown, because it may have a password.";
        try
        {
            var connection = ConfigurationOptions.Parse(Server);
            Require(!connection.EndPoints.Any(static address => $"{address}".Contains('@', StringComparison.Ordinal)), Form);
            return connection;
        }
        catch (ArgumentException)
        {
            throw new ArgumentException(Form);
        }
    }

    private static void Require(bool condition, string problem)
    {
        if (!condition)
        {
            throw new ArgumentException(problem);
        }
    }
}
