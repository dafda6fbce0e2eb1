using Toystore.Core;
using Toystore.Core.Versions;

namespace Toystore.Tests.Model.Collections;

/// <summary>
/// The rounds, with one command each: add, remove, pop, del, expire, persist and read; zadd, which adds to another type; set and drop,
/// which write the key alone. The step open begins a round that the next command ends, so that other things can happen in between.
/// </summary>
internal sealed partial class CollectionWorld
{
    private const char Text = '$';

    private readonly Dictionary<Dot, Head> _heads = []; // a string is one of the type Text
    private int _creations;

    // Returns true if the command could run, and had nothing to write.
    private bool Run(Member member, string verb, string word)
    {
        if (verb is "set" or "drop")
        {
            WritePlainly(member, verb == "set" ? new Head(Text, 0) : null);
            return false;
        }

        var opened = member.Opened ?? Open(member);
        if (opened.HasQuorum && Held(member, Key).Siblings.ToArray().Any(version => !opened.Record.Context.Covers(version.Dot)))
        {
            opened = Open(member); // the commit would be refused, and the command run again
        }

        member.Opened = verb == "open" && member.IsOwner ? opened : null;
        var (record, head, old, now, hasQuorum, knew) = opened;
        var live = head?.IsAlive(now) == true ? old : null;
        var shown = live?.Elements.Keys.ToList() ?? [];
        var type = verb == "zadd" ? 'z' : 'h';
        var next = live is null ? null : head;
        var batch = new Dictionary<string, Container>();
        var ended = new List<Add>();
        string[] removed = [];
        switch (verb)
        {
            case "add" or "zadd" when shown.Count > 0 ? head!.Type == type : head is not null || !IsText(record):
                if (next?.Type != type)
                {
                    next = new Head(type, 1UL << (++_creations * 37 % 64));
                    member.Memory = new Memory(type, next.Generations) { CompleteAtHeadDigest = 0 };
                }

                if (shown.Count == 0 && member.Memory!.CompleteAtHeadDigest is not null)
                {
                    next = next.Expiring(null, now);
                }

                break;
            case "remove" when shown.Contains(word):
            case "pop" when hasQuorum && shown.Count > 0:
                removed = [verb == "pop" ? shown[0] : word];
                Excuse(knew.Where(add => add.Name == removed[0]));
                break;
            case "del" when live is not null || (head is null && IsText(record)):
                next = null;
                removed = [.. shown];
                Excuse(knew.Concat(_adds.Values.Where(add => record.Context.Covers(add.HeadDot))));
                break;
            case "expire" or "persist" when shown.Count > 0:
                next = head!.Expiring(verb == "persist" ? null : now + (word == "late" ? 10_000 : 2 * SkewMax), now);
                break;
            case "settle"
                when hasQuorum
                    && head is not null
                    && (live is null ? record.Siblings.Length > 1 : head.Digest != live.Digest || shown.Count == 0):
                break;
            default:
                return hasQuorum;
        }

        // CommitPlan. The head has the first dot. A stand-in does not learn the dots of what it writes.
        var headDot = Mint(member, record.Context.Join(Held(member, Key).Context));
        var memory = member.Memory!;
        foreach (var name in removed)
        {
            old!.Elements.Remove(name, out var saw);
            ended.AddRange(old == live ? saw! : []);
            var seen =
                broken != BrokenCollection.Rule2RemovalCoversWhatIsHeld
                    ? saw!.Aggregate(default(VersionVector), static (all, add) => all.With(add.Dot))
                    : Held(member, name).Context;
            Demand(saw!.TrueForAll(add => seen.Covers(add.Dot)) || old != live, "!a removal does not cover an add that it has seen");
            if (verb != "del" || broken != BrokenCollection.Rule2DeleteLeavesTheElements)
            {
                batch[name] = Held(member, name)
                    .Put(new Sibling(Mint(member, seen.Join(Held(member, name).Context)), default, kind: ValueKind.Tombstone), seen);
            }
        }

        Add? added = null;
        if (verb is "add" or "zadd")
        {
            var held = Held(member, word[..1]);
            added = new Add(word, Mint(member, held.Context), headDot, type, next!.Generations & (0 - next.Generations), record.Context);
            Excuse(_adds.Values.Where(add => add.Name == added.Name && held.Context.Covers(add.Dot)));
            batch[added.Name] = held.Put(new Sibling(added.Dot, default, kind: ValueKind.Element), held.Context);
            _adds[added.Dot] = added;
            memory.Elements[added.Name] = [added];
        }

        next = next is null ? null : Completed(next, memory, member.Floor);
        if (added is null || memory != old || broken != BrokenCollection.Rule1AddLeavesTheHead)
        {
            batch[Key] = Put(member, headDot, next, record.Context);
        }

        var (owners, members) = Spread(member, batch);
        var done =
            owners >= 2 ? Done.Strictly
            : members >= 2 && verb is not ("pop" or "settle") ? Done.Sloppily
            : Done.Maybe;
        added?.Added = done;
        ended.ForEach(add =>
        {
            if (done > add.Removed)
            {
                add.Removed = done;
            }
        });
        member.Memory = next is null || done == Done.Maybe ? null : memory;
        return false;
    }

