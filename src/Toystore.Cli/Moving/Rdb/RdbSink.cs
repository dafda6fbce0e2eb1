using Toystore.Commands.Streams;

namespace Toystore.Cli.Moving.Rdb;

/// <summary>
/// Writes an RDB file of version 10, which Redis reads from 7.0 on, of keys in <see cref="RedisForm"/>. Collections get the plain
/// encodings, and Redis packs them as it loads. Their sizes come first in the file and are known last, so they are filled in afterwards,
/// and the checksum is made by reading the file at the end.
/// </summary>
internal sealed class RdbSink : IKeySink
{
    private readonly NewFile _file;
    private readonly MoveReport _report;
    private readonly RdbOutput _output;
    private OpenCollection _open = new(0, 0);

    /// <summary>Begins the file.</summary>
    public RdbSink(NewFile file, MoveReport report)
    {
        (_file, _report, _output) = (file, report, new RdbOutput(file.Stream));
        _output.Bytes("REDIS0010"u8);
        _output.Code(RdbCode.Database);
        _output.Length(0);
    }

    /// <inheritdoc/>
    public ValueTask WriteAsync(KeyPart part, CancellationToken cancellationToken)
    {
        switch (part)
        {
            case KeyPart.Values { All: [var value] }:
                Begin(RdbCode.String, part.Name, value.ExpiresAt);
                _output.String(value.Bytes.Span);
                _report.Tally.Done(part.Bytes);
                break;
            case KeyPart.Page page:
                Write(page);
                break;
            case KeyPart.Broken broken:
                _file.Stream.SetLength(_open.Start);
                _report.LeaveOut(broken.Reason, broken.Name);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(part));
        }

        return default;
    }

    /// <inheritdoc/>
    public async ValueTask CompleteAsync(CancellationToken cancellationToken)
    {
        _output.Code(RdbCode.End);
        _file.Stream.Position = 0;
        var (buffer, checksum) = (new byte[1 << 20], 0UL);
        while (await _file.Stream.ReadAsync(buffer, cancellationToken) is > 0 and var count)
        {
            checksum = Crc64.Add(checksum, buffer.AsSpan(0, count));
        }

        _output.Integer((long)checksum);
        _file.Commit();
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _file.Dispose();
        return default;
    }

    private void Begin(RdbCode code, ReadOnlyMemory<byte> name, DateTimeOffset? expiresAt)
    {
        if (expiresAt is { } moment)
        {
            _output.Code(RdbCode.ExpiryMilliseconds);
            _output.Integer(moment.ToUnixTimeMilliseconds());
        }

        _output.Code(code);
        _output.String(name.Span);
    }

    private void Write(KeyPart.Page page)
    {
        var (file, elements) = (_file.Stream, page.Elements);
        var nodes = page.Type == CollectionType.Stream ? elements.Chunk(RdbStreams.NodeEntriesMax).ToList() : null;
        var size = nodes?.Count ?? elements.Count;
        if (page.IsFirst)
        {
            var start = file.Position;
            Begin(CodeOf(page.Type), page.Name, page.ExpiresAt);
            _open = new OpenCollection(start, file.Position)
            {
                FirstId = nodes is [[var first, ..], ..] ? StreamState.IdOf(first) : default,
            };
            (page.IsLast ? (Action<long>)_output.Length : _output.WideLength)(size);
        }

        (_open.Size, _open.Elements, _open.Bytes) = (_open.Size + size, _open.Elements + elements.Count, _open.Bytes + page.Bytes);
        nodes?.ForEach(node => RdbStreams.WriteNode(_output, node));
        foreach (var element in nodes is null ? elements : [])
        {
            _output.String((page.Type == CollectionType.List ? element.Value : element.Name).Span);
            if (page.Type == CollectionType.Hash)
            {
                _output.String(element.Value.Span);
            }
            else if (page.Type == CollectionType.SortedSet)
            {
                _output.Integer(BitConverter.DoubleToInt64Bits(element.Score));
            }
        }

        if (page.Stream is { } stream)
        {
            RdbStreams.WriteState(_output, stream, _open.Elements, _open.FirstId);
        }

        if (page is { IsLast: true, IsFirst: false })
        {
            file.Position = _open.SizeAt;
            _output.WideLength(_open.Size);
            file.Seek(0, SeekOrigin.End);
        }

        if (page.IsLast)
        {
            _report.Tally.Done(_open.Bytes);
        }
    }

    private static RdbCode CodeOf(CollectionType type) =>
        type switch
        {
            CollectionType.Hash => RdbCode.Hash,
            CollectionType.Set => RdbCode.Set,
            CollectionType.SortedSet => RdbCode.SortedSet,
            CollectionType.List => RdbCode.List,
            CollectionType.Stream => RdbCode.StreamWithFigures,
            _ => throw new ArgumentOutOfRangeException(nameof(type)),
        };

    // The collection that is being written: the offsets of its record and of its size, which for a stream is the number of nodes.
    private sealed record OpenCollection(long Start, long SizeAt)
    {
        public StreamId FirstId { get; init; }

        public long Size { get; set; }

        public long Elements { get; set; }

        public long Bytes { get; set; }
    }
}
