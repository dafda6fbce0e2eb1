using System.Buffers;
using Toystore.Calls;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Core.Bytes;
using Toystore.Core.Healing;
using Toystore.Core.Logs;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Core.Voting;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;

namespace Toystore.Node.Running;

/// <summary>A record to load, and the position that an owner needs to answer for it (see <see cref="Node.Copies.Positions"/>).</summary>
internal readonly record struct WantedRecord(Key Key, long Needed);

/// <summary>A slot whose keys are to be listed, and the position that an owner needs for that.</summary>
internal readonly record struct WantedSlot(Slot Slot, long Needed);

/// <summary>A request to an owner about the log. All but <see cref="Deliver"/> come from the leader.</summary>
internal abstract record OwnerRequest
{
    private OwnerRequest() { }

    private enum Kind : byte
    {
        Store,
        Report,
        Read,
        ReadNames,
        ReadElements,
        Deliver,
        ReadVotes,
    }

    /// <summary>Decodes a request; null if the bytes are malformed.</summary>
    public static OwnerRequest? Decode(ReadOnlyMemory<byte> bytes)
    {
        var from = new ByteReader(bytes);
        OwnerRequest request = (Kind)from.U8((int)Kind.ReadVotes) switch
        {
            Kind.Store => new Store(from.Items(from.Count(bytesEach: 7), RecordPart.Read), from.Bool())
            {
                Cuts = from.Bool() ? SlotNumbers.Read(ref from) : null,
            },
            Kind.Report => new Report(from.Epoch()),
            Kind.Read => new Read(from.Items(from.Count(bytesEach: 4), ReadWanted)),
            Kind.ReadNames => new ReadNames(
                from.Items(from.Count(bytesEach: 3), static (ref each) => new WantedSlot(each.Slot(), each.Long()))
            ),
            Kind.ReadElements => new ReadElements(ReadWanted(ref from), from.Counted()),
            Kind.Deliver => Deliver.Instance,
            _ => new ReadVotes(VotePlaces.Read(ref from)),
        };
        return from.IsWhole ? request : null;
    }

    /// <summary>Encodes the request.</summary>
    public ReadOnlyMemory<byte> Encode()
    {
        var bytes = new ArrayBufferWriter<byte>(256 + ((this as Store)?.Parts.Sum(static part => part.Bytes.Length + 24) ?? 0));
        var to = new ByteWriter(bytes);
        switch (this)
        {
            case Store store:
                to.U8((byte)Kind.Store);
                to.Count(store.Parts.Count);
                foreach (var part in store.Parts)
                {
                    part.Write(to);
                }

                to.Bool(store.IsRepeated);
                to.Bool(store.Cuts is not null);
                store.Cuts?.Write(to);
                break;
            case Report report:
                to.U8((byte)Kind.Report);
                to.Epoch(report.Epoch);
                break;
            case Read read:
                to.U8((byte)Kind.Read);
                to.Count(read.Records.Count);
                foreach (var record in read.Records)
                {
                    Write(to, record);
                }

                break;
            case ReadNames names:
                to.U8((byte)Kind.ReadNames);
                to.Count(names.Slots.Count);
                foreach (var (slot, needed) in names.Slots)
                {
                    to.U16(slot.Index);
                    to.Long(needed);
                }

                break;
            case ReadElements elements:
                to.U8((byte)Kind.ReadElements);
                Write(to, elements.Collection);
                to.Counted(elements.From.Span);
                break;
            case Deliver:
                to.U8((byte)Kind.Deliver);
                break;
            case ReadVotes votes:
                to.U8((byte)Kind.ReadVotes);
                VotePlaces.Write(to, votes.After);
                break;
        }

        return bytes.WrittenMemory;
    }

    private static WantedRecord ReadWanted(ref ByteReader from) => new(from.Key(), from.Long());

    private static void Write(ByteWriter to, WantedRecord record)
    {
        to.Key(record.Key);
        to.Long(record.Needed);
    }

    /// <summary>Brings committed records. <paramref name="IsRepeated"/>: true if the owner may skip those up to its positions.</summary>
    public sealed record Store(IReadOnlyList<RecordPart> Parts, bool IsRepeated) : OwnerRequest
    {
        /// <summary>The numbers up to which the log no longer has the slots' records; null if the owner has been told.</summary>
        public SlotNumbers? Cuts { get; init; }
    }