    // Rules 3 and 5. Null if the head is deleted.
    private Head? Completed(Head head, Memory memory, HybridTime floor)
    {
        var until = head.AwaitsUntil > memory.AwaitsUntil ? head.AwaitsUntil : memory.AwaitsUntil;
        var isWhole = memory.CompleteAtHeadDigest is not null;
        var awaits = until > floor && broken != BrokenCollection.Rule5NothingIsAwaited;
        return memory.Elements.Count == 0 && (isWhole || broken == BrokenCollection.Rule3EmptyPartDeletesTheHead) && !awaits
            ? null
            : head with
            {
                Digest = isWhole || broken == BrokenCollection.Rule3PartHasADigest ? memory.Digest : null,
                AwaitsUntil = awaits ? until : default,
            };
    }

    // KeyOpener and CollectionLoader. Without a second owner, a stand-in is asked for the head, and nobody for elements.
    private Opened Open(Member member)
    {
        var reached = Reached(member);
        Member[] owners = [member, .. reached.Where(static other => other.IsOwner)];
        Member[] asked = owners.Length > 1 ? [member, owners[1 + (_time % (owners.Length - 1))]] : [member, .. reached.Take(1)];
        var record = Read(Key, asked);
        var now = Now(member);
        var head = HeadOf(record, now);
        var memory = member.Memory = head is null ? null : Load(member, head, record.Digest, head.IsAlive(now) ? owners : [member], asked);
        if (owners.Length > 1)
        {
            Check(head?.IsAlive(now) == true ? memory!.All : [], Done.Strictly);
        }

        var knew = _adds.Values.Where(add => Held(member, add.Name).Context.Covers(add.Dot)).Concat(memory?.All ?? []);
        return new Opened(record, head, memory, now, owners.Length > 1, [.. knew]);
    }

    private Memory Load(Member member, Head head, ulong record, Member[] owners, Member[] quorum)
    {
        if (member.Memory is not { } memory || (memory.Type, memory.Generations) != (head.Type, head.Generations))
        {
            memory = new Memory(head.Type, head.Generations);
            Load(member.IsOwner ? Names : [], [member]);
        }

        var isWhole = memory.CompleteAtHeadDigest == record || head.Digest == memory.Digest;
        Load([.. memory.Arrivals], owners.Length > 1 ? quorum : owners);
        isWhole |= head.Digest == memory.Digest;
        if (!isWhole && owners.Length > 1)
        {
            Load([.. Names.Where(name => owners.Any(owner => Held(owner, name).Digest != Held(member, name).Digest))], owners);
            isWhole = true;
            if (head.Digest != memory.Digest)
            {
                memory.AwaitsUntil = Clock(member);
            }
        }

        memory.CompleteAtHeadDigest = isWhole ? record : null;
        return memory;

        void Load(string[] names, Member[] asked)
        {
            foreach (var name in names)
            {
                memory.Elements.Remove(name);
                if (Showing(Read(name, asked), head) is [_, ..] adds)
                {
                    memory.Elements[name] = adds;
                }

                memory.Arrivals.Remove(name);
            }
        }
    }

    // A last write replaces what its coordinator holds, and the last write of one more owner.
    private void WritePlainly(Member member, Head? text)
    {
        var own = Held(member, Key);
        var other = Held(Reached(member).Find(static other => other.IsOwner) ?? member, Key);
        var seen = other.LastWrite is { } last ? own.Context.With(last.Dot) : own.Context;
        Excuse(_adds.Values.Where(add => own.Merge(other).Context.Covers(add.HeadDot)));
        Spread(member, new() { [Key] = Put(member, Mint(member, seen), text, seen) });
    }

