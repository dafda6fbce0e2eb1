using Toystore.Core.Bytes;

namespace Toystore.Core.Membership;

/// <summary>
/// The kinds of messages that follow the head of a packet. The numbers are those on the wire. Ids, incarnations and lengths have variable
/// length (<see cref="WireWriter.Number"/>); an incarnation of facts is written as its distance below the member's incarnation.
/// </summary>
internal enum SwimMessageKind : byte
{
    /// <summary>A ping: u32 sequence, target. A member with another id does not answer, because the address has changed hands.</summary>
    Ping = 1,

    /// <summary>The answer to a ping, by the target or by a helper for it: u32 sequence.</summary>
    Ack = 2,

    /// <summary>A helper's message that it got the request, and has heard nothing from the target so far: u32 sequence.</summary>
    Nack = 3,

    /// <summary>A request to ping a target on the sender's behalf: u32 sequence, target, u16 milliseconds until a nack.</summary>
    PingRequest = 4,

    /// <summary>News that a member is alive: member, incarnation, incarnation of the facts, length, facts.</summary>
    Alive = 5,

    /// <summary>News that a member is suspect: member, incarnation, accuser.</summary>
    Suspect = 6,

    /// <summary>News that a member is dead: member, incarnation, accuser.</summary>
    Dead = 7,

    /// <summary>News that a member has left: member, incarnation. No accuser, because only the member itself says so.</summary>
    Left = 8,

    /// <summary>A row of a table: u8 state, accuser, then as <see cref="Alive"/>.</summary>
    Row = 9,

    /// <summary>A digest in place of a table's rows: u64 sum over all rows (<see cref="Contact.Digest"/>).</summary>
    Digest = 10,
}

/// <summary>One message, as read from a packet; valid as long as the packet is.</summary>
internal readonly ref struct SwimMessage
{
    public SwimMessageKind Kind { get; init; }

    public uint Sequence { get; init; }

    /// <summary>The member that the message is about.</summary>
    public NodeId Node { get; init; }

    public Standing Standing { get; init; }

    /// <summary>The accuser; 0 in what a member says of itself.</summary>
    public NodeId By { get; init; }

    public Incarnation FactsIncarnation { get; init; }

    /// <summary>The encoded facts; empty if there are none.</summary>
    public ReadOnlySpan<byte> Facts { get; init; }

    public TimeSpan NackAfter { get; init; }

    /// <summary>The digest of a whole table.</summary>
    public ulong Digest { get; init; }

    /// <summary>Reads the next message of a packet; false if the bytes are not a valid message.</summary>
    public static bool TryRead(ref ByteReader reader, out SwimMessage message)
    {
        var kind = (SwimMessageKind)reader.U8();
        message = kind switch
        {
            SwimMessageKind.Ping => new SwimMessage
            {
                Kind = kind,
                Sequence = reader.U32(),
                Node = new NodeId(reader.Number()),
            },
            SwimMessageKind.Ack or SwimMessageKind.Nack => new SwimMessage { Kind = kind, Sequence = reader.U32() },
            SwimMessageKind.PingRequest => new SwimMessage
            {
                Kind = kind,
                Sequence = reader.U32(),
                Node = new NodeId(reader.Number()),
                NackAfter = TimeSpan.FromMilliseconds(reader.U16()),
            },
            SwimMessageKind.Alive => News(ref reader, kind, MemberState.Alive, default),
            SwimMessageKind.Suspect => Absence(ref reader, kind, MemberState.Suspect),
            SwimMessageKind.Dead => Absence(ref reader, kind, MemberState.Dead),
            SwimMessageKind.Left => Absence(ref reader, kind, MemberState.Left),
            SwimMessageKind.Row => News(ref reader, kind, (MemberState)reader.U8(), new NodeId(reader.Number())),
            SwimMessageKind.Digest => new SwimMessage { Kind = kind, Digest = reader.U64() },
            _ => default,
        };
        return !reader.HasFailed
            && message.Kind != 0
            && message.Standing.State <= MemberState.Left
            && message.FactsIncarnation <= message.Standing.Incarnation;
    }

    private static SwimMessage Absence(ref ByteReader reader, SwimMessageKind kind, MemberState state) =>
        new()
        {
            Kind = kind,
            Node = new NodeId(reader.Number()),
            Standing = new Standing(new Incarnation(reader.Number()), state),
            By = state == MemberState.Left ? default : new NodeId(reader.Number()),
        };

    private static SwimMessage News(ref ByteReader reader, SwimMessageKind kind, MemberState state, NodeId by)
    {
        var node = new NodeId(reader.Number());
        var incarnation = reader.Number();
        var below = reader.Number();
        return new SwimMessage
        {
            Kind = kind,
            By = by,
            Node = node,
            Standing = new Standing(new Incarnation(incarnation), state),
            FactsIncarnation = new Incarnation(incarnation - below),
            Facts = reader.Take((int)Math.Min(reader.Number(), int.MaxValue)),
        };
    }
}
