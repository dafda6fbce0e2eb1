using System.Collections.Immutable;
using Toystore.Core.Bytes;

namespace Toystore.Core.Membership;

/// <summary>
/// The keys of a cluster. The first key seals what a member sends; every key opens what arrives. A key is changed without a gap in three
/// rounds over all members: add the new key everywhere, use it everywhere, remove the old one everywhere. A cluster without keys gets its
/// first one in the same way. Once added, that key opens packets and seals nothing yet. Once used, it seals, and open packets are still
/// accepted. When all members use it, open packets are refused.
/// </summary>
internal sealed record KeyRing
{
    /// <summary>The most keys of a ring. Each key is tried on a packet until one opens it.</summary>
    public const int KeysMax = 4;

    private const byte Version = 1;
    private const byte SealsFlag = 1;
    private const byte AcceptsFlag = 2;

    /// <summary>A ring without keys: everything is sent and accepted unsealed.</summary>
    public static KeyRing Empty { get; } = new();

    /// <summary>The keys, the one in use first.</summary>
    public ImmutableArray<ClusterKey> Keys { get; private init; } = [];

    /// <summary>True (the default) if packets are sealed once there is a key.</summary>
    public bool SealsOutgoing { get; init; } = true;

    /// <summary>
    /// True if unsealed packets are accepted although there is a key: for the time in which not all members have one. False by default.
    /// </summary>
    public bool AcceptsOpen { get; init; }

    /// <summary>
    /// The number of key changes at run time; 0 for the keys of the configuration. A member that was away takes over the keys of a member
    /// with a higher revision.
    /// </summary>
    public ulong Revision { get; init; }

    /// <summary>True if the member seals what it sends.</summary>
    public bool Seals => SealsOutgoing && !Keys.IsEmpty;

    /// <summary>True if the member accepts unsealed packets.</summary>
    public bool TakesOpen => AcceptsOpen || Keys.IsEmpty;

    /// <summary>
    /// Adds a key. The key opens packets, but seals them only if it is the first. Changes nothing if the ring has the key already. False if
    /// the ring is full (<see cref="KeysMax"/>).
    /// </summary>
    public bool Add(ClusterKey key, out KeyRing ring)
    {
        ring = Keys.Contains(key) || Keys.Length == KeysMax ? this : this with { Keys = Keys.Add(key) };
        return ring.Keys.Contains(key);
    }

    /// <summary>Makes a key the one in use. False if the ring does not have it: add it everywhere first.</summary>
    public bool Use(ClusterKey key, out KeyRing ring)
    {
        ring = Keys.Contains(key) ? this with { Keys = Keys.Remove(key).Insert(0, key) } : this;
        return Keys.Contains(key);
    }

    /// <summary>Removes a key. False if the ring does not have it, or if it is the one in use: use another one everywhere first.</summary>
    public bool Remove(ClusterKey key, out KeyRing ring)
    {
        var place = Keys.IndexOf(key);
        var canGo = (place > 0 || (place == 0 && !SealsOutgoing));
        ring =
            !canGo ? this
            : Keys.Length > 1 ? this with { Keys = Keys.Remove(key) }
            : Empty with { Revision = Revision };
        return canGo;
    }

    /// <summary>Finds the key with this <see cref="ClusterKey.Fingerprint"/>; null if there is none.</summary>
    public ClusterKey? Find(string fingerprint) =>
        Keys.FirstOrDefault(key => string.Equals(key.Fingerprint, fingerprint, StringComparison.OrdinalIgnoreCase));

