using System.Numerics;

namespace Toystore.Tests.Model;

/// <summary>
/// One run of the rules of docs/protocols/floors.md and moves.md: up to eight members, three keys in two slots, which may move, and
/// everything that can go wrong, drawn from a seed; then everything heals and must converge.
/// </summary>
internal sealed partial class World
{
    public const int Keys = 3;
    public const int Slots = 2;
    public const int MembersMax = 8;
    private const long SkewMax = 1000;
    private static readonly int[][] KeysOf =
    [
        [0],
        [1, 2],
    ];

    private readonly Broken _broken;
    private readonly Action<string>? _trace;
    private readonly Settings _run;
    private readonly Outcome _outcome = new();
    private readonly Member[] _members = new Member[MembersMax];
    private readonly List<Document> _documents = [];
    private readonly Ledger[] _ledgers = [new(), new(), new()];

    /// <summary>The contexts that clients have from their reads.</summary>
    private readonly List<Copy>[] _tokens =
    [
        [],
        [],
        [],
    ];
    private readonly bool[,] _cut = new bool[MembersMax, MembersMax];
    private Chance _chance;
    private int _started;
    private int _removed;
    private bool _hasLostDisks;
    private bool _isHealing;
    private long _now = 100_000;
    private int _actors;
    private int _stamps;

    private World(Settings run, Chance chance, Broken broken, Action<string>? trace)
    {
        _run = run;
        _chance = chance;
        _broken = broken;
        _trace = trace;
        for (var index = 0; index < MembersMax; index++)
        {
            _members[index] = new Member(index);
        }
    }

    public bool IsTraced => _trace is not null;

    /// <summary>Runs a seed to its end or to the first violation.</summary>
    public static Outcome Run(bool hasMoves, ulong seed, Broken broken = Broken.Nothing, Action<string>? trace = null)
    {
        var chance = new Chance(seed);
        var run = hasMoves ? Settings.Moving(ref chance) : Settings.Still(ref chance);
        var world = new World(run, chance, broken, trace);
        try
        {
            world.Found(world.DrawOwners(), world.DrawOwners());
            world.LiveThroughFaults();
            world.Heal();
        }
        catch (ViolationException violation)
        {
            world._outcome.Violation = violation.Message;
        }

        return world._outcome;
    }

    public static int SlotOf(int key) => key == 0 ? 0 : 1;

    private Document Newest => _documents[^1];

    private void Found(int first, int second)
    {
        Placement[] placements = [Placement.Settled(first, 1), Placement.Settled(second, 1)];
        _documents.Add(new Document(0, 0, placements));
        _documents.Add(new Document(1, (1 << _run.Members) - 1, placements));
        for (var index = 0; index < _run.Members; index++)
        {
            var member = _members[index];
            Open(member);
            member.HasHeard = true;
            Learn(member, 1);
            for (var slot = 0; slot < Slots; slot++)
            {
                member.Disk.KnownFor[slot] = placements[slot].Begun[index];
            }

            member.Sync();
        }
    }

    private int DrawOwners()
    {
        var owners = 0;
        while (Bits(owners) < Math.Min(_run.Owners, _run.Members))
        {
            owners |= 1 << _chance.Below(_run.Members);
        }

        return owners;
    }

    private void Open(Member member)
    {
        _started |= member.Bit;
        member.IsUp = true;
        member.Actor = ++_actors;
        member.Minter = member.Actor;
        member.Stamp = ++_stamps;
        member.Offset = DrawOffset();
    }

    private bool Is(Broken mistake) => _broken == mistake;

    private long Wall(Member member) => _now + member.Offset;

    private long Clock(Member member) => Math.Max(Wall(member), member.Last);

    private long DrawOffset() =>
        !_run.ClocksAreWild
            ? _chance.Below(40) - 20
            : _chance.Below(10) switch
            {
                0 => _chance.Below(20_000) - 10_000,
                < 3 => _chance.Below(2_000) - 1_000,
                _ => _chance.Below(40) - 20,
            };

    private bool Reaches(int from, int to) => _members[from].IsUp && _members[to].IsUp && !_cut[from, to];

    private Member Any()
    {
        var at = _chance.Below(MembersMax);
        while ((_started & (1 << at)) == 0)
        {
            at = (at + 1) % MembersMax;
        }

        return _members[at];
    }

    /// <summary>One of a set; -1 if it is empty.</summary>
    private int OneOf(int set)
    {
        if (set == 0)
        {
            return -1;
        }

        for (var skip = _chance.Below(Bits(set)); skip > 0; skip--)
        {
            set &= set - 1;
        }

        return BitOperations.TrailingZeroCount(set);
    }

    private static int Bits(int set) => BitOperations.PopCount((uint)set);

    private static Ones Each(int set) => new((uint)set);

    private static void Require(bool holds, string claim)
    {
        if (!holds)
        {
            throw new ViolationException(claim);
        }
    }

    private void Note([System.Runtime.CompilerServices.InterpolatedStringHandlerArgument("")] Line line) =>
        _trace?.Invoke($"{_now}: {line.End()}");
}

internal sealed class ViolationException(string claim) : Exception(claim);
