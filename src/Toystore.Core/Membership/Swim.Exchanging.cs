using Toystore.Core.Bytes;
using Toystore.Core.Placement;

namespace Toystore.Core.Membership;

/// <summary>
/// Exchanges of whole tables over TCP. A node exchanges tables when it joins; now and then with a live member, so that a missed rumour does
/// no harm; and now and then with a dead one, so that the two sides of a partition find each other again.
/// </summary>
internal sealed partial class Swim
{
    /// <summary>The longest table that is sent or read, in bytes.</summary>
    public const int TableBytesMax = 32 << 20;

    private const int JoinContacts = 3;
    private const byte SavedVersion = 2;

    private static readonly TimeSpan JoinPauseMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan JoinPauseMax = TimeSpan.FromSeconds(10);

    private readonly Dictionary<Endpoint, NodeId> _seedNodes = [];
    private readonly List<Endpoint> _absentSeeds = [];
    private Endpoint[] _seeds = [];
    private Instant _exchangesAt = Instant.Never;
    private Instant _healsAt = Instant.Never;
    private Instant _joinsAt = Instant.Never;
    private Instant _looksAgainAt = Instant.Never;
    private TimeSpan _exchangePause;
    private TimeSpan _lookPause;
    private TimeSpan _joinPause = JoinPauseMin;
    private bool _isJoined;
    private uint _exchanges;
    private Endpoint? _comparesWith;
    private bool _holdsTheSame;

    /// <summary>Returns the whole table, encoded and sealed, to exchange it with another member.</summary>
    public byte[] Table() => Seal.Seal(TableBody());

    /// <summary>
    /// Returns a digest of the whole table, encoded and sealed, to compare tables with another member. They are nearly always the same.
    /// </summary>
    public byte[] TableDigest()
    {
        var writer = new WireWriter(new byte[PacketHead.BytesMax + 1 + sizeof(ulong)]);
        Head.Write(ref writer, Seal.Cluster);
        writer.U8((byte)SwimMessageKind.Digest);
        writer.U64(Digest);
        return Seal.Seal(writer.Written);
    }

    /// <summary>
    /// Returns the answer to a member that has sent its table or digest, right after <see cref="MergeTable"/> merged that: the whole table,
    /// or only its digest if both hold the same.
    /// </summary>
    public byte[] TableAnswer() => _holdsTheSame ? TableDigest() : Table();

    /// <summary>
    /// Merges a table that arrived over TCP. The member that was asked merges first and answers with <see cref="TableAnswer"/> afterwards,
    /// so that the answer includes its refutations.
    /// </summary>
    /// <param name="now">Now.</param>
    /// <param name="from">The address that the table came from, for events about tables that are refused.</param>
    /// <param name="table">The bytes that arrived, which may be anything.</param>
    /// <param name="effects">Receives the actions to carry out.</param>
    /// <param name="asked">The address that was asked; null if the other side asked.</param>
    /// <returns>False if the table cannot be read, is of another cluster, or comes from a node that may not be a member: then answer
    /// nothing.</returns>
    public bool MergeTable(Instant now, Endpoint from, ReadOnlySpan<byte> table, SwimEffects effects, Endpoint? asked = null)
    {
        now = Lived(now);
        if (!_isStarted || OpenPacket(now, from, table, out var reader, effects) is not { } head)
        {
            return false;
        }

        if (head.Sender != _self.Node && !Admits(now, head.Sender, from, effects))
        {
            return false;
        }

        if (asked is { } seed && _seeds.Contains(seed))
        {
            _seedNodes[seed] = head.Sender;
        }

        _holdsTheSame = false;
        if (head.Sender == _self.Node)
        {
            return true;
        }

        // Everybody else already knows what a newcomer learns from its first table.
        var tells = asked is null || _isJoined;
        _hasRefuted = false;
        if (!TryMergeRows(now, ref reader, head, tells, effects, out var theirs))
        {
            Refuse(now, SealVerdict.Malformed, from, effects);
            return false;
        }

        HearHead(now, head, effects);
        _holdsTheSame = theirs == Digest;
        _isJoined |= asked is not null;
        if (asked is { } compared && _comparesWith == compared)
        {
            _comparesWith = null;
            if (_holdsTheSame || _lookPause > _options.PushPullInterval)
            {
                _lookPause = TimeSpan.Zero;
            }

            if (!_holdsTheSame)
            {
                // So far only this side has learned something.
                ExchangeWith(compared, head.Sender, effects);
                if (_lookPause > TimeSpan.Zero && _looksAgainAt == Instant.Never)
                {
                    _lookPause *= 2;
                    _looksAgainAt = now + (_lookPause * (1 + (0.5 * _random.NextDouble())));
                }
            }
        }

        if (asked is not null && _hasRefuted && _table.Find(head.Sender) is { Facts.PeerEndpoint: var to })
        {
            var packet = BeginPacket(effects);
            _ = _self.TryWriteRumour(ref packet);
            FillAndSend(ref packet, to, head.Sender, effects);
        }

        return true;
    }

