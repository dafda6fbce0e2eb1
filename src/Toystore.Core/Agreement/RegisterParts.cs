using Toystore.Core.Bytes;
using Toystore.Core.Placement;

namespace Toystore.Core.Agreement;

/// <summary>Reads and writes the parts of the register's messages and states.</summary>
internal static class RegisterParts
{
    /// <summary>The version of a decree's layout.</summary>
    private const byte DecreeVersion = 1;

    public static void Epoch(this ByteWriter writer, Epoch epoch)
    {
        writer.U64(epoch.Lineage);
        writer.U64(epoch.Number);
    }

    public static Epoch Epoch(this ref ByteReader reader) => new(reader.U64(), reader.U64());

    public static void Instance(this ByteWriter writer, Instance instance)
    {
        writer.Epoch(instance.After);
        writer.U64(instance.Fingerprint);
    }

    public static Instance Instance(this ref ByteReader reader) => new(reader.Epoch(), reader.U64());

    public static void Ballot(this ByteWriter writer, Ballot ballot)
    {
        writer.U64(ballot.Number);
        writer.U64(ballot.Proposer.Value);
        writer.U64(ballot.Attempt);
    }

    public static Ballot Ballot(this ref ByteReader reader) => new(reader.U64(), new NodeId(reader.U64()), reader.U64());

    public static void Name(this ByteWriter writer, AcceptorName name)
    {
        writer.U64(name.Node.Value);
        writer.U64(name.Disk.Value);
    }

    public static AcceptorName Name(this ref ByteReader reader) => new(new NodeId(reader.U64()), new DiskId(reader.U64()));

    public static void Decree(this ByteWriter writer, Decree decree)
    {
        writer.U8(DecreeVersion);
        writer.Epoch(decree.Epoch);
        writer.U64(decree.Origin);
        writer.U64(decree.Previous);
        writer.U8((byte)decree.Acceptors.Length);
        foreach (var name in decree.Acceptors)
        {
            writer.Name(name);
        }

        writer.U32((uint)decree.Value.Length);
        writer.Bytes(decree.Value.Span);
    }

    /// <summary>Reads a decree; null, and the reader fails, if it is not valid.</summary>
    public static Decree? Decree(this ref ByteReader reader)
    {
        reader.Require(reader.U8() == DecreeVersion);
        var epoch = reader.Epoch();
        var origin = reader.U64();
        var previous = reader.U64();
        var count = reader.U8();
        reader.Require(count <= Agreement.Decree.AcceptorsMax && epoch.Lineage != 0 && epoch.Number != 0);
        var acceptors = reader.Items(reader.HasFailed ? 0 : count, static (ref ByteReader item) => item.Name());
        var length = reader.U32();
        reader.Require(Agreement.Decree.AreAcceptors(acceptors) && length <= Agreement.Decree.ValueBytesMax);
        var value = reader.Take(reader.HasFailed ? 0 : (int)length);
        return reader.HasFailed ? null : new Decree(epoch, origin, previous, acceptors, value.ToArray());
    }

    /// <summary>Writes a byte that is 1 if there is a decree and 0 if not, then the decree.</summary>
    public static void DecreeOrNone(this ByteWriter writer, Decree? decree)
    {
        writer.Bool(decree is not null);
        if (decree is not null)
        {
            writer.Decree(decree);
        }
    }

    public static Decree? DecreeOrNone(this ref ByteReader reader) => reader.Bool() ? reader.Decree() : null;

    /// <summary>Writes a byte that is 1 if there is a vote and 0 if not, then the vote.</summary>
    public static void VoteOrNone(this ByteWriter writer, Vote? vote)
    {
        writer.Bool(vote is not null);
        if (vote is not null)
        {
            writer.Ballot(vote.Ballot);
            writer.Decree(vote.Decree);
        }
    }

    public static Vote? VoteOrNone(this ref ByteReader reader)
    {
        if (!reader.Bool())
        {
            return null;
        }

        var ballot = reader.Ballot();
        return reader.Decree() is { } decree ? new Vote(ballot, decree) : null;
    }
}
