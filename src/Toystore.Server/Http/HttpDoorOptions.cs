using Microsoft.AspNetCore.Http;
using Toystore.Core;
using Toystore.Server.Access;

namespace Toystore.Server.Http;

/// <summary>Options of Toystore's HTTP API. Register them as a singleton, or leave them out for the defaults.</summary>
public sealed record HttpDoorOptions
{
    /// <summary>
    /// The largest value that is accepted, in bytes: 1..1 GiB, 16 MiB by default. Larger ones are answered with 413, before the body is
    /// read if the client announces its length.
    /// </summary>
    public int ValueBytesMax { get; init; } = 16 * 1024 * 1024;

    /// <summary>
    /// The memory for large values (over 64 KiB) that are being received, all together, in bytes. Values that are being sent get half as
    /// much in addition. 256 MiB by default, or an eighth of the memory that the process may use if that is less. When it is used up,
    /// requests wait up to 2 s, and are then answered with 429. A single value is always accepted.
    /// </summary>
    public long BodiesBytesMax { get; init; } = MemoryBudgets.OfProcess.ClientValues;

    /// <summary>The memory for large values, if several endpoints share it; null for memory of the HTTP endpoint's own.</summary>
    internal ValueMemoryPools? Rooms { get; init; }

    /// <summary>The test whether a key is local.</summary>
    internal Predicate<Key> IsLocal { get; init; } = static _ => false;

    /// <summary>
    /// True if clients on other machines may read and change the cluster's keys. False by default: anyone who can reach the API could lock
    /// all members out of their own cluster, and keys would cross the network unencrypted. Set it only behind a proxy that authenticates
    /// clients and encrypts.
    /// </summary>
    public bool KeysFromElsewhere { get; init; }

    /// <summary>
    /// True if clients on other machines may change the cluster: its members, and its topology by force. False by default. Set it only
    /// behind a proxy that authenticates clients.
    /// </summary>
    public bool ChangesFromElsewhere { get; init; }

    /// <summary>
    /// True if the application decides who reaches this API and the console, so that every client may do everything. False by default:
    /// clients need a token or a user. Both are middleware, so a fallback policy guards them, but <c>RequireAuthorization</c> does not.
    /// </summary>
    public bool TrustsClients { get; init; }

    /// <summary>The access control; null for the application's.</summary>
    internal EndpointAccess? Access { get; init; }

    /// <summary>True if <c>GET /{key}</c> and <c>POST /</c> work as in the first Toystore, which is the default.</summary>
    public bool OriginalRoutes { get; init; } = true;

    /// <summary>The timeout of a request of several steps that names none: the node's own default.</summary>
    internal TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The handler of <c>GET /metrics</c>. Null by default: the path is then like any other.</summary>
    public RequestDelegate? Metrics { get; init; }
}
