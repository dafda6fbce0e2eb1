using System.Collections.Immutable;
using Toystore.Core.Placement;

namespace Toystore.Core.Membership;

/// <summary>
/// The membership protocol: SWIM (Das, Gupta, Motivala, DSN 2002) with Lifeguard (Dadgar, Phillips, Currey 2017), extended so that a
/// cluster heals by itself. The driver passes in the time and what arrived, and gets back what to do. One thread at a time.
/// <para>
/// In each period, the node pings one member. If that member does not answer, others ping it on the node's behalf. A member that nobody
/// reaches is suspected, and considered dead if it does not refute in time. News spreads in the free space of pings and acks, and in
/// packets of its own. The result is a hint: within seconds, all members consider a crashed one dead, and they hardly ever do so with one
/// that runs. No decision that could lose data depends on it.
/// </para>
/// <para>
/// The protocol differs from the papers where members come back. A death applies to one incarnation. No member is forgotten: dead ones are
/// contacted again for ever, and a member that speaks while it is accused is told so until it refutes. So two halves of a cluster find each
/// other again after any time, and so do members that were stopped together.
/// </para>
/// <para>
/// The parts: this file has the public methods; <c>Swim.Admitting</c> decides who may be a member; <c>Swim.Receiving</c> handles packets;
/// <c>Swim.News</c> changes the state of members; <c>Swim.Probing</c>, <c>Swim.Telling</c> and <c>Swim.Exchanging</c> do what falls due.
/// </para>
/// </summary>
internal sealed partial class Swim
{
    private readonly SwimOptions _options;
    private readonly Random _random;
    private readonly Contact _self;
    private readonly MemberTable _table;
    private readonly ProbeOrder _order;
    private readonly Rumours _rumours = new();
    private readonly Relays _relays = new();
    private readonly Probe _probe = new();
    private readonly LocalHealth _health;
    private readonly PriorityQueue<Contact, Instant> _suspicionEnds = new();
    private readonly List<Contact> _picked = [];
    private TimeSpan _notLived;
    private Instant _last = new(long.MinValue / 2);
    private uint _sequence;
    private long _version = 1;
    private MembershipSnapshot? _view;
    private bool _isStarted;
    private bool _hasLeft;

    /// <param name="self">The id of this node.</param>
    /// <param name="first">The node's incarnation: above all that earlier processes of this node used.</param>
    /// <param name="facts">The facts that the node publishes about itself.</param>
    /// <param name="options">The times and numbers of the protocol.</param>
    /// <param name="seal">The seal that opens and seals packets. The caller keeps ownership.</param>
    /// <param name="random">The source of chance, for whom to probe, to ask and to tell.</param>
    public Swim(NodeId self, Incarnation first, MemberFacts facts, SwimOptions options, PacketSeal seal, Random random)
    {
        Invariant.Require(self.Value != 0 && first.Value > 0, "a member has an id and an incarnation");
        if (options.Problems() is [var problem, ..])
        {
            throw new ArgumentException(problem.ToString(), nameof(options));
        }

        _options = options;
        _random = random;
        Seal = seal;
        _health = new LocalHealth(options.LocalHealthMax);
        _table = new MemberTable(random);
        _order = new ProbeOrder(random);
        _self = new Contact(self) { Standing = new Standing(first, MemberState.Alive) };
        _self.Publish(facts, FactsCodec.Encode(facts), first);
        _sequence = (uint)random.Next();
    }

    /// <summary>The id of this node.</summary>
    public NodeId Self => _self.Node;

    /// <summary>
    /// The present incarnation of this node. If it is above those reserved on the disk, reserve more: the disk was restored from a backup,
    /// or many were used (<see cref="SwimEvent.Accused"/>).
    /// </summary>
    public Incarnation Incarnation => _self.Standing.Incarnation;

    /// <summary>The local health score: 0 (healthy) to <see cref="SwimOptions.LocalHealthMax"/>.</summary>
    public int LocalHealth => _health.Score;

    /// <summary>Counters of what this node has done so far.</summary>
    public SwimCounts Counts { get; } = new();

    /// <summary>The number of members that are alive or suspect, this node included.</summary>
    public int LiveCount => _table.Live.Count + 1;

    /// <summary>The number of members that are considered dead.</summary>
    public int DeadCount => _table.Dead.Count;

    /// <summary>The number of rumours that are still being told.</summary>
    public int RumourCount => _rumours.Count;

    /// <summary>A number that grows with every change of <see cref="View"/>.</summary>
    public long Version => _version;

    /// <summary>
    /// True once this node has announced that it leaves, and either that was told often enough or no other member is live.
    /// </summary>
    public bool IsFarewellTold => _hasLeft && (_self.Told < 0 || _table.Live.Count == 0);

    /// <summary>The seal that opens and seals packets; replaced when the keys change.</summary>
    public PacketSeal Seal { get; set; }

    /// <summary>The epoch of the topology that this node has, sent with every packet.</summary>
    public Epoch Topology { get; set; }

    /// <summary>The test for a member of this node's region. By default all members pass it.</summary>
    public Func<NodeId, bool> IsNear { get; set; } = static _ => true;

    /// <summary>All members as of now. An immutable snapshot, made on demand if something has changed.</summary>
    public MembershipSnapshot View => _view is { } view && view.Version == _version ? view : _view = MakeView();

    /// <summary>
    /// The time at which <see cref="Advance"/> must be called next, by the caller's clock, unless another call comes first.
    /// </summary>
    public Instant NextDeadline => NextDue + _notLived;