    /// <summary>
    /// Returns what to keep on the disk: all known members, not sealed. Write it whenever <see cref="Version"/> has changed, at most every
    /// few seconds; a stale copy is better than none.
    /// </summary>
    public byte[] Save() => [SavedVersion, .. TableBody()];

    /// <summary>The size in bytes of this node's own row, which is the last of a table.</summary>
    internal int OwnRowBytes => _self.RowBytes;

    /// <summary>
    /// Restores what <see cref="Save"/> returned, before <see cref="Start"/>. False if some of it cannot be read; the rest is kept.
    /// </summary>
    public bool Restore(ReadOnlySpan<byte> saved)
    {
        Invariant.Require(!_isStarted, "a member is restored before it starts");
        var effects = new SwimEffects();
        var reader = new ByteReader(saved);
        if (reader.U8() != SavedVersion || !PacketHead.TryRead(ref reader, Seal.Cluster, out var head))
        {
            return false;
        }

        var isWhole = true;
        while (isWhole && !reader.IsAtEnd)
        {
            isWhole = SwimMessage.TryRead(ref reader, out var row) && row.Kind == SwimMessageKind.Row;
            if (isWhole && row.Node != _self.Node)
            {
                Hear(_last, row, tells: false, effects);
            }
        }

        _suspicionEnds.Clear();
        _recentlyDead.Clear();
        if (
            head.Sender == _self.Node
            && head.Incarnation >= _self.Standing.Incarnation
            && head.Incarnation.IsPlausibleAfter(_self.Standing.Incarnation)
        )
        {
            // The boot number was lost, but the table was not.
            Speak(_last, head.Incarnation.Next, _self.Facts!);
        }

        return isWhole;
    }

    private ulong Digest =>
        _table.All.Where(contact => contact.Facts is not null).Aggregate(_self.Digest, (sum, contact) => sum + contact.Digest);

    // Merges rows, or reads the digest that takes their place.
    private bool TryMergeRows(Instant now, ref ByteReader reader, PacketHead head, bool tells, SwimEffects effects, out ulong digest)
    {
        digest = 0;
        while (!reader.IsAtEnd)
        {
            if (!SwimMessage.TryRead(ref reader, out var row))
            {
                return false;
            }

            if (row.Kind == SwimMessageKind.Digest)
            {
                digest = row.Digest;
                return reader.IsAtEnd;
            }

            if (row.Kind != SwimMessageKind.Row)
            {
                return false;
            }

            digest += Contact.DigestOf(row);

            // A death that this side has not heard of by rumour may come from the other side of a partition. The member is only suspected,
            // so that it can refute.
            var isDoubtful = row.Standing.State == MemberState.Dead && row.Node != _self.Node && _table.Find(row.Node) is { IsLive: true };
            Hear(
                now,
                new SwimMessage
                {
                    Kind = row.Kind,
                    Node = row.Node,
                    Standing = isDoubtful ? row.Standing with { State = MemberState.Suspect } : row.Standing,
                    By = isDoubtful ? head.Sender : row.By,
                    FactsIncarnation = row.FactsIncarnation,
                    Facts = row.Facts,
                },
                tells,
                effects
            );
        }

        return true;
    }

    private byte[] TableBody()
    {
        var contacts = _table.All.Where(contact => contact.Facts is not null).Append(_self);
        var writer = new WireWriter(new byte[PacketHead.BytesMax + contacts.Sum(contact => contact.RowBytes)]);
        Head.Write(ref writer, Seal.Cluster);
        foreach (var contact in contacts)
        {
            contact.WriteRow(ref writer);
        }

        return writer.Written.ToArray();
    }

