using Toystore.Core.Bytes;
using static Toystore.Core.Logs.LogMessage;

namespace Toystore.Core.Logs;

/// <summary>Encodes what voters send and store (docs/protocols/log.md). Decoded entries are slices of the reader's memory.</summary>
internal static class LogCodec
{
    private const int EntryBytesMin = 2;

    private enum Kind : byte
    {
        Poll,
        Prepare,
        Status,
        Fetch,
        Fetched,
        Append,
        Acknowledged,
        Rejected,
        Outdated,
        TakeOver,
    }

    /// <summary>Returns an upper bound for the length of a message or a write with a piece, in bytes.</summary>
    public static int SizeBound(LogPiece? piece) => 192 + (piece?.Entries.Sum(static entry => entry.Bytes.Length + 40) ?? 0);

    /// <summary>Writes a message.</summary>
    public static void Message(this ByteWriter to, LogMessage message)
    {
        to.Term(message.Term);
        switch (message)
        {
            case Poll poll:
                to.U8((byte)Kind.Poll);
                to.U64(poll.Survey);
                break;
            case Prepare prepare:
                to.U8((byte)Kind.Prepare);
                to.U64(prepare.Survey);
                break;
            case Status status:
                to.U8((byte)Kind.Status);
                to.U64(status.Survey);
                to.Position(status.Last);
                to.U8((byte)status.Trust);
                to.Bool(status.IsTermSynced);
                to.Bool(status.IsLed);
                break;
            case Fetch fetch:
                to.U8((byte)Kind.Fetch);
                to.Extent(fetch.Candidate);
                to.Position(fetch.Target);
                break;
            case Fetched fetched:
                to.U8((byte)Kind.Fetched);
                to.Piece(fetched.Piece);
                break;
            case Append append:
                to.U8((byte)Kind.Append);
                to.Piece(append.Piece);
                to.Long(append.Commit);
                to.Long(append.Round);
                to.U64(append.Verified);
                break;
            case Acknowledged acknowledged:
                to.U8((byte)Kind.Acknowledged);
                to.Long(acknowledged.Synced);
                to.Long(acknowledged.Round);
                to.U64(acknowledged.Life);
                break;
            case Rejected rejected:
                to.U8((byte)Kind.Rejected);
                to.Extent(rejected.Follower);
                to.Long(rejected.Round);
                break;
            case Outdated:
                to.U8((byte)Kind.Outdated);
                break;
            case TakeOver:
                to.U8((byte)Kind.TakeOver);
                break;
            default:
                throw new InvalidOperationException($"unknown message {message}");
        }
    }

    /// <summary>Reads a message.</summary>
    public static LogMessage Message(this ref ByteReader from)
    {
        var term = from.Term();
        return (Kind)from.U8((int)Kind.TakeOver) switch
        {
            Kind.Poll => new Poll(term, from.U64()),
            Kind.Prepare => new Prepare(term, from.U64()),
            Kind.Status => new Status(term, from.U64(), from.Position(), (DiskTrust)from.U8((int)DiskTrust.Lost), from.Bool(), from.Bool()),
            Kind.Fetch => new Fetch(term, from.Extent(), from.Position()),
            Kind.Fetched => new Fetched(term, from.Piece()),
            Kind.Append => new Append(term, from.Piece(), from.Long(), from.Long(), from.U64()),
            Kind.Acknowledged => new Acknowledged(term, from.Long(), from.Long(), from.U64()),
            Kind.Rejected => new Rejected(term, from.Extent(), from.Long()),
            Kind.Outdated => new Outdated(term),
            _ => new TakeOver(term),
        };
    }

    /// <summary>Writes a change of a voter's disk.</summary>
    public static void LogWrite(this ByteWriter to, LogWrite write)
    {
        to.Term(write.Term);
        to.Bool(write.IsLost);
        to.Piece(write.Piece);
    }