    private Instant NextDue
    {
        get
        {
            if (!_isStarted)
            {
                return Instant.Never;
            }

            var next = Instant.Min(_relays.NextDue, _suspicionEnds.TryPeek(out _, out var ends) ? ends : Instant.Never);
            next = Instant.Min(next, HasListeners ? _gossipsAt : Instant.Never);
            return _hasLeft
                ? next
                : Instant.Min(
                    Instant.Min(next, Instant.Min(_probesAt, _probe.AsksAt)),
                    Instant.Min(Instant.Min(_joinsAt, _exchangesAt), Instant.Min(_healsAt, _looksAgainAt))
                );
        }
    }

    /// <summary>Starts the protocol. Call <see cref="Restore"/> before, if there is something to restore.</summary>
    /// <param name="now">Now.</param>
    /// <param name="seeds">Addresses at which other members may be. They are asked until one answers, and later whenever no live member is
    /// known at one of them. The node's own address among them does no harm.</param>
    /// <param name="effects">Receives the actions to carry out.</param>
    public void Start(Instant now, IReadOnlyList<Endpoint> seeds, SwimEffects effects)
    {
        Invariant.Require(!_isStarted, "a member starts once");
        _isStarted = true;
        _last = now;
        _self.Since = now;
        _seeds = [.. seeds];
        _probesAt = now + (_options.ProbeInterval * (_options.Staggers ? _random.NextDouble() : 1));
        _gossipsAt = now + (_options.GossipInterval * _random.NextDouble());
        _exchangePause = _options.ProbeInterval / 2;
        _exchangesAt = now + (_exchangePause * (0.5 + _random.NextDouble()));
        _healsAt = now + (_options.HealInterval * (1 + _random.NextDouble()));
        _joinsAt = now;
        foreach (var contact in _table.All)
        {
            contact.Since = now;
            contact.Suspicion = null;
            Settle(now, contact, null, effects);
        }

        Tell(now, _self);
        Advance(now, effects);
    }

    /// <summary>Does what has fallen due.</summary>
    public void Advance(Instant now, SwimEffects effects)
    {
        if (!_isStarted)
        {
            return;
        }

        now = Lived(now);
        EndSuspicions(now, effects);
        NackRelays(now, effects);
        if (!_hasLeft)
        {
            Probe(now, effects);
            Exchange(now, effects);
        }

        Gossip(now, effects);
    }

    /// <summary>Publishes other facts about this node, under a new incarnation.</summary>
    public void Publish(Instant now, MemberFacts facts)
    {
        now = Lived(now);
        Speak(now, _self.Standing.Incarnation.Next, facts);
    }

    /// <summary>
    /// Announces that this node leaves. From now on it probes nobody, but still answers. Keep calling <see cref="Advance"/> until
    /// <see cref="IsFarewellTold"/>, or as long as there is time.
    /// </summary>
    public void Leave(Instant now)
    {
        if (_hasLeft)
        {
            return;
        }

        now = Lived(now);
        _hasLeft = true;
        _probe.End();
        _self.Standing = _self.Standing with { State = MemberState.Left };
        _self.Since = now + _notLived;
        _version++;
        Tell(now, _self);
    }

    /// <summary>Returns to the cluster after <see cref="Leave"/>, without a restart.</summary>
    public void Return(Instant now, SwimEffects effects)
    {
        if (!_hasLeft)
        {
            return;
        }

        now = Lived(now);
        _hasLeft = false;
        _isJoined = false;
        _probesAt = now + _options.ProbeInterval;
        _exchangesAt = now + _options.PushPullInterval;
        _healsAt = now + _options.HealInterval;
        _joinsAt = now;
        _self.Since = now + _notLived;
        Speak(now, _self.Standing.Incarnation.Next, _self.Facts!);
        Advance(now + _notLived, effects);
    }

    /// <summary>
    /// Forgets a member that is dead or has left, once it was removed from the cluster for good. Call this on every member: one that still
    /// knows the removed member brings it back to the others. Returns false, and does nothing, if the member is live.
    /// </summary>
    public bool Forget(NodeId node)
    {
        if (_table.Find(node) is not { IsLive: false } contact)
        {
            return false;
        }

        _rumours.Drop(contact);
        _table.Remove(contact);
        _version++;
        return true;
    }

    /// <summary>
    /// Returns the time that counts for deadlines. If this node did not run for long after something fell due, that pause does not count:
    /// all its deadlines move on by as much (<see cref="SwimOptions.NoticesPauses"/>).
    /// </summary>
    private Instant Lived(Instant now)
    {
        var lived = now - _notLived;
        if (lived < _last)
        {
            lived = _last;
        }

        var due = NextDue;
        var late = due < lived ? lived - due : TimeSpan.Zero;
        if (_options.NoticesPauses && late > _options.ProbeTimeout)
        {
            _notLived += late;
            _health.Add(1);
            lived -= late;
        }

        if (lived > _last)
        {
            _last = lived;
        }

        return _last;
    }

    private MembershipSnapshot MakeView()
    {
        var members = ImmutableArray.CreateBuilder<MemberView>();
        members.Add(ViewOf(_self));
        members.AddRange(_table.All.Where(contact => contact.Facts is not null).Select(ViewOf));
        members.Sort((left, right) => left.Node.CompareTo(right.Node));
        return new MembershipSnapshot(_version, members.ToImmutable());

        static MemberView ViewOf(Contact contact) =>
            new(
                contact.Node,
                contact.State,
                contact.Standing.Incarnation,
                contact.Facts!,
                contact.FactsIncarnation,
                contact.By,
                contact.Since
            );
    }
}
