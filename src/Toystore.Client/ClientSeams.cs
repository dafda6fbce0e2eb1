using System.Net;

namespace Toystore.Client;

/// <summary>The client's ways to the outside world, beside its clock. A test replaces them to run it on one thread, from a seed.</summary>
internal sealed record ClientSeams
{
    /// <summary>The real network, resolver and thread pool.</summary>
    public static readonly ClientSeams Real = new();

    /// <summary>Creates a pool of HTTP connections; null for real sockets.</summary>
    public Func<HttpMessageHandler>? CreateHandler { get; init; }

    /// <summary>Finds the addresses of a host name.</summary>
    public Func<string, CancellationToken, Task<IPAddress[]>> LookUp { get; init; } = Dns.GetHostAddressesAsync;

    /// <summary>Runs work in the background; null for the thread pool.</summary>
    public Action<Action>? Schedule { get; init; }

    /// <summary>The source of the order in which the client prefers owners; null for a random one.</summary>
    public Random? Random { get; init; }
}
