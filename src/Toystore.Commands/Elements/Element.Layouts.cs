using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Toystore.Core;

namespace Toystore.Commands;

/// <content>The place of an element's bytes: in the object itself up to 128 bytes, and otherwise in an array.</content>
internal abstract partial class Element
{
    private const int BytesOfObject = 40; // the runtime's header, the stamp and the dot
    private const int LengthsBytes = 2;

    /// <summary>Creates an element from copies of its name and its value.</summary>
    public static Element Of(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, UnixTime? expiresAt = null)
    {
        var expiresAtMs = expiresAt is { } moment ? Math.Max(1, moment.Milliseconds) : 0;
        return WordsOf(LengthsBytes + name.Length + value.Length + (expiresAt is null ? 0 : sizeof(long))) switch
        {
            1 => new Small<long>(name, value, expiresAtMs),
            2 => new Small<InlineArray2<long>>(name, value, expiresAtMs),
            3 => new Small<InlineArray3<long>>(name, value, expiresAtMs),
            4 => new Small<InlineArray4<long>>(name, value, expiresAtMs),
            5 => new Small<InlineArray5<long>>(name, value, expiresAtMs),
            6 => new Small<InlineArray6<long>>(name, value, expiresAtMs),
            7 => new Small<InlineArray7<long>>(name, value, expiresAtMs),
            8 => new Small<InlineArray8<long>>(name, value, expiresAtMs),
            <= 10 => new Small<InlineArray10<long>>(name, value, expiresAtMs),
            <= 12 => new Small<InlineArray12<long>>(name, value, expiresAtMs),
            <= 14 => new Small<InlineArray14<long>>(name, value, expiresAtMs),
            <= 16 => new Small<InlineArray16<long>>(name, value, expiresAtMs),
            _ => new Large([.. name, .. value], name.Length, expiresAtMs),
        };
    }

    /// <summary>Pins a copy of the bytes, which is as good since they never change.</summary>
    public sealed override MemoryHandle Pin(int elementIndex = 0) => GetSpan().ToArray().AsMemory(elementIndex).Pin();

    /// <inheritdoc/>
    public sealed override void Unpin() { }

    /// <inheritdoc/>
    protected sealed override void Dispose(bool disposing) { }

    private static int WordsOf(int bytes) => (bytes + sizeof(long) - 1) / sizeof(long);

    // u8 length of the name, and a bit for an expiry | u8 length of name and value | name | value | padding | [i64 expiry]
    private sealed class Small<TWords> : Element
        where TWords : struct
    {
        private const int HasExpiry = 0x80;

        private TWords _words;

        public Small(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, long expiresAtMs)
        {
            var bytes = Bytes;
            bytes[0] = (byte)name.Length;
            bytes[1] = (byte)(name.Length + value.Length);
            name.CopyTo(bytes[LengthsBytes..]);
            value.CopyTo(bytes[(LengthsBytes + name.Length)..]);
            if (expiresAtMs != 0)
            {
                bytes[0] |= HasExpiry;
                BinaryPrimitives.WriteInt64LittleEndian(bytes[^sizeof(long)..], expiresAtMs);
            }
        }

        public override ReadOnlySpan<byte> NameSpan => Bytes.Slice(LengthsBytes, NameLength);

        public override ReadOnlyMemory<byte> Value => CreateMemory(NameLength, Bytes[1] - NameLength);

        public override UnixTime? ExpiresAt =>
            (Bytes[0] & HasExpiry) == 0 ? null : new UnixTime(BinaryPrimitives.ReadInt64LittleEndian(Bytes[^sizeof(long)..]));

        public override int HeapBytes => BytesOfObject + Bytes.Length;

        private Span<byte> Bytes => MemoryMarshal.AsBytes(new Span<TWords>(ref _words));

        private int NameLength => Bytes[0] & ~HasExpiry;

        public override Span<byte> GetSpan() => Bytes.Slice(LengthsBytes, Bytes[1]);
    }

    private sealed class Large(byte[] bytes, int nameLength, long expiresAtMs) : Element
    {
        private const int BytesOfFields = 24;
        private const int BytesOfArray = 24;

        public override ReadOnlySpan<byte> NameSpan => bytes.AsSpan(0, nameLength);

        public override ReadOnlyMemory<byte> Value => bytes.AsMemory(nameLength);

        public override UnixTime? ExpiresAt => expiresAtMs == 0 ? null : new UnixTime(expiresAtMs);

        public override int HeapBytes => BytesOfObject + BytesOfFields + BytesOfArray + (WordsOf(bytes.Length) * sizeof(long));

        public override Span<byte> GetSpan() => bytes;

        protected override bool TryGetArray(out ArraySegment<byte> segment)
        {
            segment = bytes;
            return true;
        }
    }
}
