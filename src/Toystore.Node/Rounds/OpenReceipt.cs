using System.Buffers.Binary;
using Toystore.Commands;
using Toystore.Core.Versions;
using Toystore.Node.Copies;
using Toystore.Node.Jobs;

namespace Toystore.Node.Rounds;

/// <summary>
/// The record of a <see cref="Receipt"/> in a round. Its value is the u64 number of the last batch, and then its replies as
/// <see cref="JobCodec"/> writes them. An empty list of replies means that the batch is <em>void</em>: it has not run, and never
/// will. Nothing after the number means that it has run, but its replies were not kept.
/// </summary>
/// <param name="stored">The record as it was read.</param>
internal sealed class OpenReceipt(Container stored)
{
    private static readonly ReadOnlyMemory<byte> NoReplies = JobCodec.Encode([]);

    private long _number = ValueOf(stored) is { IsEmpty: false } value ? BinaryPrimitives.ReadInt64LittleEndian(value.Span) : 0;
    private ReadOnlyMemory<byte> _replies = ValueOf(stored) is { IsEmpty: false } value ? value[sizeof(long)..] : default;

    /// <summary>The receipt that the round has to store; null if the record stays as it is.</summary>
    public Receipt? Changed { get; private set; }

    /// <summary>True unless the batch has run, is void, or was followed by another.</summary>
    public bool Admits(Receipt receipt) => receipt.Number > _number;

    /// <summary>Notes that a batch has run. <paramref name="replies"/>: empty if they are too large to keep.</summary>
    public void Set(Receipt receipt, ReadOnlyMemory<byte> replies)
    {
        Changed = receipt;
        _number = receipt.Number;
        _replies = replies;
    }

    /// <summary>Makes a batch void unless it has run. Returns its encoded replies as a string, or a null if they are not known.</summary>
    public Reply Settle(Receipt receipt)
    {
        if (Admits(receipt))
        {
            Set(receipt, NoReplies);
        }

        return receipt.Number == _number && !_replies.IsEmpty ? new Reply.Bulk(_replies) : Reply.Null.Instance;
    }

    /// <summary>Returns the write of <see cref="Changed"/>. Its kind keeps it out of listings and counts, like an element.</summary>
    public PlannedWrite ToWrite(bool keepsReplies)
    {
        var replies = keepsReplies || _replies.Span.SequenceEqual(NoReplies.Span) ? _replies.Span : default;
        var bytes = new byte[sizeof(long) + replies.Length];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, _number);
        replies.CopyTo(bytes.AsSpan(sizeof(long)));
        var write = new ClientWrite(
            new Value(bytes, null, Changed!.ExpiresAt),
            stored.Context,
            Coverage.Read,
            RequestId: null,
            Above: default
        );
        return new PlannedWrite(Changed.Key, write with { Kind = ValueKind.Element });
    }

    private static ReadOnlyMemory<byte> ValueOf(Container record) =>
        record.LastWrite is { Kind: ValueKind.Element, Value.Length: >= sizeof(long) } last ? last.Value : default;
}
