using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Node.Copies;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Changes;

/// <summary>
/// This node's <see cref="Acceptor"/>, with its state on the disk. It handles one request at a time, and syncs the new state to the disk
/// before it answers. The disk has an id, and gets another one when it may have lost or forgotten something.
/// </summary>
/// <remarks>
/// The record on the disk: <c>agreement/acceptor</c>, u8 version 1, u8 flags (1: <see cref="MustRead"/>, 2: founds nothing), then
/// <see cref="AcceptorStateCodec"/>. A power failure loses nothing of this record, whatever else was not synced.
/// </remarks>
/// <param name="self">The id of this node.</param>
/// <param name="seeds">The seeds that found the cluster; null if this node founds nothing, and takes the chain of decrees of the cluster
/// that it joins.</param>
/// <param name="store">The disk.</param>
/// <param name="random">Draws the ids of disks.</param>
/// <param name="time">The clock, for retries on the disk.</param>
/// <param name="logger">The log.</param>
internal sealed class HostedAcceptor(NodeId self, SeedList? seeds, IStore store, NodeRandom random, TimeProvider time, ILogger logger)
{
    /// <summary>The key of the record on the disk.</summary>
    public static readonly StoreKey Place = StoreKey.System("agreement/acceptor");

    private const byte Version = 1;
    private const int HeadBytes = 2;
    private const int ReadsMax = 10;
    private static readonly TimeSpan BetweenTries = TimeSpan.FromSeconds(1);

    private readonly Acceptor _founding = new(self, seeds);
    private readonly Acceptor _joining = new(self, null);
    private readonly TurnOrder _turns = new();
    private volatile Record? _record;
    private volatile bool _isDiskIdOfThisProcess;

    /// <summary>The acceptor's state on the disk; null until the disk has been read.</summary>
    public AcceptorState? State => _record?.State;

    /// <summary>The acceptor's name, of node and disk; the default until the disk has been read.</summary>
    public AcceptorName Name => _record is { } record ? new AcceptorName(self, record.State.Disk) : default;

    /// <summary>
    /// True if the disk may have forgotten decrees that it knew. Nothing may be done under any decree before the register has been read
    /// (docs/protocols/moves.md, 3).
    /// </summary>
    public bool MustRead => _record is not { Flags: var flags } || flags.HasFlag(Flags.MustRead);

    /// <summary>True if the disk is new, and no process has served from it yet.</summary>
    public bool IsUnused => _record is { Flags: Flags.MustRead };

    /// <summary>
    /// True if this node may found a cluster: it is one of the seeds, and nothing suggests that it had another disk before.
    /// </summary>
    public bool Founds => _record is { Flags: var flags } && !flags.HasFlag(Flags.FoundsNothing) && seeds?.Contains(self) == true;

    /// <summary>
    /// False until this node has learned whether other members remember more of its disk than the disk itself. Until then the acceptor
    /// promises and accepts nothing.
    /// </summary>
    public bool MayVote { get; set; }

    /// <summary>
    /// Raised when the disk has a later decree than before, or a forced one, and for the first decree found there. Raised one at a time, in
    /// order.
    /// </summary>
    public event Action<Decree>? Learned;

    /// <summary>
    /// Returns the cluster level under a decree; null if this release does not understand the decree. The acceptor then neither accepts nor
    /// learns it.
    /// </summary>
    public Func<Decree, int?> LevelOf { get; set; } = static _ => ClusterLevel.First;

    /// <summary>
    /// Returns true if this node's options describe the cluster of a decree. The acceptor then learns the decree although the cluster was
    /// founded with other settings, so that an emptied node takes them, and founds no second cluster.
    /// </summary>
    public Func<Decree, bool> IsOfOwnCluster { get; set; } = static _ => false;

    /// <summary>Returns the newest decree in a record; null if there is none.</summary>
    public static Decree? NewestOf(ReadOnlyMemory<byte> record) => Decode(record)?.State.Newest;

