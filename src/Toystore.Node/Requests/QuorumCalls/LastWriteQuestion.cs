using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Quorum;
using Toystore.Core.Versions;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Requests;

/// <summary>The answer to a <see cref="LastWriteQuestion"/>.</summary>
/// <param name="Last">The highest dot of a last write that any owner asked holds; none if they hold nothing.</param>
/// <param name="IsCovering">True if as many owners answered as were needed: every write acknowledged before the question is below or at
/// <paramref name="Last"/>, or in this node's own copy.</param>
/// <param name="Newer">The topology under which the write has to start again; none if it need not.</param>
internal readonly record struct LastWriteReading(Dot Last, bool IsCovering, Newer Newer)
{
    /// <summary>The state of the key, if the question was to leave notices.</summary>
    public NoticeState Notices { get; init; }
}

/// <summary>The results of leaving notices. The notices remain in place only for <see cref="Left"/>.</summary>
internal enum NoticeState : byte
{
    /// <summary>Enough owners have a notice, so the write can get its dot.</summary>
    Left,

    /// <summary>A majority has answered, and a round holds the key or may hold it.</summary>
    Held,

    /// <summary>Too few owners that know the key can be reached.</summary>
    NoMajority,

    /// <summary>Too few owners have answered, because some are overloaded.</summary>
    Overloaded,

    /// <summary>Too few owners have answered, but they are not known to be out of reach.</summary>
    Unanswered,
}

