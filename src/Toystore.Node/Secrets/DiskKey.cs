using System.Security.Cryptography;
using Toystore.Storage;

namespace Toystore.Node;

/// <summary>
/// A key under which records are wrapped (encrypted) with AES-256-GCM. A wrapped record has the usual frame with its checksum, which tells
/// damage from a wrong key: a record that has a valid checksum but does not decrypt belongs to another key.
/// <code>
/// 52 | 00 | checksum | nonce, 12 random bytes | tag, 16 bytes | the whole plain record, encrypted; the record's name is associated data
/// </code>
/// </summary>
internal sealed class DiskKey
{
    private const byte Kind = 0x52;
    private const int KeyBytes = 32;
    private const int NonceBytes = 12;
    private const int TagBytes = 16;
    private const int HeadBytes = NonceBytes + TagBytes;

    private readonly byte[] _secret;

    private DiskKey(byte[] secret) => _secret = secret;

    /// <summary>Reads a key from a file that has Base64 of 32 bytes, and nothing else but white space.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">Access to the file is denied.</exception>
    /// <exception cref="CryptographicException">The file holds something else.</exception>
    public static DiskKey Read(string path)
    {
        var secret = new byte[KeyBytes];
        return Convert.TryFromBase64String(File.ReadAllText(path), secret, out var length) && length == KeyBytes
            ? new DiskKey(secret)
            : throw new CryptographicException($"{path} does not hold Base64 of {KeyBytes} bytes.");
    }

    /// <summary>True if a record is wrapped under some key, and not damaged.</summary>
    public static bool IsWrapped(StoreKey place, ReadOnlyMemory<byte> record) =>
        RecordFrame.TryOpen(place, Kind, record, out var flags, out var payload) && flags == 0 && payload.Length >= HeadBytes;

    /// <summary>Returns a record, wrapped under this key.</summary>
    public byte[] Wrap(StoreKey place, ReadOnlySpan<byte> plain)
    {
        var record = new byte[RecordFrame.HeaderLength + HeadBytes + plain.Length];
        var payload = record.AsSpan(RecordFrame.HeaderLength);
        RandomNumberGenerator.Fill(payload[..NonceBytes]);
        using var cipher = new AesGcm(_secret, TagBytes);
        cipher.Encrypt(payload[..NonceBytes], plain, payload[HeadBytes..], payload[NonceBytes..HeadBytes], place.Key.Span);
        RecordFrame.Seal(place, Kind, 0, record);
        return record;
    }

    /// <summary>Returns the plain form of a record that <see cref="IsWrapped"/>; null if it is wrapped under another key.</summary>
    public byte[]? Unwrap(StoreKey place, ReadOnlySpan<byte> record)
    {
        var payload = record[RecordFrame.HeaderLength..];
        var plain = new byte[payload.Length - HeadBytes];
        using var cipher = new AesGcm(_secret, TagBytes);
        try
        {
            cipher.Decrypt(payload[..NonceBytes], payload[HeadBytes..], payload[NonceBytes..HeadBytes], plain, place.Key.Span);
            return plain;
        }
        catch (AuthenticationTagMismatchException)
        {
            return null;
        }
    }
}
