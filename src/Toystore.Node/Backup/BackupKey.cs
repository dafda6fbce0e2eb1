using System.Buffers.Binary;
using System.IO.Compression;
using System.Security.Cryptography;

namespace Toystore.Node.Backup;

/// <summary>
/// The key of backups, and the sealed form of their bytes: compressed, and encrypted with AES-256-GCM if there is a key. Each file has a
/// key of its own, derived from its salt. The salt also gives every file a name that no other file ever has.
/// <code>
/// "TSB1" | salt, 16 random bytes | u32 length of the plain bytes | tag, 16 bytes; zeros without a key | Brotli
/// </code>
/// </summary>
/// <param name="secret">The 32 bytes of the key; null for backups that are not encrypted.</param>
internal sealed class BackupKey(byte[]? secret)
{
    private const int KeyBytes = 32;
    private const int TagBytes = 16;
    private const int TagAt = 4 + 16 + 4;
    private const int HeadBytes = TagAt + TagBytes;

    /// <summary>No key.</summary>
    public static BackupKey None { get; } = new(null);

    /// <summary>The name of the key, which tells nothing about it; null for none.</summary>
    public string? Fingerprint => secret is null ? null : Convert.ToHexStringLower(Derive("fingerprint"u8), 0, 8);

    private static ReadOnlySpan<byte> Magic => "TSB1"u8;

    /// <summary>Reads a key from a file that has Base64 of 32 bytes. Without a path there is no key.</summary>
    /// <exception cref="BackupException">The file cannot be used.</exception>
    public static BackupKey Read(string? path)
    {
        const string Remedy = "A backup needs the key that it was made with; `openssl rand -base64 32` makes one for new backups.";
        try
        {
            var bytes = new byte[KeyBytes];
            return path is null ? None
                : path.Length == 0 ? throw new BackupException("The path of the backup key is empty. Give a file, or leave the key out.")
                : Convert.TryFromBase64String(File.ReadAllText(path), bytes, out var length) && length == KeyBytes ? new BackupKey(bytes)
                : throw new BackupException($"The backup key in {path} is not Base64 of {KeyBytes} bytes. {Remedy}");
        }
        catch (Exception problem) when (problem is (IOException and not BackupException) or UnauthorizedAccessException)
        {
            throw new BackupException($"The backup key cannot be read: {problem.Message} {Remedy}", problem);
        }
    }

    /// <summary>Returns the signature of a text that is stored in the clear; null without a key.</summary>
    public string? Sign(ReadOnlySpan<byte> text) =>
        secret is null ? null : Convert.ToHexStringLower(HMACSHA256.HashData(Derive("signature"u8), text));

    /// <summary>Returns the sealed form of bytes.</summary>
    public ReadOnlyMemory<byte> Seal(ReadOnlySpan<byte> plain)
    {
        var all = GC.AllocateUninitializedArray<byte>(HeadBytes + BrotliEncoder.GetMaxCompressedLength(plain.Length));
        var head = all.AsSpan(0, HeadBytes);
        Core.Invariant.Require(BrotliEncoder.TryCompress(plain, all.AsSpan(HeadBytes), out var length, 1, 22), "there is room to compress");
        head.Clear();
        Magic.CopyTo(head);
        RandomNumberGenerator.Fill(head[4..20]);
        BinaryPrimitives.WriteInt32LittleEndian(head[20..], plain.Length);
        using var cipher = CipherOf(head);
        cipher?.Encrypt(stackalloc byte[12], all.AsSpan(HeadBytes, length), all.AsSpan(HeadBytes, length), head[TagAt..]);
        return all.AsMemory(0, HeadBytes + length);
    }

    /// <summary>Returns the plain form of sealed bytes, which it overwrites; null if they are not sealed with this key.</summary>
    public byte[]? Open(Span<byte> all)
    {
        if (all.Length < HeadBytes || !all.StartsWith(Magic) || BinaryPrimitives.ReadUInt32LittleEndian(all[20..]) is > 1 << 30)
        {
            return null;
        }

        try
        {
            using var cipher = CipherOf(all);
            cipher?.Decrypt(stackalloc byte[12], all[HeadBytes..], all[TagAt..HeadBytes], all[HeadBytes..]);
        }
        catch (AuthenticationTagMismatchException)
        {
            return null;
        }

        var plain = GC.AllocateUninitializedArray<byte>(BinaryPrimitives.ReadInt32LittleEndian(all[20..]));
        return BrotliDecoder.TryDecompress(all[HeadBytes..], plain, out var length) && length == plain.Length ? plain : null;
    }

    // Each derived key encrypts only one file, so a nonce of zeros is safe.
    private AesGcm? CipherOf(ReadOnlySpan<byte> head) => secret is null ? null : new AesGcm(Derive(head[..TagAt]), TagBytes);

    private byte[] Derive(ReadOnlySpan<byte> purpose) => HKDF.Expand(HashAlgorithmName.SHA256, secret!, KeyBytes, purpose.ToArray());
}
