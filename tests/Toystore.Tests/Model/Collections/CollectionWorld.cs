using System.Globalization;
using Toystore.Core;
using Toystore.Core.Versions;

namespace Toystore.Tests.Model.Collections;

/// <summary>
/// One key at three owners (0 to 2) and two stand-ins (3 and 4), with R = W = 2 and the product's containers. A schedule is a list of
/// steps, each a millisecond long: <c>0 add x1, part 23, 2 del</c> has owner 0 set the field x to 1, cuts off 2 and 3, and has 2 delete the
/// key. The record of the key is called k. There are no lost disks, slots that move, or writes of more than one batch.
/// </summary>
internal sealed partial class CollectionWorld(BrokenCollection broken)
{
    private const string Key = "k";
    private const int SkewMax = 8;
    private static readonly string[] Names = ["x", "y", "z"];

    private readonly Member[] _members = [new(0), new(1), new(2), new(3), new(4)];
    private readonly SortedDictionary<(int Holder, int Owner, string Name), Container> _hints = [];
    private string _cutOff = "";
    private long _time = 100;
    private HybridTime _ticket;
    private HybridTime _floor;

    private Member[] Owners => _members[..3];

    /// <summary>Plays a schedule and lets all come to rest. Returns what shows then, or after a "!" the promise that is broken.</summary>
    public static string Play(string steps, BrokenCollection broken = BrokenCollection.Nothing)
    {
        var world = new CollectionWorld(broken);
        world.Take(steps);
        var shown = world.ComeToRest();
        return world._violation ?? shown;
    }

    private void Take(string steps)
    {
        foreach (var step in steps.Split(", "))
        {
            _time++;
            Step(step.Split(' '));
        }
    }

    private void Step(string[] step)
    {
        switch (step)
        {
            case ["part", var members]:
                _cutOff = members;
                break;
            case ["heal"]:
                _cutOff = "";
                break;
            case ["wait"]:
                _time += 3 * SkewMax;
                break;
            case ["drain"]: // a ticket for a floor needs all members, and no hints
                _cutOff = "";
                _hints.Keys.ToList().ForEach(Deliver);
                _ticket = HybridTime.At(new UnixTime(_time - SkewMax - 1));
                break;
            case ["floor"] when Reached(_members[0]).Count(static member => member.IsOwner) == 2:
                Array.ForEach([Key, .. Names], name => Read(name, Owners));
                Array.ForEach(_members, static member => member.Opened = null); // no round takes that long
                _floor = _ticket;
                break;
            case [var number, var verb, .. var rest]:
                Step(_members[number[0] - '0'], verb, rest is [var word, ..] ? word : "", rest);
                break;
        }
    }

    private void Step(Member member, string verb, string word, string[] words)
    {
        switch (verb)
        {
            case "skew":
                member.Skew = int.Parse(word, CultureInfo.InvariantCulture);
                break;
            case "restart":
                member.Memory = null;
                member.Opened = null;
                member.Actor++;
                break;
            case "hint":
                _hints
                    .Keys.Where(hint => (hint.Owner, hint.Name) == (member.Number, word) && Reaches(member, _members[hint.Holder]))
                    .Take(1)
                    .ToList()
                    .ForEach(Deliver);
                break;
            case "repair":
                var from = _members[words[1][0] - '0'];
                if (Reaches(member, from))
                {
                    Merge(member, word, Held(from, word));
                }

                break;
            case "sweep":
                Sweep(member);
                break;
            case "tidy":
                Tidy(member);
                break;
            default: // a stand-in runs commands only if it reaches no owner
                Run(member.IsOwner ? member : Reached(member).Find(static other => other.IsOwner) ?? member, verb, word);
                break;
        }
    }

    private bool Reaches(Member one, Member other) => _cutOff.Contains(one.Digit) == _cutOff.Contains(other.Digit);

    private List<Member> Reached(Member from) => [.. _members.Where(other => other != from && Reaches(from, other))];

    private long Now(Member member) => _time + member.Skew;

    private HybridTime Clock(Member member) => new(Math.Max(member.Last.Value, HybridTime.At(new UnixTime(Now(member))).Value));