    /// <summary>Returns the record of an acceptor whose disk is in order.</summary>
    public static byte[] RecordOf(AcceptorState state) => Encode(new Record(state, Flags.None));

    /// <summary>
    /// Reads the disk, and gives it an id if it has none. To be called once; ends when the id is on the disk. <paramref name="loss"/>: what
    /// the store has lost, null for nothing.
    /// </summary>
    public async Task LoadAsync(string? loss, CancellationToken cancellationToken)
    {
        var read = await SystemReads.ReadAsync(store, Place, time, cancellationToken);
        for (var again = 1; read.Status == StoreReadStatus.Unreadable && again < ReadsMax; again++)
        {
            await Task.Delay(BetweenTries, time, cancellationToken);
            read = await SystemReads.ReadAsync(store, Place, time, cancellationToken);
        }

        cancellationToken.ThrowIfCancellationRequested();
        var found = read.Status == StoreReadStatus.Found ? Decode(read.Bytes) : null;
        if (found is not null && loss is null)
        {
            MayVote = found.State.Newest is null || found.Flags.HasFlag(Flags.MustRead);
            if (found.State.Newest is { } newest)
            {
                Learned?.Invoke(newest);
            }

            _record = found;
            return;
        }

        var isFirst =
            loss is null
            && read.Status == StoreReadStatus.Absent
            && (await SystemReads.ReadAsync(store, KnownSlots.Place, time, cancellationToken)).Status == StoreReadStatus.Absent;
        cancellationToken.ThrowIfCancellationRequested();
        var next = new Record(
            found?.State.InDoubt(DrawDiskId()) ?? AcceptorState.OfNewDisk(DrawDiskId()),
            isFirst ? Flags.MustRead : Flags.MustRead | Flags.FoundsNothing
        );
        while (!await WriteAsync(next))
        {
            await Task.Delay(BetweenTries, time, cancellationToken);
        }

        MayVote = true;
        _isDiskIdOfThisProcess = true;
        if (!isFirst)
        {
            logger.DiskInDoubt(next.State.Disk, loss ?? "there is no valid record of its promises");
        }
    }

    /// <summary>
    /// Answers a request once its effects are on the disk. Null if that is impossible; then nobody may count the request as done.
    /// </summary>
    public async ValueTask<RegisterReply?> AnswerAsync(RegisterRequest request)
    {
        var decree = request switch
        {
            RegisterRequest.Accept accept => accept.Decree,
            RegisterRequest.Learn learn => learn.Decree,
            RegisterRequest.Force force => force.Decree,
            _ => null,
        };
        if (decree is not null && !decree.Equals(State?.Newest) && LevelOf(decree) is null)
        {
            logger.NotUnderstood(decree.Epoch);
            return null;
        }

        // Refuse a forced topology of a lower level. The members of another lineage may have missed the raise, and a running node cannot
        // return to an earlier level.
        if (request is RegisterRequest.Force && State?.Newest is { } known && LevelOf(decree!) < LevelOf(known))
        {
            logger.RefusesLowerLevel(decree!.Epoch);
            return null;
        }

        RegisterReply? reply = null;
        var isTaken = await UpdateRecordAsync(record =>
        {
            if (request is RegisterRequest.Prepare or RegisterRequest.Accept && !MayVote)
            {
                return null;
            }

            var takesAnyChain = record.Flags.HasFlag(Flags.FoundsNothing) || (request is RegisterRequest.Learn && IsOfOwnCluster(decree!));
            var (answer, next) = (takesAnyChain ? _joining : _founding).Handle(record.State, request);
            reply = answer;
            return next is null ? record : new Record(next, IsSeedsFirst(record, next) ? Flags.None : record.Flags);
        });
        return isTaken ? reply : null;
    }

