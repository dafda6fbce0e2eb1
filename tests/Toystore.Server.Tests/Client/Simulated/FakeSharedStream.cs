using System.Buffers;
using System.Buffers.Binary;
using Toystore.Calls;
using Toystore.Core.Bytes;

namespace Toystore.Tests.Client.Simulated;

/// <summary>The client's end of an upgraded connection, whose frames a <see cref="FakeNode"/> answers.</summary>
internal sealed class FakeSharedStream : Stream
{
    private const int HeaderBytes = 8;

    private readonly FakeConnection _connection;
    private readonly Queue<byte[]> _arrived = [];
    private TaskCompletionSource? _reading;

    public FakeSharedStream(FakeConnection connection)
    {
        _connection = connection;
        connection.Broke += WakeReader;
        connection.AskToClose = () => Reply(0, new SharedReply.Closing());
    }

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (_arrived.Count == 0 && !_connection.IsClosed)
        {
            _reading = new TaskCompletionSource();
            await _reading.Task;
        }

        var frame = _arrived.Count > 0 ? _arrived.Dequeue() : [];
        frame.CopyTo(buffer);
        return frame.Length;
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        ObjectDisposedException.ThrowIf(_connection.IsClosed, this);
        while (!buffer.IsEmpty)
        {
            var length = BinaryPrimitives.ReadInt32LittleEndian(buffer.Span);
            var number = BinaryPrimitives.ReadUInt32LittleEndian(buffer.Span[sizeof(int)..]);
            var call = CallCodec.Read(buffer.Slice(HeaderBytes, length).ToArray());
            _connection.ToNode(call is null ? null : FakeNode.KeyOf(call), call is { Try.IsRepeat: true }, () =>
                _ = AnswerAsync(number, call)
            );
            buffer = buffer[(HeaderBytes + length)..];
        }

        return default;
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Flush() { }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        _connection.Close();
        SynchronizationContext.Current?.Post(_ => WakeReader(), null);
        base.Dispose(disposing);
    }

    private async Task AnswerAsync(uint number, SharedCall? call)
    {
        _connection.Running++;
        Reply(number, call is null ? new SharedReply.SendAlone() : await _connection.Node.AnswerAsync(call));
        _connection.Running--;
    }

    private void Reply(uint number, SharedReply reply)
    {
        var buffer = new ArrayBufferWriter<byte>();
        var to = new ByteWriter(buffer);
        to.U32(0);
        to.U32(number);
        ReplyCodec.Write(to, reply);
        var frame = buffer.WrittenSpan.ToArray();
        BinaryPrimitives.WriteInt32LittleEndian(frame, frame.Length - HeaderBytes);
        _connection.ToClient(() =>
        {
            _arrived.Enqueue(frame);
            WakeReader();
        });
    }

    private void WakeReader() => _reading?.TrySetResult();
}
