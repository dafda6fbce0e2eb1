using Toystore.Server.Access;

namespace Toystore.Server.Resp;

/// <summary>
/// Connects callers in this process to the Redis endpoint. Their requests take the path of any client's, with its rights, limits and audit
/// log.
/// </summary>
internal sealed class LocalRedis(IServiceProvider services)
{
    /// <summary>The endpoint behind the node's Redis port. Without such a port, one that serves only these connections.</summary>
    public Lazy<RespDoor> Door { get; set; } = new(() => services.CreateRespDoor(null));

    /// <summary>Opens a connection that is logged in as a caller.</summary>
    public LocalConnection Connect(Caller caller) => new(Door.Value, caller);
}