    /// <summary>Asks the owner to save its positions, and to report them if it follows this very topology.</summary>
    public sealed record Report(Epoch Epoch) : OwnerRequest;

    /// <summary>Asks for records.</summary>
    public sealed record Read(IReadOnlyList<WantedRecord> Records) : OwnerRequest;

    /// <summary>Asks for the hashes of the keys in some slots.</summary>
    public sealed record ReadNames(IReadOnlyList<WantedSlot> Slots) : OwnerRequest;

    /// <summary>Asks for the element records of a collection, from a key on.</summary>
    public sealed record ReadElements(WantedRecord Collection, ReadOnlyMemory<byte> From) : OwnerRequest;

    /// <summary>Asks the owner to bring the log the versions that it has from outside it, and to answer afterwards.</summary>
    public sealed record Deliver : OwnerRequest
    {
        /// <summary>The only instance.</summary>
        public static readonly Deliver Instance = new();
    }

    /// <summary>Asks for the next page of the votes that a release without the log has stored (<see cref="OldVotes"/>).</summary>
    public sealed record ReadVotes(StoreKey? After) : OwnerRequest;
}

/// <summary>The answer to an <see cref="OwnerRequest"/>.</summary>
internal abstract record OwnerAnswer
{
    private OwnerAnswer() { }

    private enum Kind : byte
    {
        Stored,
        Reported,
        Copies,
        Names,
        Elements,
        Undelivered,
        Unable,
        Votes,
    }

    /// <summary>Decodes an answer; null if the bytes are malformed.</summary>
    public static OwnerAnswer? Decode(ReadOnlyMemory<byte> bytes)
    {
        var from = new ByteReader(bytes);
        OwnerAnswer answer = (Kind)from.U8((int)Kind.Votes) switch
        {
            Kind.Stored => new Stored(from.Bool(), from.Bool(), from.U64(), from.Bool()),
            Kind.Reported => new Reported(SlotNumbers.Read(ref from)),
            Kind.Copies => new Copies(from.Items(from.Count(bytesEach: 1), static (ref each) => each.Bool() ? each.Container() : null)),
            Kind.Elements => new Elements(from.Items(from.Count(bytesEach: 4), RecordPart.ReadRecord), from.Counted()),
            Kind.Names => new Names(from.Items(from.Count(bytesEach: 1), static (ref each) => each.Bool() ? ReadHashes(ref each) : null)),
            Kind.Undelivered => new Undelivered(from.Slots()),
            Kind.Votes => new Votes(ReadVotes(ref from), from.Slots(), VotePlaces.Read(ref from)),
            _ => Unable.Instance,
        };
        return from.IsWhole ? answer : null;
    }

    /// <summary>Encodes the answer.</summary>
    public ReadOnlyMemory<byte> Encode()
    {
        var bytes = new ArrayBufferWriter<byte>();
        var to = new ByteWriter(bytes);
        switch (this)
        {
            case Stored stored:
                to.U8((byte)Kind.Stored);
                to.Bool(stored.IsDone);
                to.Bool(stored.IsFull);
                to.U64(stored.Life);
                to.Bool(stored.HasGaps);
                break;
            case Reported reported:
                to.U8((byte)Kind.Reported);
                reported.Positions.Write(to);
                break;
            case Copies copies:
                to.U8((byte)Kind.Copies);
                to.Count(copies.Each.Count);
                foreach (var copy in copies.Each)
                {
                    to.Bool(copy is not null);
                    if (copy is not null)
                    {
                        to.Container(copy);
                    }
                }

                break;
            case Elements elements:
                to.U8((byte)Kind.Elements);
                to.Count(elements.Records.Count);
                foreach (var (key, container) in elements.Records)
                {
                    RecordPart.WriteRecord(to, key, container);
                }

                to.Counted(elements.Next.Span);
                break;
            case Names names:
                to.U8((byte)Kind.Names);
                to.Count(names.Each.Count);
                foreach (var hashes in names.Each)
                {
                    WriteHashes(to, hashes);
                }

                break;
            case Undelivered undelivered:
                to.U8((byte)Kind.Undelivered);
                to.Slots(undelivered.Slots);
                break;
            case Votes votes:
                to.U8((byte)Kind.Votes);
                WriteVotes(to, votes.Each);
                to.Slots(votes.Vouched);
                VotePlaces.Write(to, votes.Next);
                break;
            default:
                to.U8((byte)Kind.Unable);
                break;
        }

        return bytes.WrittenMemory;
    }