    private void Exchange(Instant now, SwimEffects effects)
    {
        if (now >= _joinsAt)
        {
            Join(now, effects);
        }

        if (now >= _exchangesAt)
        {
            var longest = _options.PushPullEvery(LiveCount);
            if (_exchangePause > longest)
            {
                _exchangePause = longest;
            }

            _exchangesAt = now + (_exchangePause * (0.9 + (0.2 * _random.NextDouble())));
            _exchangePause *= 2;
            CompareWithAnyone(effects);
        }

        if (now >= _looksAgainAt)
        {
            _looksAgainAt = Instant.Never;
            CompareWithAnyone(effects);
        }

        if (now >= _healsAt)
        {
            Heal(now, effects);
        }
    }

    /// <summary>
    /// Schedules a comparison of tables after a dead member has come back: others may be back as well, whose rumours did not reach this
    /// node. The comparison is repeated, ever less often, until it finds no difference. Otherwise the last few members of a large half that
    /// comes back would wait for the next regular exchange.
    /// </summary>
    private void ExpectMore(Instant now, MemberState? before)
    {
        if (before == MemberState.Dead && _looksAgainAt == Instant.Never)
        {
            _lookPause = _options.ProbeInterval * 5;
            _looksAgainAt = now + (_lookPause * (1 + (0.5 * _random.NextDouble())));
        }
    }

    private void CompareWithAnyone(SwimEffects effects)
    {
        _table.PickLive(1, except: null, onlyAlive: false, _picked);
        if (_picked is [var partner])
        {
            _comparesWith = partner.Facts!.PeerEndpoint;
            effects.Do(SwimEffectKind.Compare, partner.Facts.PeerEndpoint, partner.Node, ++_exchanges);
        }
    }

    /// <summary>Asks seeds, and members known from before, until one has answered.</summary>
    private void Join(Instant now, SwimEffects effects)
    {
        FindAbsentSeeds();
        if (_isJoined || (_absentSeeds.Count == 0 && _table.Live.Count == 0))
        {
            _joinsAt = Instant.Never;
            return;
        }

        for (var i = 0; i < JoinContacts && _absentSeeds.Count > 0; i++)
        {
            var place = _random.Next(_absentSeeds.Count);
            ExchangeWith(_absentSeeds[place], default, effects);
            _absentSeeds.RemoveAt(place);
        }

        _table.PickLive(JoinContacts, except: null, onlyAlive: true, _picked);
        foreach (var contact in _picked)
        {
            ExchangeWith(contact.Facts!.PeerEndpoint, contact.Node, effects);
        }

        _joinsAt = now + (_joinPause * (0.5 + _random.NextDouble()));
        _joinPause = _joinPause * 2 > JoinPauseMax ? JoinPauseMax : _joinPause * 2;
    }

    /// <summary>
    /// Tries to reach a dead member again, or a seed address at which no live member is known. All members together try each of these about
    /// once per heal interval; a single member makes at most one attempt per interval.
    /// </summary>
    private void Heal(Instant now, SwimEffects effects)
    {
        _healsAt = now + (_options.HealInterval * (1 + _random.NextDouble()));
        FindAbsentSeeds();
        var candidates = _table.Dead.Count + _absentSeeds.Count;
        if (candidates == 0 || _random.NextDouble() * LiveCount >= candidates)
        {
            return;
        }

        var place = _random.Next(candidates);
        if (place < _table.Dead.Count)
        {
            ExchangeWith(_table.Dead[place].Facts!.PeerEndpoint, _table.Dead[place].Node, effects);
        }
        else
        {
            ExchangeWith(_absentSeeds[place - _table.Dead.Count], default, effects);
        }
    }

    /// <summary>
    /// Finds the seed addresses at which no live member is known. A seed may name a member's address in another way, so the member that
    /// answered there is remembered.
    /// </summary>
    private void FindAbsentSeeds()
    {
        _absentSeeds.Clear();
        foreach (var seed in _seeds)
        {
            var node = _seedNodes.GetValueOrDefault(seed);
            var isSelf = seed == _self.Facts!.PeerEndpoint || node == _self.Node;
            var isCovered =
                isSelf || _table.Find(node) is { IsLive: true } || _table.Live.Exists(contact => contact.Facts!.PeerEndpoint == seed);
            if (!isCovered)
            {
                _absentSeeds.Add(seed);
            }
        }
    }

    private void ExchangeWith(Endpoint to, NodeId node, SwimEffects effects) => effects.Do(SwimEffectKind.PushPull, to, node, ++_exchanges);
}