/// <summary>
/// Asks owners for the last write that they hold of a key, before the next one gets its dot.
/// </summary>
/// <remarks>
/// Under last-write-wins the highest dot shows, so a write has to be minted above every one that was acknowledged before it began, whatever
/// the clocks say. Any N - W + 1 owners include one that has such a write, so these are asked first. The alternative, to write at once and
/// to mint again if an owner objects with a higher dot, saves a round trip and loses writes: others may read the first try, and overwrite
/// it, before the objection arrives, and the second try then goes above that.
/// </remarks>
internal sealed class LastWriteQuestion(LastWriteQuestionServices services, ClusterSnapshot cluster, Key key, int needed, Deadline deadline)
    : AnswerSignal
{
    private readonly Slot _slot = Slot.Of(key);
    private readonly Deadline _half = Deadline.After(deadline.Remaining(services.Time) / 2, services.Time);

    // Guards the fields below.
    private readonly Lock _lock = new();
    private OwnerSet _asked;
    private int _answers;
    private int _underway;
    private int _spareOwners; // owners to ask beyond those that are needed, since answers are late
    private bool _isHedged;
    private bool _isOver;
    private Dot _last;
    private Newer _newer;
    private OwnerSet _noticed; // owners whose answers the dot builds on, and that have the notice
    private OwnerSet _mayHaveNotice; // other owners, whether or not they have answered
    private OwnerSet _knowing; // owners that have answered and know the key, whether or not it is free
    private OwnerSet _unable; // owners that have failed, or do not know the key
    private bool _isHeld;
    private bool _isOverloaded;
    private OwnerSet _ended; // owners whose question is over, with or without an answer
    private bool _hasUnverified; // among the owners whose answers count
    private bool _hasWaitTimer;

    /// <summary>The write for which the question leaves notices; null to ignore holds.</summary>
    public OrderedWrite? Write { get; init; }

    private int Covering => cluster.Ring.QuorumsOf(_slot).Covering;

    private bool LacksExtraOwner => _hasUnverified && _answers <= Covering && needed >= Covering;

    private OwnerSet ExtraOwners => LacksExtraOwner ? services.ExtraOwner.Candidates(cluster.Ring.Owners(_slot), _ended) : default;

    private bool NeedsLeader => _isHeld && _knowing.Count >= Covering;

    /// <summary>
    /// Asks owners until enough have answered, none is left to ask, or half of the time is up. This node's own copy counts as an answer if
    /// it is known, since the write builds on it.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<LastWriteReading> AskAsync()
    {
        var self = cluster.PositionToRead(_slot);
        if (self >= 0)
        {
            _asked.Add(self);
            var hold = Write is null ? HoldState.Free : services.Replica.Holds.StateOf(StoreKey.Data(key));
            AddAnswer(self, hold, knows: services.Replica.Known?.Knows(_slot) != false);
            End(self, services.DiskCheck.IsUnverified);
        }

        if (!Step())
        {
            services.Wheel.Schedule(this, services.Hedges.In(cluster).Moment(_half));
            while (!Step())
            {
                await WaitAsync();
            }

            services.Wheel.Cancel(this);
        }

        LastWriteReading reading;
        OwnerSet noticed;
        OwnerSet mayHaveNotice;
        lock (_lock)
        {
            _isOver = true;
            reading = new LastWriteReading(_last, _answers >= needed, _newer) { Notices = Write is null ? default : StateOfNotices() };
            noticed = _noticed;
            mayHaveNotice = _mayHaveNotice;
        }

        if (Write is not null)
        {
            // This node's notice comes last, so that no round waits for it, or cancels it, while another owner is slow.
            var needsOwn = reading.Notices == NoticeState.Left && self >= 0 && noticed.Has(self);
            if (needsOwn && services.Replica.Holds.TryNotice(StoreKey.Data(key), Write.Notice) != HoldState.Free)
            {
                reading = reading with { Notices = NoticeState.Held };
            }

            Write.Noticed = reading.Notices == NoticeState.Left ? noticed : default;
            Write.Withdraw((noticed | mayHaveNotice) - Write.Noticed);
        }

        return reading;
    }

    protected internal override void OnDue()
    {
        lock (_lock)
        {
            if (_isOver)
            {
                return;
            }

            // Asks one more owner if the budget allows it, and all others once half of the remaining time has gone.
            _spareOwners =
                _isHedged ? OwnerSet.OwnersMax
                : services.Hedges.In(cluster).TrySpend() ? 1
                : 0;
            _isOver = _half.HasPassed(services.Time);
            if (!_isOver)
            {
                services.Wheel.Schedule(this, _isHedged ? _half : Deadline.After(_half.Remaining(services.Time) / 2, services.Time));
            }

            _isHedged = true;
        }

        SignalElsewhere();
    }

    // True if there is nothing left to wait for; otherwise asks the owners that have to be asked.
    private bool Step()
    {
        while (true)
        {
            int owner;
            lock (_lock)
            {
                if ((_answers >= needed && ExtraOwners.Count == 0) || _newer.IsThere || _isOver || NeedsLeader)
                {
                    return true;
                }

                if (_answers >= needed)
                {
                    owner = NextExtraOwner();
                }
                else
                {
                    var hasAskedEnough = _answers + _underway >= needed + _spareOwners;
                    owner = hasAskedEnough ? -1 : services.PeerChoice.Pick(cluster.Ring.Owners(_slot), _asked);
                }

                if (owner < 0)
                {
                    return _underway == 0;
                }

                _asked.Add(owner);
                _mayHaveNotice.Add(owner);
                _underway++;
            }

            _ = AskAsync(owner);
        }
    }

    // Returns the next extra owner to ask, or -1. The timer for that wait starts only after the hedge, since most answers come sooner.
    private int NextExtraOwner()
    {
        if (_isHedged && !_hasWaitTimer)
        {
            _hasWaitTimer = true;
            _ = services.ExtraOwner.EndLaterAsync(_half, EndWait);
        }

        return (ExtraOwners - _asked).Nth(0);
    }

    private void EndWait()
    {
        lock (_lock)
        {
            if (_isOver)
            {
                return;
            }

            _isOver = true;
        }

        SignalElsewhere();
    }

    private void End(int position, bool isUnverified)
    {
        _ended.Add(position);
        _hasUnverified |= isUnverified && _noticed.Has(position);
    }

    private NoticeState StateOfNotices()
    {
        if (_knowing.Count >= Covering)
        {
            // A restarted (unverified) owner may have forgotten a hold, which then only an owner that answered "unsure" remembers.
            var mayBeHeld = _isHeld || (LacksExtraOwner && _knowing.Count > _answers);
            return _answers >= Covering && !mayBeHeld && Write!.IsPrompt ? NoticeState.Left : NoticeState.Held;
        }

        var able = _knowing | (services.Reach.UpAmong(cluster, cluster.Ring.Owners(_slot), Up.Possible) - _unable);
        return able.Count < Covering ? NoticeState.NoMajority
            : _isOverloaded ? NoticeState.Overloaded
            : NoticeState.Unanswered;
    }

    private void AddAnswer(int position, HoldState hold, bool knows)
    {
        if (!knows)
        {
            _unable.Add(position);
            return;
        }

        _knowing.Add(position);
        _isHeld |= hold == HoldState.Held;
        if (hold == HoldState.Free)
        {
            _noticed.Add(position);
            _answers++;
        }
    }

    private void AddReply(int position, PeerReply? reply, bool knows)
    {
        // An owner that is overloaded, or on another topology, is sent no second request.
        if (reply is null or PeerReply.Overloaded or PeerReply.StaleEpoch || !PlainOrder.MayHaveNotice(reply))
        {
            _mayHaveNotice.Remove(position);
        }

        switch (reply)
        {
            case PeerReply.OfCopy copy:
                AddAnswer(position, Write is null ? HoldState.Free : copy.Hold, knows);
                break;
            case PeerReply.Failed:
                _unable.Add(position);
                break;
            case PeerReply.Overloaded or PeerReply.StaleEpoch:
                _isOverloaded = true;
                break;
        }
    }

    private async Unawaited AskAsync(int position)
    {
        var owner = cluster.Ring.Owners(_slot)[position];
        var question = new PeerRequest.ReadLast(key) { Notice = Write?.Notice ?? 0 };
        var sent = services.Time.GetTimestamp();
        var reply = cluster.IsMember(owner)
            ? await services.Peers.CallAsync(owner, cluster.EpochOf(_slot), question, _half, CancellationToken.None)
            : null;
        if (reply is PeerReply.LastWrite { Mark.Value: > 0 } marked)
        {
            services.Replica.Adopt(marked.Mark);
        }

        if (reply is PeerReply.OfCopy { Hold: HoldState.Unsure } or { IsUnverified: true })
        {
            services.PeerChoice.Laggards.SaidUnknowing(owner);
        }

        var last = reply is PeerReply.LastWrite { Unknowing: false } answer ? answer.Dot : default(Dot?);
        lock (_lock)
        {
            _underway--;
            AddReply(position, reply, knows: last is not null);
            End(position, reply is { IsUnverified: true });
            if (last is { } dot && dot.CompareTo(_last) > 0)
            {
                _last = dot;
            }

            if (reply is PeerReply.StaleEpoch(var theirs) && Newer.Of(cluster, owner, theirs) is { IsThere: true } newer)
            {
                _newer = newer;
            }
        }

        if (last is not null)
        {
            services.Hedges.In(cluster).Observe(sent);
        }

        Signal();
    }
}

/// <summary>The services that every <see cref="LastWriteQuestion"/> of a node uses.</summary>
internal sealed record LastWriteQuestionServices(
    IPeers Peers,
    Replica Replica,
    DiskCheck DiskCheck,
    Hedges Hedges,
    PeerChoice PeerChoice,
    Reach Reach,
    ExtraOwner ExtraOwner,
    TimerWheel Wheel,
    TimeProvider Time
);
