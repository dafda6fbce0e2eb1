using System.IO.Compression;

namespace Toystore.Cli.Moving;

/// <summary>
/// Unpacks gzip. <see cref="GZipStream"/> takes a truncated file for a complete one, and then skips its checksum. But a gzip file may have
/// several members, so a known one is appended to the input: its content comes out only if the member before it has ended properly.
/// </summary>
internal static class Gzip
{
    private static readonly byte[] EndMark = [.. "end of the gzip file"u8];

    /// <summary>Returns a stream of the unpacked bytes, followed by a mark for <see cref="Finish"/>.</summary>
    public static Stream Open(Stream packed)
    {
        using var member = new MemoryStream();
        using (var writer = new GZipStream(member, CompressionMode.Compress))
        {
            writer.Write(EndMark);
        }

        return new GZipStream(new Followed(packed, member.ToArray()), CompressionMode.Decompress);
    }

    /// <summary>Removes the mark from a copy of all that <see cref="Open"/> gave.</summary>
    /// <exception cref="InvalidDataException">The mark is missing: the file was truncated or damaged.</exception>
    public static void Finish(Stream copy)
    {
        var tail = new byte[Math.Min(EndMark.Length, copy.Length)];
        copy.Position = copy.Length - tail.Length;
        copy.ReadExactly(tail);
        copy.SetLength(tail.AsSpan().SequenceEqual(EndMark) ? copy.Length - tail.Length : throw new InvalidDataException());
    }

    private sealed class Followed(Stream first, ReadOnlyMemory<byte> rest) : Stream
    {
        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => false;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public override int Read(byte[] buffer, int offset, int count)
        {
            var length = first.Read(buffer, offset, count);
            if (length == 0)
            {
                length = Math.Min(count, rest.Length);
                rest[..length].CopyTo(buffer.AsMemory(offset));
                rest = rest[length..];
            }

            return length;
        }

        public override void Flush() { }

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
    }
}
