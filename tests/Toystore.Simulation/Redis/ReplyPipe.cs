using System.Buffers;
using System.Globalization;
using System.IO.Pipelines;
using System.Text;
using Toystore.Commands;

namespace Toystore.Simulation.Redis;

/// <summary>The bytes that a node writes to a Redis client, which parses them as RESP2 as soon as they are flushed.</summary>
/// <param name="take">Takes each whole reply.</param>
internal sealed class ReplyPipe(Action<Reply> take) : PipeWriter
{
    private readonly ArrayBufferWriter<byte> _unflushed = new();
    private ReadOnlyMemory<byte> _unparsed;

    public override bool CanGetUnflushedBytes => true;

    public override long UnflushedBytes => _unflushed.WrittenCount;

    public override Memory<byte> GetMemory(int sizeHint = 0) => _unflushed.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => _unflushed.GetSpan(sizeHint);

    public override void Advance(int bytes) => _unflushed.Advance(bytes);

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        Flush();
        return default;
    }

    public override void CancelPendingFlush() { }

    public override void Complete(Exception? exception = null) => Flush();

    private void Flush()
    {
        byte[] arrived = [.. _unparsed.Span, .. _unflushed.WrittenSpan];
        _unflushed.ResetWrittenCount();
        _unparsed = arrived;
        var rest = _unparsed;
        while (Parse(ref rest) is { } reply)
        {
            _unparsed = rest;
            take(reply);
        }
    }

    // Returns null if the bytes end before the reply does.
    private static Reply? Parse(ref ReadOnlyMemory<byte> bytes)
    {
        var end = bytes.Span.IndexOf("\r\n"u8);
        if (end < 0)
        {
            return null;
        }

        var line = Encoding.Latin1.GetString(bytes.Span[..end]);
        bytes = bytes[(end + 2)..];
        return line switch
        {
            "$-1" => Reply.Null.Instance,
            "*-1" => Reply.NullArray.Instance,
            ['+', .. var text] => new Reply.Simple(text),
            ['-', .. var text] => ErrorOf(text),
            [':', .. var number] => new Reply.Integer(long.Parse(number, CultureInfo.InvariantCulture)),
            ['$', .. var length] => ParseBulk(ref bytes, int.Parse(length, CultureInfo.InvariantCulture)),
            ['*', .. var count] => ParseArray(ref bytes, int.Parse(count, CultureInfo.InvariantCulture)),
            _ => throw new InvalidOperationException($"No reply begins with \"{line}\"."),
        };
    }

    private static Reply.Error ErrorOf(string text) =>
        new(text) { Cause = text.StartsWith("UNKNOWN ", StringComparison.Ordinal) ? ErrorCause.Unknown : null };

    private static Reply.Bulk? ParseBulk(ref ReadOnlyMemory<byte> bytes, int length)
    {
        if (bytes.Length < length + 2)
        {
            return null;
        }

        if (!bytes.Span[length..].StartsWith("\r\n"u8))
        {
            throw new InvalidOperationException($"A string does not end after its {length} bytes.");
        }

        var bulk = new Reply.Bulk(bytes[..length]);
        bytes = bytes[(length + 2)..];
        return bulk;
    }

    private static Reply.Array? ParseArray(ref ReadOnlyMemory<byte> bytes, int count)
    {
        var items = new List<Reply>();
        while (items.Count < count && Parse(ref bytes) is { } item)
        {
            items.Add(item);
        }

        return items.Count == count ? new Reply.Array(items) : null;
    }
}
