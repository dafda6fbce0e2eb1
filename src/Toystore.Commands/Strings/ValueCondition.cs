using System.Globalization;
using System.IO.Hashing;
using System.Text;

namespace Toystore.Commands;

/// <summary>
/// A comparison with the present string of a key: <c>IFEQ value</c>, <c>IFNE value</c>, <c>IFDEQ digest</c> or <c>IFDNE digest</c>.
/// </summary>
/// <param name="WantsEqual">True if the condition holds for a match.</param>
/// <param name="IsOfDigest">True if the operand is a digest.</param>
/// <param name="Operand">The value or the digest.</param>
internal readonly record struct ValueCondition(bool WantsEqual, bool IsOfDigest, ReadOnlyMemory<byte> Operand)
{
    private const int DigestLength = 16;

    /// <summary>Reads the condition whose word stands at an index; null if there is none.</summary>
    public static ValueCondition? At(Words request, int index) =>
        index + 1 >= request.Count ? null
        : request.Is(index, "IFEQ"u8) ? new(WantsEqual: true, IsOfDigest: false, request[index + 1])
        : request.Is(index, "IFNE"u8) ? new(WantsEqual: false, IsOfDigest: false, request[index + 1])
        : request.Is(index, "IFDEQ"u8) ? new(WantsEqual: true, IsOfDigest: true, request[index + 1])
        : request.Is(index, "IFDNE"u8) ? new(WantsEqual: false, IsOfDigest: true, request[index + 1])
        : null;

    /// <summary>Returns the digest of a string: its XXH3 hash of 64 bits, in hexadecimal.</summary>
    public static string DigestOf(ReadOnlySpan<byte> value) => XxHash3.HashToUInt64(value).ToString("x16", CultureInfo.InvariantCulture);

    /// <summary>True if the condition holds for a string. A key that does not exist equals nothing.</summary>
    /// <exception cref="CommandException">The digest has a wrong length.</exception>
    public bool HoldsFor(Value? value) => WantsEqual == (value is { } there && Matches(there.Bytes.Span));

    private bool Matches(ReadOnlySpan<byte> value) =>
        !IsOfDigest ? value.SequenceEqual(Operand.Span)
        : Operand.Length == DigestLength ? Ascii.EqualsIgnoreCase(Operand.Span, DigestOf(value))
        : throw new CommandException($"ERR must be exactly {DigestLength} hexadecimal characters");
}
