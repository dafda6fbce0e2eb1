using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Toystore.Cli.Moving.Lines;

/// <summary>Writes a line of JSON for each key (docs/redis/moving.md). The line of a collection is written page by page.</summary>
internal sealed class LinesSink : IKeySink
{
    private const int BufferedBytesMax = 1 << 16;

    private readonly NewFile? _file;
    private readonly Stream _output;
    private readonly MoveReport _report;
    private readonly ArrayBufferWriter<byte> _buffer = new();
    private readonly Utf8JsonWriter _json;
    private long _written; // the bytes that have left the buffer
    private long _lineStart;
    private long _bytes; // of the content of the present key

    /// <summary>Writes to a file. A collection that cannot be read to its end gets no line.</summary>
    public LinesSink(NewFile file, MoveReport report)
        : this(file.Stream, report) => _file = file;

    /// <summary>Writes to a pipe. A collection that cannot be read to its end gets a line that says so.</summary>
    public LinesSink(Stream output, MoveReport report)
    {
        _output = output;
        _report = report;
        _json = new Utf8JsonWriter(_buffer, new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });
    }

    /// <inheritdoc/>
    public async ValueTask WriteAsync(KeyPart part, CancellationToken cancellationToken)
    {
        if (part.IsFirst)
        {
            _lineStart = _written + _buffer.WrittenCount;
            _bytes = 0;
        }

        _bytes += part.Bytes;
        KeyLine.Write(_json, part);
        await _json.FlushAsync(cancellationToken);
        if (part is not KeyPart.Page { IsLast: false })
        {
            _buffer.Write("\n"u8);
            _json.Reset();
        }

        if (_buffer.WrittenCount > BufferedBytesMax || part is KeyPart.Broken)
        {
            await DrainAsync(cancellationToken);
        }

        if (part is KeyPart.Broken broken)
        {
            _report.LeaveOut(broken.Reason, broken.Name);
            _file?.Stream.SetLength(_written = _lineStart);
        }
        else if (part is not KeyPart.Page { IsLast: false })
        {
            _report.Tally.Done(_bytes);
        }
    }

    /// <inheritdoc/>
    public async ValueTask CompleteAsync(CancellationToken cancellationToken)
    {
        await DrainAsync(cancellationToken);
        await _output.FlushAsync(cancellationToken);
        _file?.Commit();
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _file?.Dispose();
        return _json.DisposeAsync();
    }

    private async ValueTask DrainAsync(CancellationToken cancellationToken)
    {
        await _output.WriteAsync(_buffer.WrittenMemory, cancellationToken);
        _written += _buffer.WrittenCount;
        _buffer.ResetWrittenCount();
    }
}
