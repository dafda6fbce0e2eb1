using System.Text;
using Toystore.Commands.Rdb;
using Toystore.Commands.Streams;

namespace Toystore.Cli.Moving.Rdb;

/// <summary>
/// Writes an RDB file of keys in <see cref="RedisForm"/>. Its version and the sizes of collections come first and are known last, so they
/// are filled in afterwards, and the checksum is made by reading the file at the end.
/// </summary>
internal sealed class RdbSink : IKeySink
{
    private readonly NewFile _file;
    private readonly MoveReport _report;
    private readonly RdbOutput _output;
    private readonly bool _isForValkey;
    private OpenCollection _open = new(default, 0, 0);
    private int _database;
    private bool _hasFieldExpiry;

    /// <summary>Begins the file. Redis and Valkey encode expiring fields differently; without those, both read either file.</summary>
    public RdbSink(NewFile file, MoveReport report, bool isForValkey = false)
    {
        _isForValkey = isForValkey;
        _file = file;
        _report = report;
        _output = new RdbOutput(file.Stream);
        WriteHeader();
        _output.Code(RdbCode.Database);
        _output.Length(0);
    }

    private RdbCode ExpiringHash => _isForValkey ? RdbCode.ValkeyExpiringHash : RdbCode.ExpiringHash;

    /// <inheritdoc/>
    public ValueTask WriteAsync(KeyPart part, CancellationToken cancellationToken)
    {
        if (part.Database != _database)
        {
            _output.Code(RdbCode.Database);
            _output.Length(_database = part.Database);
        }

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
        WriteHeader();
        _file.Stream.Position = 0;
        var buffer = new byte[1 << 20];
        var checksum = 0UL;
        while (await _file.Stream.ReadAsync(buffer, cancellationToken) is > 0 and var count)
        {
            checksum = Crc64.Add(checksum, buffer.AsSpan(0, count));
        }

        _output.Integer((long)checksum);
        _file.Commit();
        if (_hasFieldExpiry && !_isForValkey)
        {
            _report.Remark("The file has hash fields that expire, so it needs Redis 7.4 or later. For Valkey, export with --valkey.");
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _file.Dispose();
        return default;
    }

    private void WriteHeader()
    {
        var header =
            !_hasFieldExpiry ? $"REDIS{RdbValues.Version:d4}"
            : _isForValkey ? $"VALKEY{RdbValues.VersionOfValkey:d3}"
            : $"REDIS{RdbValues.VersionOfFieldExpiry:d4}";
        _output.Bytes(Encoding.ASCII.GetBytes(header));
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
        var file = _file.Stream;
        var elements = page.Elements;
        var hasExpiring = page.Type == CollectionType.Hash && elements.Any(static field => field.ExpiresAt is not null);
        var code = hasExpiring ? ExpiringHash : RdbValues.CodeOf(page.Type, hasExpiring: false);
        var size = RdbValues.SizeOf(code, elements.Count);
        _hasFieldExpiry |= hasExpiring;
        if (page.IsFirst)
        {
            Open(page, code, page.IsLast ? size : null);
        }
        else if (hasExpiring && _open.Code != code)
        {
            Reopen(page);
        }

        _open.Size += size;
        _open.Elements += elements.Count;
        _open.Bytes += page.Bytes;
        RdbValues.Write(_output, _open.Code, elements);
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

    // `size`: null if it is filled in later.
    private void Open(KeyPart.Page page, RdbCode code, int? size)
    {
        var start = _file.Stream.Position;
        Begin(code, page.Name, page.ExpiresAt);
        RdbValues.WriteStart(_output, code);
        _open = new OpenCollection(code, start, _file.Stream.Position)
        {
            FirstId = page is { Type: CollectionType.Stream, Elements: [var first, ..] } ? StreamState.IdOf(first) : default,
        };
        (size is null ? (Action<long>)_output.WideLength : _output.Length)(size ?? 0);
    }

    // The first field that expires has come after some pages, which are written again in the encoding that has expiries.
    private void Reopen(KeyPart.Page page)
    {
        var file = _file.Stream;
        var before = _open;
        using var spool = NewFile.Scratch();
        file.Position = before.SizeAt;
        _output.WideLength(before.Size);
        file.Position = before.SizeAt;
        file.CopyTo(spool);
        file.SetLength(before.Start);
        spool.Position = 0;
        Open(page, ExpiringHash, size: null);
        RdbValues.Write(_output, _open.Code, new RdbCollection(new RdbInput(spool, ReadLimits.ValueBytesMax), RdbCode.Hash).Elements());
        _open.Size = before.Size;
        _open.Elements = before.Elements;
        _open.Bytes = before.Bytes;
    }

    // The collection that is being written: the offsets of its record and of its size, which for a stream is the number of nodes.
    private sealed record OpenCollection(RdbCode Code, long Start, long SizeAt)
    {
        public StreamId FirstId { get; init; }

        public long Size { get; set; }

        public long Elements { get; set; }

        public long Bytes { get; set; }
    }
}
