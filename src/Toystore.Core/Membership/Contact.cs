using System.Buffers.Binary;
using Toystore.Core.Bytes;
using Toystore.Core.Placement;

namespace Toystore.Core.Membership;

/// <summary>
/// The state of one member as this node knows it. It has two parts, each of which only grows: the <see cref="Standing"/>, and the facts
/// with the incarnation under which they were published. The parts are merged separately, because an accusation carries no facts: if a
/// member is accused in an incarnation that is new to this node, its facts may be older than its standing.
/// </summary>
internal sealed class Contact(NodeId node)
{
    public NodeId Node { get; } = node;

    public Standing Standing { get; set; }

    public MemberState State => Standing.State;

    /// <summary>The member that reported this one as suspect or dead.</summary>
    public NodeId By { get; set; }

    public Incarnation FactsIncarnation { get; private set; }

    /// <summary>
    /// The facts of the member; null as long as it is known from accusations only. Such a member is in no list, and others are not told of
    /// it.
    /// </summary>
    public MemberFacts? Facts { get; private set; }

    /// <summary>The facts as they arrived, including fields that a later release may have added.</summary>
    public byte[] FactsBytes { get; private set; } = [];

    /// <summary>The digest of the facts.</summary>
    public ulong FactsDigest { get; private set; }

    /// <summary>
    /// A digest of everything that a table row says of the member, except its accuser. The digest is not cryptographic: an attacker can
    /// find other content with the same digest, and so claim to hold the same table when it does not.
    /// </summary>
    public ulong Digest => DigestOf(Node, Standing, FactsDigest);

    /// <summary>The time of the last change of the standing, by the driver's clock.</summary>
    public Instant Since { get; set; }

    /// <summary>The suspicion against the member; present exactly if it is suspect and has facts.</summary>
    public Suspicion? Suspicion { get; set; }

    public bool IsLive => Facts is not null && State is MemberState.Alive or MemberState.Suspect;

    /// <summary>The member's index in <see cref="MemberTable.Live"/> or <see cref="MemberTable.Dead"/>; -1 if it is in neither.</summary>
    public int Place { get; set; } = -1;

    /// <summary>The list that the member is in, live or dead; null if it is in neither.</summary>
    public List<Contact>? List { get; set; }

    public bool IsInProbeOrder { get; set; }

    /// <summary>The number of times that the rumour about the member was told; -1 if there is none to tell.</summary>
    public int Told { get; set; } = -1;

    /// <summary>The previous one among <see cref="Rumours"/> that were told as often.</summary>
    public Contact? Before { get; set; }

    public Contact? After { get; set; }

    /// <summary>The time at which this node last told the member directly of the accusation against it.</summary>
    public Instant AccusedAt { get; set; } = new(long.MinValue / 2);

    /// <summary>The last topology epoch that the member reported.</summary>
    public Epoch Epoch { get; set; }

    /// <summary>
    /// Merges facts into those held. The later incarnation wins. Different facts under the same incarnation come from two processes with
    /// one identity; then the greater bytes win, so that all members agree. Returns false, and changes nothing, if newer facts cannot be
    /// decoded.
    /// </summary>
    public bool TakeFacts(Incarnation incarnation, ReadOnlySpan<byte> bytes, out bool haveChanged)
    {
        haveChanged = false;
        var isSame = bytes.SequenceEqual(FactsBytes);
        if (incarnation < FactsIncarnation || isSame || (incarnation == FactsIncarnation && bytes.SequenceCompareTo(FactsBytes) < 0))
        {
            if (isSame && incarnation > FactsIncarnation)
            {
                FactsIncarnation = incarnation;
            }

            return true;
        }

        if (FactsCodec.Decode(bytes) is not { } facts)
        {
            return false;
        }

        Publish(facts, bytes.ToArray(), incarnation);
        haveChanged = true;
        return true;
    }

    /// <summary>Replaces the facts, without comparing incarnations.</summary>
    public void Publish(MemberFacts facts, byte[] bytes, Incarnation incarnation)
    {
        Facts = facts;
        FactsBytes = bytes;
        FactsDigest = DigestOf(bytes);
        FactsIncarnation = incarnation;
    }

    /// <summary>Computes the <see cref="Digest"/> of a table row.</summary>
    public static ulong DigestOf(in SwimMessage row) => DigestOf(row.Node, row.Standing, DigestOf(row.Facts));

    /// <summary>
    /// Writes the news of the member that others should hear, with its facts only if it is alive. False if the packet has no room for it.
    /// </summary>
    public bool TryWriteRumour(ref WireWriter writer)
    {
        var bytes = State switch
        {
            MemberState.Alive => FactsRoom,
            MemberState.Left => 0,
            _ => Varint.Size(By.Value),
        };
        if (writer.Room < 1 + IdRoom + bytes)
        {
            return false;
        }

        var kind = State switch
        {
            MemberState.Alive => SwimMessageKind.Alive,
            MemberState.Suspect => SwimMessageKind.Suspect,
            MemberState.Dead => SwimMessageKind.Dead,
            MemberState.Left => SwimMessageKind.Left,
            _ => throw new InvariantException($"no such state: {State}"),
        };
        writer.U8((byte)kind);
        WriteId(ref writer);
        if (kind == SwimMessageKind.Alive)
        {
            WriteFacts(ref writer);
        }
        else if (kind != SwimMessageKind.Left)
        {
            writer.Number(By.Value);
        }

        return true;
    }

    /// <summary>The number of bytes that <see cref="WriteRow"/> writes.</summary>
    public int RowBytes => 2 + Varint.Size(By.Value) + IdRoom + FactsRoom;

    /// <summary>Writes everything that this node knows of the member, as a row of a table.</summary>
    public void WriteRow(ref WireWriter writer)
    {
        writer.U8((byte)SwimMessageKind.Row);
        writer.U8((byte)State);
        writer.Number(By.Value);
        WriteId(ref writer);
        WriteFacts(ref writer);
    }

    private static ulong DigestOf(NodeId node, Standing standing, ulong facts) =>
        SplitMix.Mix(SplitMix.Mix(SplitMix.Mix(SplitMix.Mix(node.Value) ^ standing.Incarnation.Value) ^ (ulong)standing.State) ^ facts);

    private static ulong DigestOf(ReadOnlySpan<byte> bytes)
    {
        var digest = (ulong)bytes.Length;
        for (; bytes.Length >= sizeof(ulong); bytes = bytes[sizeof(ulong)..])
        {
            digest = SplitMix.Mix(digest ^ BinaryPrimitives.ReadUInt64LittleEndian(bytes));
        }

        foreach (var last in bytes)
        {
            digest = SplitMix.Mix(digest ^ last);
        }

        return digest;
    }

    private ulong FactsBelow => Standing.Incarnation.Value - FactsIncarnation.Value;

    private int IdRoom => Varint.Size(Node.Value) + Varint.Size(Standing.Incarnation.Value);

    private int FactsRoom => Varint.Size(FactsBelow) + Varint.Size((ulong)FactsBytes.Length) + FactsBytes.Length;

    private void WriteId(ref WireWriter writer)
    {
        writer.Number(Node.Value);
        writer.Number(Standing.Incarnation.Value);
    }

    private void WriteFacts(ref WireWriter writer)
    {
        writer.Number(FactsBelow);
        writer.Number((ulong)FactsBytes.Length);
        writer.Bytes(FactsBytes);
    }
}
