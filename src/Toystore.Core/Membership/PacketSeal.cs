using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Toystore.Core.Membership;

/// <summary>
/// The envelope of packets, of tables and of letters about keys.
/// <code>
///  0        1      2            18                30                  n - 16
///  +--------+------+------------+-----------------+-------------------+--------+
///  | version| form | cluster id | nonce           | body, AES-GCM     | tag    |    forms 1 and 3
///  | u8 = 1 | u8   | 16         | 12              |                   | 16     |
///  +--------+------+------------+-----------------+-------------------+--------+
///  | u8 = 1 | u8   | 16         | body                     | u32 CRC-32C of     |    forms 0 and 2
///  |        |      |            |                          | all before, n - 4  |
///  +--------+------+------------+--------------------------+--------------------+
/// </code>
/// Forms 0 and 2 are open; forms 1 and 3 are sealed with a key of the cluster. Forms 2 and 3 are letters (<see cref="KeyOrder"/>), forms 0
/// and 1 everything else. The first 18 bytes are associated data, so that nothing can be moved to another cluster or form. The nonce is 96
/// random bits. Among 2^32 packets under one key, two have the same nonce with a probability of 2^-33, so change the key before that (1,000
/// members at rest send as many in 25 days). The checksum detects damaged packets; it does not stop an attacker.
/// <para>
/// A seal protects against anybody without a key: they learn no more than the cluster id, sizes and times, and can change nothing. A seal
/// does not protect against anybody with a key, who can speak in the name of any member. Nor does it prevent replays, but these do little.
/// Stale news is dropped (incarnations). An ack counts only for the probe that now waits for its number, and only from an expected sender,
/// so that a replayed one cannot make a dead member alive. A replayed ping costs one ack; a replayed ping-req costs one ping and one
/// answer, to the address that the copy comes from. An accusation replayed within its incarnation is refuted once, for good.
/// </para>
/// <para>Not thread-safe: one thread at a time.</para>
/// </summary>
internal sealed class PacketSeal
{
    private const byte Version = 1;
    private const byte OpenForm = 0;
    private const byte SealedForm = 1;
    private const byte LetterForms = 2;
    private const int HeadBytes = 18;
    private const int NonceBytes = 12;
    private const int TagBytes = 16;
    private const int ChecksumBytes = 4;
    private const int OnStackBytesMax = 2048;

    private readonly Action<Span<byte>> _fillNonce;

    // Not disposed of: keys change so rarely that the handles' finalizers are enough.
    private readonly AesGcm[] _ciphers;

    /// <param name="cluster">The id of the cluster.</param>
    /// <param name="keys">The keys of the cluster.</param>
    /// <param name="fillNonce">Fills 12 bytes with random bits that nobody can guess and that never repeat, not even after a restart:
    /// <see cref="RandomNumberGenerator.Fill"/>.</param>
    public PacketSeal(ClusterId cluster, KeyRing keys, Action<Span<byte>> fillNonce)
    {
        Cluster = cluster;
        Keys = keys;
        _fillNonce = fillNonce;
        _ciphers = [.. keys.Keys.Select(key => new AesGcm(key.Secret, TagBytes))];
    }

    /// <summary>The id of the cluster.</summary>
    public ClusterId Cluster { get; }

    /// <summary>The keys of the cluster.</summary>
    public KeyRing Keys { get; }

    /// <summary>The number of bytes that the envelope adds to a body.</summary>
    public int Overhead => BodyStart + (Keys.Seals ? TagBytes : ChecksumBytes);

    /// <summary>The position of the body in a packet.</summary>
    internal int BodyStart => Keys.Seals ? HeadBytes + NonceBytes : HeadBytes;

    /// <summary>Returns a packet with this body.</summary>
    public byte[] Seal(ReadOnlySpan<byte> body)
    {
        var packet = new byte[body.Length + Overhead];
        body.CopyTo(packet.AsSpan(BodyStart));
        SealInPlace(packet);
        return packet;
    }

    /// <summary>Seals a packet in place. Its body must be at <see cref="BodyStart"/>, with room for the rest around it.</summary>
    internal void SealInPlace(Span<byte> packet) => Close(packet, Keys.Seals ? SealedForm : OpenForm, cipher: 0);

    /// <summary>Returns a letter with this body.</summary>
    /// <param name="body">The content of the letter.</param>
    /// <param name="key">The index in <see cref="Keys"/> of the key that seals the letter; -1 for an open letter.</param>
    internal byte[] SealLetter(ReadOnlySpan<byte> body, int key)
    {
        var isSealed = key >= 0;
        var (start, end) = isSealed ? (HeadBytes + NonceBytes, TagBytes) : (HeadBytes, ChecksumBytes);
        var letter = new byte[start + body.Length + end];
        body.CopyTo(letter.AsSpan(start));
        Close(letter, (byte)(LetterForms | (isSealed ? SealedForm : OpenForm)), key);
        return letter;
    }