    private Container Put(Member member, Dot dot, Head? head, VersionVector seen)
    {
        var kind =
            head is null ? ValueKind.Tombstone
            : head.Type == Text ? ValueKind.Bytes
            : ValueKind.Collection;
        if (head is not null)
        {
            _heads[dot] = head;
        }

        return Held(member, Key)
            .Put(new Sibling(dot, default, null, head?.ExpiresAt is { } at ? new UnixTime(at) : null, kind: kind), seen);
    }

    private Dot Mint(Member member, VersionVector above)
    {
        member.Last = new[] { Clock(member), above.Floor, above.Highest.Time }.Max().Next;
        return new Dot(new ActorId(new NodeId((ulong)member.Number + 1), member.Actor), member.Last);
    }

    private static bool IsText(Container record) => record.LastWrite?.Kind == ValueKind.Bytes;

    private List<Add> Showing(Container element, Head head) =>
        broken == BrokenCollection.Rule2TombstoneHidesAValue && element.LastWrite?.Kind == ValueKind.Tombstone
            ? []
            :
            [
                .. element
                    .Siblings.ToArray()
                    .Select(version => _adds.GetValueOrDefault(version.Dot))
                    .OfType<Add>()
                    .Where(add => add.IsOf(head.Generations)),
            ];

    // The heads that no later string hides, the last one first.
    private List<Head> HeadsIn(Container record) =>
        [
            .. Enumerable
                .Reverse(record.Siblings.ToArray())
                .Select(version => _heads.GetValueOrDefault(version.Dot))
                .OfType<Head>()
                .TakeWhile(static head => head.Type != Text),
        ];

    // Rule 6, as in CollectionHead.Of.
    private Head? HeadOf(Container record, long now)
    {
        var heads = HeadsIn(record);
        if (record.Siblings.Length == 1 || heads.Count == 0 || broken == BrokenCollection.Rule6LastHeadWins)
        {
            return heads.FirstOrDefault();
        }

        var living = heads
            .SelectMany(head => Enumerable.Range(0, 64).Select(static bit => 1UL << bit).Where(bit => (head.Generations & bit) != 0))
            .Select(bit =>
                heads.Where(head => (head.Generations & bit) != 0).MaxBy(static head => head.ExpirySetAt)! with
                {
                    Generations = bit,
                }
            )
            .Where(head => head.IsAlive(now))
            .ToList();
        var ofType = living.FindAll(head => head.Type == living[0].Type);
        return living.Count == 0
            ? Enumerable.Reverse(heads).MaxBy(static head => head.ExpirySetAt)
            : ofType.OrderBy(static head => head.Generations).MaxBy(static head => head.ExpirySetAt)! with
            {
                Generations = ofType.Aggregate(0UL, static (all, head) => all | head.Generations),
                Digest = null,
                AwaitsUntil = heads.Max(static head => head.AwaitsUntil),
            };
    }

    // Each generation is one bit.
    private sealed record Head(
        char Type,
        ulong Generations,
        ulong? Digest = null,
        HybridTime AwaitsUntil = default,
        long? ExpiresAt = null,
        long ExpirySetAt = 0
    )
    {
        public bool IsAlive(long now) => !(ExpiresAt <= now);

        public Head Expiring(long? at, long now) =>
            at == ExpiresAt ? this : this with { ExpiresAt = at, ExpirySetAt = Math.Max(now, ExpirySetAt + 1) };
    }

    // Knew: the adds that had reached the member.
    private sealed record Opened(Container Record, Head? Head, Memory? Memory, long Now, bool HasQuorum, List<Add> Knew);

    private sealed record Memory(char Type, ulong Generations)
    {
        public SortedDictionary<string, List<Add>> Elements { get; } = new(StringComparer.Ordinal);
        public HashSet<string> Arrivals { get; } = [];
        public ulong? CompleteAtHeadDigest { get; set; }
        public HybridTime AwaitsUntil { get; set; }
        public List<Add> All => [.. Elements.Values.SelectMany(static adds => adds)];
        public ulong Digest => All.Aggregate(0UL, static (sum, add) => sum + DotHash.Of(add.Dot));
    }
}
