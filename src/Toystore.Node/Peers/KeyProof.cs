using System.Security.Cryptography;
using Toystore.Core.Membership;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Peers;

/// <summary>The proof that one side of a connection has the cluster's keys. It reveals none of them.</summary>
/// <remarks>
/// A proof has a tag for each key of its sender: an HMAC-SHA256 of both hellos. Each hello has a fresh nonce, so a recorded proof fits no
/// other connection, and the hellos name both nodes, so it cannot be passed on to a third. Each side derives its own HMAC key from a
/// cluster key, so a proof that is sent back to its maker is worthless. One shared key is enough, as during a rotation.
/// <para>A proof says who opened a connection. Only TLS protects the frames after it.</para>
/// </remarks>
/// <param name="prover">The side that gave the proof.</param>
/// <param name="hellos">The hellos of the connection.</param>
/// <param name="tags">The tags as they arrived.</param>
internal sealed class KeyProof(ConnectionSide prover, HelloPair hellos, byte[][] tags)
{
    /// <summary>The length of a tag.</summary>
    public const int TagBytes = HMACSHA256.HashSizeInBytes;

    /// <summary>Returns the tags with which one side proves its keys.</summary>
    public static byte[][] Tags(ConnectionSide prover, HelloPair hellos, KeyRing ring)
    {
        var transcript = new FrameWriter();
        transcript.Hello(hellos.Caller);
        transcript.Hello(hellos.Answerer);
        var purpose = prover == ConnectionSide.Caller ? "toystore peer caller"u8 : "toystore peer answerer"u8;
        Span<byte> derived = stackalloc byte[TagBytes];
        var tags = new byte[ring.Keys.Length][];
        for (var i = 0; i < tags.Length; i++)
        {
            HKDF.DeriveKey(HashAlgorithmName.SHA256, ring.Keys[i].Secret, derived, salt: [], purpose);
            tags[i] = HMACSHA256.HashData(derived, transcript.Written.Span);
        }

        return tags;
    }

    /// <summary>True if the other side has proved at least one key of a ring.</summary>
    public bool ProvesKeyOf(KeyRing ring) =>
        Tags(prover, hellos, ring).Any(expected => tags.Any(tag => CryptographicOperations.FixedTimeEquals(tag, expected)));
}

/// <summary>The two sides of a connection.</summary>
internal enum ConnectionSide
{
    /// <summary>The node that has connected.</summary>
    Caller,

    /// <summary>The node that has accepted the connection.</summary>
    Answerer,
}

/// <summary>The hellos of one connection.</summary>
internal sealed record HelloPair(Hello Caller, Hello Answerer)
{
    /// <summary>True if both sides have a key, so that each sends a <see cref="KeyProof"/>.</summary>
    public bool HasProofs => Caller.HasKey && Answerer.HasKey;

    /// <summary>
    /// True if the caller takes the answerer for a member, but the answerer has another cluster id. Both sides prove their keys before they
    /// refuse each other, which tells a first node that has lost its disk that the caller is no stranger.
    /// </summary>
    public bool IsForeignCall => HasProofs && Caller.Cluster != Answerer.Cluster && Caller.Expected == Answerer.Node;
}