    private static (Slot, SlotVote)[] ReadVotes(ref ByteReader from)
    {
        var codec = new VoteCodec();
        return from.Items(from.Count(bytesEach: 5), (ref each) => (each.Slot(), codec.Read(ref each)));
    }

    private static void WriteVotes(ByteWriter to, IReadOnlyList<(Slot, SlotVote)> votes)
    {
        var codec = new VoteCodec();
        to.Count(votes.Count);
        foreach (var (slot, vote) in votes)
        {
            to.U16(slot.Index);
            codec.Write(to, vote);
        }
    }

    private static uint[] ReadHashes(ref ByteReader from) => from.Items(from.Count(sizeof(uint)), static (ref each) => each.U32());

    private static void WriteHashes(ByteWriter to, uint[]? hashes)
    {
        to.Bool(hashes is not null);
        if (hashes is not null)
        {
            to.Count(hashes.Length);
            foreach (var hash in hashes)
            {
                to.U32(hash);
            }
        }
    }

    /// <summary>The outcome of storing records.</summary>
    /// <param name="IsDone">True if they are synced.</param>
    /// <param name="IsFull">True if the disk has only its reserve left.</param>
    /// <param name="Life">A number that changes whenever the owner restarts or loses positions, and so needs all records again.</param>
    /// <param name="HasGaps">See <see cref="Node.Copies.Positions.HasGaps"/>.</param>
    public sealed record Stored(bool IsDone, bool IsFull, ulong Life, bool HasGaps) : OwnerAnswer;

    /// <summary>The positions that the owner's disk has.</summary>
    public sealed record Reported(SlotNumbers Positions) : OwnerAnswer;

    /// <summary>The copies of the first records; null for each that the owner cannot answer for.</summary>
    public sealed record Copies(IReadOnlyList<Container?> Each) : OwnerAnswer;

    /// <summary>Element records, and the key from which to go on; empty at the end.</summary>
    public sealed record Elements(IReadOnlyList<(Key Key, Container Container)> Records, ReadOnlyMemory<byte> Next) : OwnerAnswer;

    /// <summary>The hashes of each slot's records, up to <see cref="KnownNames.RecordsMax"/>; null where the owner cannot answer.</summary>
    public sealed record Names(IReadOnlyList<uint[]?> Each) : OwnerAnswer;

    /// <summary>The slots in which the log may still lack a version that the owner had when it was asked.</summary>
    public sealed record Undelivered(SlotSet Slots) : OwnerAnswer;

    /// <summary>A page of the votes that a release without the log has stored.</summary>
    /// <param name="Each">The votes.</param>
    /// <param name="Vouched">The slots of which the owner has lost nothing.</param>
    /// <param name="Next">The record after which to go on; null at the end.</param>
    public sealed record Votes(IReadOnlyList<(Slot Slot, SlotVote Vote)> Each, SlotSet Vouched, StoreKey? Next) : OwnerAnswer;

    /// <summary>The owner is behind, has lost something, or cannot use its disk.</summary>
    public sealed record Unable : OwnerAnswer
    {
        /// <summary>The only instance.</summary>
        public static readonly Unable Instance = new();
    }
}

/// <summary>Encodes the place from which a scan of votes goes on.</summary>
file static class VotePlaces
{
    public static StoreKey? Read(ref ByteReader from) => from.Bool() ? new StoreKey(StoreArea.Votes, from.Slot(), from.Key()) : null;

    public static void Write(ByteWriter to, StoreKey? place)
    {
        to.Bool(place is not null);
        if (place is { } known)
        {
            to.U16(known.Slot.Index);
            to.Key(known.Key);
        }
    }
}