    /// <summary>Takes one step of a key change on a running member. Repeating a step is no error and changes nothing.</summary>
    /// <param name="step">The step.</param>
    /// <param name="key">The key to add; null for every other step.</param>
    /// <param name="fingerprint">The fingerprint of the key to use or remove.</param>
    /// <param name="ring">The ring after the step.</param>
    /// <returns>The reason why the step cannot be taken, in words that come after "n1: "; null if it was taken.</returns>
    public string? Step(KeyStep step, ClusterKey? key, string fingerprint, out KeyRing ring)
    {
        ring = this;
        var known = Find(fingerprint);
        switch (step)
        {
            case KeyStep.Add when key is null:
                return "no key came with it.";
            case KeyStep.Add:
                var before = Keys.IsEmpty ? this with { SealsOutgoing = false, AcceptsOpen = true } : this;
                return before.Add(key, out ring) ? null : $"it has {KeysMax} keys, and that is the limit: remove one first.";
            case KeyStep.Use when known is null:
                return $"it does not have the key {fingerprint}: add it everywhere first.";
            case KeyStep.Use:
                _ = Use(known, out ring);
                ring = ring with { SealsOutgoing = true };
                return null;
            case KeyStep.Close when !Seals:
                return "it does not encrypt its gossip: use the key everywhere first.";
            case KeyStep.Close:
                ring = this with { AcceptsOpen = false };
                return null;
            case KeyStep.Remove:
                return known is null || Remove(known, out ring)
                    ? null
                    : $"the key {fingerprint} is in use there: use another one everywhere first.";
            default:
                return "it does not know that step: it runs an older release.";
        }
    }

    /// <summary>Encodes the ring, secrets included, for the disk or a sealed letter.</summary>
    public byte[] Save()
    {
        var bytes = new byte[11 + Keys.Sum(key => 1 + key.Secret.Length)];
        var writer = new WireWriter(bytes);
        writer.U8(Version);
        writer.U64(Revision);
        writer.U8((byte)((SealsOutgoing ? SealsFlag : 0) | (AcceptsOpen ? AcceptsFlag : 0)));
        writer.U8((byte)Keys.Length);
        foreach (var key in Keys)
        {
            writer.U8((byte)key.Secret.Length);
            writer.Bytes(key.Secret);
        }

        return bytes;
    }

    /// <summary>Decodes what <see cref="Save"/> returned; null for anything else.</summary>
    public static KeyRing? Restore(ReadOnlySpan<byte> saved)
    {
        var reader = new ByteReader(saved);
        var isKnown = reader.U8() == Version;
        var revision = reader.U64();
        var flags = reader.U8();
        var count = reader.U8();
        var ring = Empty with { Revision = revision, SealsOutgoing = (flags & SealsFlag) != 0, AcceptsOpen = (flags & AcceptsFlag) != 0 };
        for (var i = 0; i < count && isKnown; i++)
        {
            isKnown = ClusterKey.TryCreate(reader.Take(reader.U8()), out var key) && ring.Add(key!, out ring);
        }

        return isKnown && !reader.HasFailed && reader.IsAtEnd ? ring : null;
    }

    /// <summary>True if the keys and the switches are the same, whatever the revisions.</summary>
    public bool Equals(KeyRing? other) =>
        other is not null && Keys.SequenceEqual(other.Keys) && SealsOutgoing == other.SealsOutgoing && AcceptsOpen == other.AcceptsOpen;

    /// <inheritdoc/>
    public override int GetHashCode() =>
        HashCode.Combine(Keys.Length, Keys.IsEmpty ? 0 : Keys[0].GetHashCode(), SealsOutgoing, AcceptsOpen);

    /// <summary>Returns the fingerprints of the keys, so that no secret gets into a log.</summary>
    public override string ToString() => Keys.IsEmpty ? "no key" : string.Join(", ", Keys);
}

/// <summary>A step that one member asks of another about its keys. The numbers are those on the wire.</summary>
internal enum KeyStep : byte
{
    /// <summary>Asks for the fingerprints of the member's keys.</summary>
    Tell = 1,

    /// <summary>Adds one more key.</summary>
    Add = 2,

    /// <summary>Seals with this key from now on.</summary>
    Use = 3,

    /// <summary>Refuses open packets from now on. Follows by itself once all members use the first key.</summary>
    Close = 4,

    /// <summary>Removes a key that is not in use.</summary>
    Remove = 5,

    /// <summary>
    /// Asks for the keys themselves, if the member's <see cref="KeyRing.Revision"/> is higher than the asker's. Only in a sealed letter.
    /// </summary>
    Give = 6,
}