    /// <summary>
    /// Gives the disk another id, since the disk may be an older copy of itself; does nothing if this process drew the present id. False if
    /// the disk did not take the write.
    /// </summary>
    public async ValueTask<bool> DoubtAsync(string why)
    {
        if (!_isDiskIdOfThisProcess)
        {
            if (!await UpdateRecordAsync(record => new Record(record.State.InDoubt(DrawDiskId()), Flags.MustRead | Flags.FoundsNothing)))
            {
                return false;
            }

            MayVote = true;
            _isDiskIdOfThisProcess = true;
            logger.DiskInDoubt(State!.Disk, why);
        }

        return true;
    }

    /// <summary>
    /// Notes that the register has been read, so that the disk has the newest decree. False if the disk did not take the write.
    /// </summary>
    public ValueTask<bool> TrustAsync() => UpdateRecordAsync(record => record with { Flags = record.Flags & ~Flags.MustRead });

    /// <summary>
    /// Stores a decree of another lineage that has removed this node, whatever its number. False if the disk did not take the write.
    /// </summary>
    public ValueTask<bool> AdoptRemovalAsync(Decree decree) =>
        UpdateRecordAsync(record => record with { State = record.State.Knowing(decree) });

    // True if this disk takes part in founding the cluster: then it cannot have forgotten an earlier decree.
    private static bool IsSeedsFirst(Record before, AcceptorState next) =>
        before.State is { Newest: null, Promised: var promised }
        && promised != default
        && !before.Flags.HasFlag(Flags.FoundsNothing)
        && next.Newest is { Epoch.Number: 1 };

    private static Record? Decode(ReadOnlyMemory<byte> bytes) =>
        SystemRecord.TryDecode(Place, bytes, out var payload)
        && payload.Length > HeadBytes
        && payload.Span[0] == Version
        && payload.Span[1] <= (byte)(Flags.MustRead | Flags.FoundsNothing)
        && AcceptorStateCodec.Decode(payload.Span[HeadBytes..]) is { } state
            ? new Record(state, (Flags)payload.Span[1])
            : null;

    private DiskId DrawDiskId()
    {
        ulong drawn;
        do
        {
            drawn = random.Next();
        } while (drawn == 0);
        return new DiskId(drawn);
    }

    // Changes the record, one call at a time. The function returns the new record, the same one for no change, or null to refuse. Returns
    // false if the disk has not been read, the function refuses, or the write fails.
    private async ValueTask<bool> UpdateRecordAsync(Func<Record, Record?> next)
    {
        using var turn = _turns.Take();
        await turn.Begun;
        return _record is { } record && next(record) is { } wanted && (ReferenceEquals(wanted, record) || await WriteAsync(wanted));
    }

    private static byte[] Encode(Record record)
    {
        var state = AcceptorStateCodec.Encode(record.State);
        var payload = new byte[HeadBytes + state.Length];
        payload[0] = Version;
        payload[1] = (byte)record.Flags;
        state.CopyTo(payload, HeadBytes);
        return SystemRecord.Encode(Place, payload);
    }

    private async ValueTask<bool> WriteAsync(Record next)
    {
        try
        {
            // An older release must refuse this disk before the disk holds anything that this release would misread.
            if (
                next.State.Newest is { } learned
                && LevelOf(learned) is { } level
                && level > store.Level
                && !await store.RaiseAsync(level, CancellationToken.None)
            )
            {
                return false;
            }

            // The record replaces the one that is there. It must fit on a full disk, too: full disks are a reason to add a node.
            if (
                await store.WriteAsync(
                    new StoreBatch { MakesRoom = true }.Put(Place, Encode(next)),
                    Durability.Fsync,
                    CancellationToken.None
                ) != StoreWrite.Done
            )
            {
                return false;
            }
        }
        catch (ObjectDisposedException)
        {
            return false; // the node has stopped
        }

        var before = _record?.State.Newest;
        _record = next;
        if (next.State.Newest is { } newest && !newest.Equals(before))
        {
            Learned?.Invoke(newest);
        }

        return true;
    }

    [Flags]
    private enum Flags : byte
    {
        None = 0,
        MustRead = 1,
        FoundsNothing = 2,
    }

    private sealed record Record(AcceptorState State, Flags Flags);
}
