using Toystore.Commands;

namespace Toystore.Node.Running;

/// <summary>
/// The state of a Redis client that affects how its requests are routed. The client's operations keep their order.
/// </summary>
internal class ClientState
{
    /// <summary>The number of owners that must answer a read; null for the cluster's setting.</summary>
    public int? R { get; set; }

    /// <summary>The number of copies that a write needs; null for the cluster's setting.</summary>
    public int? W { get; set; }

    /// <summary>True if the client is gone, and reads no more replies. Any thread may read it.</summary>
    public bool HasLeft
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Counts a key that a plain read has looked up.</summary>
    public virtual void CountLookup(bool isFound) { }

    /// <summary>True if a request only reads, and names a key that the client watches (see <see cref="Operation.IsStrict"/>).</summary>
    public virtual bool ReadsWatched(StoreCommand command, Words request) => false;
}