    /// <summary>Reads a change of a voter's disk.</summary>
    public static LogWrite LogWrite(this ref ByteReader from) => new(from.Term(), from.Bool(), from.Piece());

    /// <summary>Writes the voters of a log, without <see cref="Logs.Electorate.Copies"/>.</summary>
    public static void Electorate(this ByteWriter to, Electorate electorate)
    {
        to.Number(electorate.Generation);
        to.Number(electorate.UnbrokenSince);
        to.Count(electorate.Former.Length + 1);
        foreach (var (members, needed) in electorate.Groups)
        {
            to.Count(members.Length);
            foreach (var member in members)
            {
                to.U64(member.Value);
            }

            to.Count(needed);
        }
    }

    /// <summary>Reads the voters of a log; null if the bytes name none.</summary>
    public static Electorate? Electorate(this ref ByteReader from)
    {
        var generation = from.Number();
        var unbrokenSince = from.Number();
        var groups = from.Items(from.Count(bytesEach: 10), Group);
        from.Require(groups.Length > 0 && unbrokenSince <= generation);
        return from.HasFailed ? null : new Electorate(generation, groups[0]) { UnbrokenSince = unbrokenSince, Former = [.. groups[1..]] };
    }

    /// <summary>Writes a term.</summary>
    public static void Term(this ByteWriter to, Term term)
    {
        to.Number(term.Generation);
        to.Number(term.Number);
        to.U64(term.Nonce);
    }

    /// <summary>Reads a term.</summary>
    public static Term Term(this ref ByteReader from) => new(from.Number(), from.Number(), from.U64());

    /// <summary>Writes an index, a count or another number that is not negative.</summary>
    public static void Long(this ByteWriter to, long number) => to.Number(checked((ulong)number));

    /// <summary>Reads a number that is not negative.</summary>
    public static long Long(this ref ByteReader from)
    {
        var number = from.Number();
        from.Require(number <= long.MaxValue / 2);
        return from.HasFailed ? 0 : (long)number;
    }

    private static VoterGroup Group(ref ByteReader from)
    {
        var members = from.Items(from.Count(sizeof(ulong)), static (ref each) => new NodeId(each.U64()));
        var needed = from.Number(limit: members.Length + 1);
        from.Require(needed > members.Length / 2);
        return new VoterGroup([.. members], needed);
    }

    private static void Position(this ByteWriter to, LogPosition position)
    {
        to.Term(position.Term);
        to.Long(position.Index);
    }

    private static LogPosition Position(this ref ByteReader from) => new(from.Term(), from.Long());

    private static void Extent(this ByteWriter to, LogExtent extent)
    {
        to.Position(extent.Last);
        to.Long(extent.Shared);
    }

    private static LogExtent Extent(this ref ByteReader from) => new(from.Position(), from.Long());

    // An entry names its term only if that differs from the one before it.
    private static void Piece(this ByteWriter to, LogPiece piece)
    {
        to.Position(piece.Cut);
        to.Position(piece.Previous);
        to.Count(piece.Entries.Count);
        var term = piece.Previous.Term;
        foreach (var entry in piece.Entries)
        {
            to.Bool(entry.Term != term);
            if (entry.Term != term)
            {
                term = entry.Term;
                to.Term(term);
            }

            to.Count(entry.Bytes.Length);
            to.Bytes(entry.Bytes.Span);
        }
    }

    private static LogPiece Piece(this ref ByteReader from)
    {
        var cut = from.Position();
        var previous = from.Position();
        var entries = new LogEntry[from.Count(EntryBytesMin)];
        var term = previous.Term;
        for (var index = 0; index < entries.Length; index++)
        {
            var next = from.Bool() ? from.Term() : term;
            from.Require(next >= term);
            term = next;
            entries[index] = new LogEntry(term, from.Memory(from.Count(bytesEach: 1)));
        }

        from.Require(cut.Index <= previous.Index);
        return new LogPiece(cut, previous, entries);
    }
}
