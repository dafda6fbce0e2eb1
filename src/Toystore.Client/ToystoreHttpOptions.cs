using System.Net.Security;

namespace Toystore.Client;

/// <summary>Options of a client: the addresses of the cluster, time limits and size limits.</summary>
/// <remarks>For every time, <see cref="System.Threading.Timeout.InfiniteTimeSpan"/> and anything above 20 days mean 20 days.</remarks>
public sealed record ToystoreHttpOptions
{
    /// <summary>
    /// The addresses of the nodes to begin with, at least one: <c>http://host:port</c> or <c>https://host:port</c>. The client finds the
    /// other members, and goes on with those when these are gone. If one address has TLS, all nodes get it. An address with
    /// <c>user:password@</c> logs in at all nodes.
    /// </summary>
    public required IReadOnlyList<Uri> Nodes { get; init; }

    /// <summary>
    /// The interval at which the client asks the cluster for its members and the owners of all slots, while there are calls. Calls then
    /// begin at an owner of their key, which saves a hop, and may go to any member. 15 s by default; null to use only <see cref="Nodes"/>.
    /// </summary>
    public TimeSpan? RingInterval { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// The time limit of a read or write whose own options name none, including all nodes tried. A write that has waited for a node has
    /// that long again for its answer. 5 s by default; longer than the cluster's own limit (2 s), so that the cluster can report what
    /// happened. The first calls of a client wait up to 12 s for DNS before their time begins.
    /// </summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The time limit of a page of keys whose options name none, of calls for elements, and of operators' orders to the cluster. 15 s by
    /// default.
    /// </summary>
    public TimeSpan ListTimeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>The extra time to wait for the cluster's answer, beyond the time limit that a call names. 1 s by default.</summary>
    public TimeSpan Grace { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The time limit for a node to accept a connection, after which the next node is tried. 1 s by default. A TLS handshake has 10 s more.
    /// </summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The least time for which calls prefer other nodes to one that was down, silent or not ready. 2 s by default.</summary>
    public TimeSpan AvoidFor { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The time after which an idle connection is closed, up to a quarter later. 30 s by default. Keep it well below the limits of the
    /// nodes and of any load balancer, often 50 or 60 s: a write is unknown if the other side closes the connection under it.
    /// </summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The largest number of requests at one node, beside probes; further calls wait for a connection. 256 by default. Commands that block
    /// have as many connections of their own.
    /// </summary>
    public int ConnectionsPerNodeMax { get; init; } = 256;

    /// <summary>The largest answer accepted, in bytes: all values of a key together. 256 MiB by default.</summary>
    public int AnswerBytesMax { get; init; } = 256 * 1024 * 1024;

    /// <summary>
    /// The size from which a body is announced first (<c>Expect: 100-continue</c>), so that one over the server's limit is refused before
    /// it is sent. 1 MiB by default.
    /// </summary>
    public int AnnouncedBytesMin { get; init; } = 1024 * 1024;

    /// <summary>
    /// The token that the cluster requires, sent with every request; null if it requires none. Not part of <see cref="ToString"/>.
    /// </summary>
    /// <exception cref="ArgumentException">The token has characters that no header can carry, such as a line end or a byte-order
    /// mark.</exception>
    public string? Token
    {
        get;
        init =>
            field = value.AsSpan().ContainsAnyExceptInRange('!', '~')
                ? throw new ArgumentException(
                    "A token must have only visible ASCII characters, as from `openssl rand -hex 32`. "
                        + "If it was read from a file, remove the line ending and any byte-order mark.",
                    nameof(value)
                )
                : value;
    }

    /// <summary>
    /// The name of the user to log in as, with <see cref="Secret"/> or <see cref="CurrentSecret"/>; null to use the token, or none.
    /// </summary>
    public string? User { get; init; }

    /// <summary>The secret of <see cref="User"/>, sent with every request. Not part of <see cref="ToString"/>.</summary>
    public string? Secret { get; init; }

    /// <summary>
    /// The function that returns the secret of <see cref="User"/> for each request, for a secret that changes while the application runs.
    /// It has to be quick. Null to use <see cref="Secret"/>.
    /// </summary>
    public Func<string>? CurrentSecret { get; init; }

    /// <summary>The name of the program, which the audit log uses to recognize exports; null for none.</summary>
    internal string? Agent { get; init; }

    /// <summary>True for the command line: calls fail as soon as all nodes have refused them, and nothing is logged.</summary>
    internal bool IsInteractive { get; init; }

    /// <summary>The ways to the outside world, which only tests replace.</summary>
    internal ClientSeams Seams { get; init; } = ClientSeams.Real;

    /// <summary>
    /// The TLS options for <c>https</c> nodes: the certificates to trust, and the client certificate to present. Null for the system's
    /// defaults.
    /// </summary>
    public SslClientAuthenticationOptions? Tls { get; init; }

    /// <summary>
    /// The path of a PEM file with the root or intermediate authorities to trust, instead of <see cref="Tls"/>. Null to trust the
    /// system's authorities.
    /// </summary>
    public string? Ca { get; init; }

    /// <summary>The clock for the time limits. The system's clock by default.</summary>
    public TimeProvider TimeProvider { get; init; } = TimeProvider.System;

    /// <summary>
    /// Reads a connection string: addresses and options by name, such as <c>10.0.0.1:8101,10.0.0.2:8101,user=shop,password=...</c>. The
    /// password is the user's secret, or a token if there is no user. With <c>ssl=true</c>, <c>ca=FILE</c> or one <c>https://</c>, all
    /// addresses use TLS. Times are written like <c>5s</c>. Put a value that has a comma in double quotes, and write any quote inside
    /// it twice: <c>password="a,b"</c>.
    /// </summary>
    /// <exception cref="Microsoft.Extensions.Options.OptionsValidationException">An option is unknown, or its value is invalid.</exception>
    public static ToystoreHttpOptions Parse(string connectionString)
    {
        ArgumentNullException.ThrowIfNull(connectionString);
        return ConnectionString.Over(new ToystoreHttpOptions { Nodes = [] }, connectionString, "Connection string");
    }

    /// <summary>Returns the addresses of the nodes, without any login.</summary>
    public override string ToString() => string.Join(", ", Nodes.Select(NodeAddresses.Bare));

    /// <summary>Returns the options for a command that asks only the nodes that it names, and reports their failures at once.</summary>
    internal static ToystoreHttpOptions ForCommandLine(IReadOnlyList<Uri> nodes) =>
        new()
        {
            Nodes = nodes,
            RingInterval = null,
            IsInteractive = true,
        };

    /// <summary>Returns these options with times that can be added up and given to timers.</summary>
    /// <exception cref="ArgumentException">A time is negative.</exception>
    internal ToystoreHttpOptions WithFiniteTimes() =>
        this with
        {
            RingInterval = RingInterval is { } interval ? Finite(interval, nameof(RingInterval)) : null,
            Timeout = Finite(Timeout, nameof(Timeout)),
            ListTimeout = Finite(ListTimeout, nameof(ListTimeout)),
            Grace = Finite(Grace, nameof(Grace)),
            ConnectTimeout = Finite(ConnectTimeout, nameof(ConnectTimeout)),
            AvoidFor = Finite(AvoidFor, nameof(AvoidFor)),
            IdleTimeout = Finite(IdleTimeout, nameof(IdleTimeout)),
        };

    private static TimeSpan Finite(TimeSpan time, string option)
    {
        var longest = TimeSpan.FromDays(20); // HttpClient takes at most 2^31 ms
        return time == System.Threading.Timeout.InfiniteTimeSpan || time > longest ? longest
            : time >= TimeSpan.Zero ? time
            : throw new ArgumentException($"The option {option} must not be negative; it is {time}.");
    }
}
