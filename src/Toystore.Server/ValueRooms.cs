namespace Toystore.Server;

/// <summary>
/// The memory for large values, shared by all doors. Reads have room of their own: a value holds it until the client has received the
/// value, and writes need not wait for that.
/// </summary>
/// <param name="Writes">The room for values from clients, until they are written.</param>
/// <param name="Reads">The room for values that are sent to clients.</param>
/// <param name="Jobs">The room for large writes to collections, transactions and scripts, while they run.</param>
internal sealed record ValueRooms(ValueRoom Writes, ValueRoom Reads, ValueRoom Jobs)
{
    /// <summary>Creates room for this many bytes of values that are written, and for half as many of those that are read.</summary>
    public ValueRooms(long writesBytesMax, TimeProvider time)
        : this(
            new ValueRoom(writesBytesMax, time),
            new ValueRoom(writesBytesMax / 2, time),
            new ValueRoom(MemoryShares.OfProcess.Jobs, time)
        ) { }
}