    /// <summary>Opens a packet.</summary>
    /// <param name="packet">The bytes that arrived, which may be anything.</param>
    /// <param name="room">Room for the body, as long as the packet.</param>
    /// <param name="body">The body, if the packet was opened; in <paramref name="room"/> or in the packet.</param>
    /// <param name="cluster">The cluster id that the packet names; none if that could not be read.</param>
    public SealVerdict Open(ReadOnlySpan<byte> packet, Span<byte> room, out ReadOnlySpan<byte> body, out ClusterId cluster)
    {
        var verdict = Open(packet, room, OpenForm, out body, out cluster, out var key);
        return verdict == SealVerdict.Opened && key < 0 && !Keys.TakesOpen ? SealVerdict.NotSealed : verdict;
    }

    /// <summary>Opens a letter, even an open one that this ring does not trust.</summary>
    /// <param name="letter">The bytes that arrived, which may be anything.</param>
    /// <param name="body">The body, if the letter was opened.</param>
    /// <param name="key">The index in <see cref="Keys"/> of the key that opened the letter; -1 for an open letter, which anybody may have
    /// written.</param>
    internal SealVerdict OpenLetter(ReadOnlySpan<byte> letter, out byte[] body, out int key)
    {
        var verdict = Open(letter, new byte[letter.Length], LetterForms, out var opened, out _, out key);
        body = opened.ToArray();
        return verdict;
    }

    private void Close(Span<byte> packet, byte form, int cipher)
    {
        var head = packet[..HeadBytes];
        head[0] = Version;
        head[1] = form;
        Invariant.Require(Cluster.Value.TryWriteBytes(head[2..], bigEndian: true, out _), "a head has room for a cluster id");
        if ((form & SealedForm) == 0)
        {
            BinaryPrimitives.WriteUInt32LittleEndian(packet[^ChecksumBytes..], Crc32C.Of(packet[..^ChecksumBytes]));
            return;
        }

        var nonce = packet.Slice(HeadBytes, NonceBytes);
        _fillNonce(nonce);
        var body = packet[(HeadBytes + NonceBytes)..^TagBytes];
        _ciphers[cipher].Encrypt(nonce, body, body, packet[^TagBytes..], head);
    }

    private SealVerdict Open(
        ReadOnlySpan<byte> packet,
        Span<byte> room,
        byte forms,
        out ReadOnlySpan<byte> body,
        out ClusterId cluster,
        out int key
    )
    {
        body = default;
        cluster = default;
        key = -1;
        if (packet.Length < HeadBytes)
        {
            return SealVerdict.Malformed;
        }

        if (packet[0] != Version)
        {
            return SealVerdict.OtherVersion;
        }

        cluster = new ClusterId(new Guid(packet.Slice(2, 16), bigEndian: true));
        if (cluster != Cluster)
        {
            return SealVerdict.ForeignCluster;
        }

        var form = packet[1] ^ forms;
        if (form == OpenForm && packet.Length >= HeadBytes + ChecksumBytes)
        {
            if (BinaryPrimitives.ReadUInt32LittleEndian(packet[^ChecksumBytes..]) != Crc32C.Of(packet[..^ChecksumBytes]))
            {
                return SealVerdict.Malformed;
            }

            body = packet[HeadBytes..^ChecksumBytes];
            return SealVerdict.Opened;
        }

        if (form != SealedForm || packet.Length < HeadBytes + NonceBytes + TagBytes)
        {
            return SealVerdict.Malformed;
        }

        var plain = room[..(packet.Length - HeadBytes - NonceBytes - TagBytes)];
        for (key = 0; key < _ciphers.Length; key++)
        {
            if (Opens(_ciphers[key], packet, plain))
            {
                body = plain;
                return SealVerdict.Opened;
            }
        }

        plain.Clear();
        return SealVerdict.NoKeyOpens;
    }

    // The platform's Decrypt throws when the tag does not match, and anybody can send such packets. In counter mode, encrypting the
    // ciphertext returns the plaintext; encrypting that once more yields the tag that the packet should have.
    private static bool Opens(AesGcm cipher, ReadOnlySpan<byte> packet, Span<byte> plain)
    {
        var head = packet[..HeadBytes];
        var nonce = packet.Slice(HeadBytes, NonceBytes);
        var hidden = packet[(HeadBytes + NonceBytes)..^TagBytes];
        byte[]? rented = null;
        var again =
            hidden.Length <= OnStackBytesMax ? stackalloc byte[OnStackBytesMax] : rented = ArrayPool<byte>.Shared.Rent(hidden.Length);
        Span<byte> tag = stackalloc byte[TagBytes];
        cipher.Encrypt(nonce, hidden, plain, tag, head);
        cipher.Encrypt(nonce, plain, again[..plain.Length], tag, head);
        if (rented is not null)
        {
            ArrayPool<byte>.Shared.Return(rented);
        }

        return CryptographicOperations.FixedTimeEquals(tag, packet[^TagBytes..]);
    }
}

/// <summary>The result of opening a packet.</summary>
internal enum SealVerdict
{
    /// <summary>Opened: the body can be read.</summary>
    Opened,

    /// <summary>Too short, of an unknown form, or open and damaged.</summary>
    Malformed,

    /// <summary>Written by a release with another packet format.</summary>
    OtherVersion,

    /// <summary>Sent by another cluster.</summary>
    ForeignCluster,

    /// <summary>Open, although this node accepts sealed packets only.</summary>
    NotSealed,

    /// <summary>Sealed with a key that this node does not have, damaged, or forged.</summary>
    NoKeyOpens,
}