    private Container Held(Member member, string name) =>
        member.IsOwner
            ? member.Records.GetValueOrDefault(name, Container.Empty).Under(member.Floor)
            : Owners.Aggregate(Container.Empty, (all, owner) =>
                all.Merge(_hints.GetValueOrDefault((member.Number, owner.Number, name), all))
            );

    // Merges what some members hold, and repairs the owners among them.
    private Container Read(string name, Member[] asked)
    {
        var merged = asked.Aggregate(Container.Empty, (all, member) => all.Merge(Held(member, name)));
        Array.ForEach(asked, member => Merge(member, name, merged));
        return merged;
    }

    private void Merge(Member member, string name, Container container)
    {
        if (!member.IsOwner)
        {
            return;
        }

        var held = Held(member, name);
        var merged = held.Merge(container);
        if (merged != held)
        {
            member.Records[name] = merged;
            if (name != Key && broken != BrokenCollection.Rule4ArrivalsAreNotRead)
            {
                member.Memory?.Arrivals.Add(name);
            }
        }
    }

    // Returns how many owners hold a batch, and how many members. An owner that is away gets it later, record by record.
    private (int Owners, int Members) Spread(Member from, Dictionary<string, Container> batch)
    {
        var reached = Reached(from);
        var standIns = new Queue<Member>(reached.Prepend(from).Where(static member => !member.IsOwner));
        var holders = new HashSet<Member> { from };
        foreach (var owner in Owners)
        {
            var holder =
                Reaches(from, owner) ? owner
                : standIns.TryDequeue(out var standIn) ? standIn
                : from;
            holders.Add(holder);
            foreach (var (name, container) in batch)
            {
                if (holder != owner)
                {
                    var hint = (holder.Number, owner.Number, name);
                    _hints[hint] = _hints.GetValueOrDefault(hint, container).Merge(container);
                }
                else if (owner == from)
                {
                    from.Records[name] = container;
                }
                else
                {
                    Merge(owner, name, container);
                }
            }
        }

        return (holders.Count(static holder => holder.IsOwner), holders.Count);
    }

    private void Deliver((int Holder, int Owner, string Name) hint)
    {
        Merge(_members[hint.Owner], hint.Name, _hints[hint]);
        _hints.Remove(hint);
        _members[hint.Holder].Actor += _members[hint.Holder].IsOwner ? 0UL : 1; // rule 18 of floors
    }

    private void Sweep(Member owner)
    {
        var before = Stored(owner);
        owner.Floor = _floor;
        foreach (var name in owner.Records.Keys.ToList())
        {
            owner.Records[name] = Held(owner, name).Swept(_floor.Physical, lastWriteWins: true);
        }

        Demand(Stored(owner).SequenceEqual(before), "!a sweep changes what shows");
    }

    // CollectionTidier: has the leader write the head anew, or else purges (rule 7).
    private void Tidy(Member owner)
    {
        owner.Floor = _floor;
        var record = Held(owner, Key);
        var isEager = broken == BrokenCollection.Rule7PurgesAboveTheFloor;
        var isSettled = HeadOf(record, Now(owner)) is null || Run(Owners.First(first => Reaches(owner, first)), "settle", "");
        if (!isSettled || !(record.Context.Entries.IsEmpty || isEager) || broken == BrokenCollection.Rule7NeverPurges)
        {
            return;
        }

        var listed = HeadsIn(record).Aggregate(0UL, static (all, head) => all | head.Generations);
        foreach (var name in Names.Where(name => Held(owner, name).Context.Under(record.Context.Floor).Entries.IsEmpty || isEager))
        {
            var held = Held(owner, name);
            var kept = held.Siblings.ToArray().Where(version => !_adds.TryGetValue(version.Dot, out var add) || add.IsOf(listed));
            Assert.True(Container.TryCreate([.. kept], held.Context, out var purged));
            Merge(owner, name, purged);
        }
    }

    private sealed class Member(int number)
    {
        public int Number => number;
        public char Digit => (char)('0' + number);
        public bool IsOwner => number < 3;
        public Dictionary<string, Container> Records { get; } = [];
        public Memory? Memory { get; set; }
        public Opened? Opened { get; set; }
        public HybridTime Floor { get; set; }
        public HybridTime Last { get; set; }
        public ulong Actor { get; set; }
        public int Skew { get; set; }
    }
}
