using System.Buffers.Binary;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Node.Jobs;

/// <summary>
/// Names the record in which a leader stores the replies of a batch, as part of the batch's proposal. If the leader is lost, the sender
/// asks the next one for that record, and so learns whether the batch has run (docs/protocols/atomic.md, rule 14).
/// </summary>
/// <param name="Key">The key of the record. The batches of one sender's queue share it, since they are sent one at a time.</param>
/// <param name="Number">The time at which the batch was sent, in microseconds since 1970. It grows with each batch.</param>
internal sealed record Receipt(Key Key, long Number)
{
    private const int NameBytes = 9;
    private static readonly TimeSpan ValidFor = TimeSpan.FromMinutes(5);

    /// <summary>The slot of the record.</summary>
    public Slot Slot => Slot.Of(Key);

    /// <summary>True if the key and the number are valid for a receipt.</summary>
    public bool IsSound => IsKey(Key) && Number > 0 && Number < NumberOf(DateTimeOffset.MaxValue - (3 * ValidFor));

    /// <summary>The expiry of the record: long after any leader has ceased to take the batch, whatever the skew of their clocks.</summary>
    public DateTimeOffset ExpiresAt => SentAt + (2 * ValidFor);

    /// <summary>
    /// The only reply to a batch that <see cref="IsTooOld"/>. No job can produce this reply, since none may use the receipt's key.
    /// </summary>
    public Reply TooOld => new Reply.Needs([Key]);

    private DateTimeOffset SentAt => DateTimeOffset.UnixEpoch.AddTicks(Number * TimeSpan.TicksPerMicrosecond);

    /// <summary>Returns the key of a sender's receipts in a slot.</summary>
    public static Key KeyOf(Slot slot, ulong sender)
    {
        Span<byte> name = stackalloc byte[NameBytes];
        BinaryPrimitives.WriteUInt64BigEndian(name, sender);
        name[^1] = 0; // stored receipts may have 1 here
        return ElementKeys.OfSlot(slot, name);
    }

    /// <summary>True for the key of a receipt.</summary>
    public static bool IsKey(Key key) => ElementKeys.NameInSlot(key.Span).Length == NameBytes;

    /// <summary>Returns the number that stands for a moment.</summary>
    public static long NumberOf(DateTimeOffset moment) => (moment - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;

    /// <summary>
    /// Returns the job that asks for the receipt of its batch. If the batch has not run yet, the leader ensures that it never will.
    /// </summary>
    public static Job ToAsk() => new([Words.Of(NodeCommands.Receipt).Kept()]) { IsStrict = true };

    /// <summary>True if the record that would stop the batch may have expired.</summary>
    public bool IsTooOld(DateTimeOffset now) => now - SentAt > ValidFor;

    /// <summary>True for <see cref="TooOld"/>, which tells the sender that its clock is far behind.</summary>
    public bool IsRefusedAsTooOld(Reply reply) => reply is Reply.Needs([var key]) && key == Key;
}
