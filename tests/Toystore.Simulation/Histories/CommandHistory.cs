using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Collections;
using Toystore.Simulation.Workloads;
using Toystore.Storage;

namespace Toystore.Simulation.Histories;

/// <summary>What clients asked of collections and were told, and the versions of heads and elements that reached the disks.</summary>
internal sealed class CommandHistory(IClusterUnderTest cluster, History history)
{
    /// <summary>The field of a counter.</summary>
    public const string CounterField = "n";

    /// <summary>The type that a key gets when its type is changed. No shared collection has it.</summary>
    public const KeyType OtherType = KeyType.SortedSet;

    private const int ElementHeaderBytes = 16;

    private readonly Dictionary<(Key Key, string Name), Item> _items = [];
    private readonly Dictionary<Key, List<Item>> _itemsOf = [];
    private readonly Dictionary<Key, List<CommandOp>> _commandsOf = [];
    private readonly Dictionary<Key, List<StoredVersion>> _versionsOf = [];
    private readonly Dictionary<Key, List<StoredVersion>> _packedOf = [];
    private readonly HashSet<Dot> _dots = [];
    private readonly HashSet<PackedVersion> _packed = [];

    private CollectionPlan Plan => cluster.Collections!;

    /// <summary>The collections of the run; none if it has none.</summary>
    public IReadOnlyList<SharedCollection> Collections => cluster.Collections?.Keys ?? [];

    /// <summary>The keys of all records of heads and elements that were ever stored.</summary>
    public IReadOnlyCollection<Key> Records => _versionsOf.Keys;

    /// <summary>The last read of each collection, when everything was mended and all owners held the same.</summary>
    public Dictionary<Key, CommandOp> Last { get; } = [];

    /// <summary>All commands, key by key.</summary>
    public IEnumerable<CommandOp> Commands => _commandsOf.Values.SelectMany(static commands => commands);

    /// <summary>Returns the commands whose first key this is, in the order in which they began.</summary>
    public IReadOnlyList<CommandOp> CommandsOf(Key key) => _commandsOf.GetValueOrDefault(key) ?? [];

    /// <summary>Returns the items that were sent to a key, or stored there.</summary>
    public IReadOnlyList<Item> ItemsOf(Key key) => _itemsOf.GetValueOrDefault(key) ?? [];

    /// <summary>Returns the versions of a record, in the order in which they were first stored.</summary>
    public IReadOnlyList<StoredVersion> VersionsOf(Key record) => _versionsOf.GetValueOrDefault(record) ?? [];

    /// <summary>Returns the packed elements of a key, in the order in which they were first stored.</summary>
    public IReadOnlyList<StoredVersion> PackedOf(Key key) => _packedOf.GetValueOrDefault(key) ?? [];

    /// <summary>Returns the item of a key with a name; null if there is none.</summary>
    public Item? Find(Key key, string name) => _items.GetValueOrDefault((key, name));

    /// <summary>True if a record is the head or an element of a collection of the run.</summary>
    public bool Has(Key record) => CollectionOf(record) is not null;

    /// <summary>Returns the collection whose head or element a record is; null for any other.</summary>
    public SharedCollection? CollectionOf(Key record)
    {
        var key = ElementKeys.TryGetCollection(record, out var owner) ? owner : record;
        return Collections.Count == 0 ? null : Collections.FirstOrDefault(collection => collection.Key == key);
    }

    /// <summary>Returns the name of the item that a version of an element carries; for a counter its number.</summary>
    public static string NameIn(Key record, Sibling version)
    {
        var value = version.Value.Span[ElementHeaderBytes..];
        if (!ElementKeys.TryGetCollection(record, out var key) || !new ElementRecords(key).TryGetName(record, out var name))
        {
            // The key has only the hash of a long name.
            name = value.Slice(sizeof(int), BinaryPrimitives.ReadInt32LittleEndian(value));
            value = value[(sizeof(int) + name.Length)..];
        }

        return Encoding.ASCII.GetString(value.IsEmpty ? name : value);
    }

    /// <summary>Notes that a client is about to send a command.</summary>
    public void Begin(CommandOp command)
    {
        history.Begin(command);
        Add(_commandsOf, command.Key, command);
        command.Needed = QuorumsOf(command.Key).Writes;
        foreach (var item in command.Items)
        {
            item.Adder = command;
            Add(item);
        }

        history.Note(command, string.Create(CultureInfo.InvariantCulture, $"sends {command.Text} to n{command.Node + 1:x}"));
    }

    /// <summary>Notes the reply of a command; null if the connection broke.</summary>
    public void End(CommandOp command, Reply? reply)
    {
        history.End(command);
        Take(command, reply);

        // A node that dies cannot take back what it has sent on, and that is carried out until its deadline.
        command.OverAt = command.EndedAt + (command.Told == Told.Unknown ? (5 * Plan.Timeout) + TimeSpan.FromSeconds(0.2) : TimeSpan.Zero);
        command.DotsUntil = command.Told == Told.Unknown ? UnixTime.From(history.Clocks.Latest + (command.OverAt - command.EndedAt)) : null;
        command.WasUndisturbed = IsUndisturbedSince(command) && command.EndedAt - command.BeganAt < Plan.Timeout / 4;
        command.Shown.ForEach(shown => Moved(command.Key, shown.Name)); // the move may be of the same batch, and not answered yet
        if (command is { Kind: CommandKind.Move, Shown: [var (_, name)] } && Moved(command.Target, name) is { Adder: null } moved)
        {
            moved.Adder = command;
            command.Items.Add(moved);
        }

        if (command.Told == Told.Done && command.Kind != CommandKind.Read)
        {
            var quorums = QuorumsOf(command.Key);
            command.Needed = Math.Min(command.Needed, quorums.Writes);
            command.Holders = command.IsAtomic ? quorums.Strict.Writes : HoldersOf(command);
        }

        history.Note(command, $"is told of {command.Text}: {command.Answer}");
        history.Tell(oracle => oracle.Ended(command));
    }

    /// <summary>True if nothing has been wrong with any node, wire or disk from some time before a command began until now.</summary>
    public bool IsUndisturbedSince(CommandOp command) =>
        Plan.HasSoundDisks && cluster.TogetherSince is { } since && since + TimeSpan.FromSeconds(1) < command.BeganAt;

    /// <summary>Returns the quorums of a key's slot.</summary>
    public Quorums QuorumsOf(Key key) => cluster.Ring.Voters.QuorumsOf(Slot.Of(key));

    /// <summary>Notes the versions in a batch that were on no disk before.</summary>
    public void Written(int node, StoreBatch batch)
    {
        if (Collections.Count == 0)
        {
            return;
        }

        var together = new List<StoredVersion>();
        foreach (var change in batch.Changes)
        {
            if (change.Delete || change.Key.Area == StoreArea.System || CollectionOf(change.Key.Key) is not { } collection)
            {
                continue;
            }

            var record = change.Key.Key;
            var isHint = change.Key.Area == StoreArea.Hints;
            var held = isHint
                ? HeldRecord.OfHint(change.Key, change.Bytes)
                : HeldRecord.Of(record, change.Bytes).Under(history.Ledger.FloorOf(node, Slot.Of(record)));
            foreach (var sibling in held.Container.Siblings.ToArray().Where(sibling => _dots.Add(sibling.Dot)))
            {
                together.Add(VersionOf(sibling));
                Add(node, collection, together[^1]);
                NoteDrops(node, together[^1]);
            }

            foreach (var packed in PackedVersion.AllIn(held.Container).Where(_packed.Add))
            {
                together.Add(VersionOf(new Sibling(packed.Dot, default, kind: ValueKind.Element)) with { Packed = packed });
                Add(_packedOf, record, together[^1]);
                (Find(record, packed.ItemName) ?? Moved(record, packed.ItemName))?.Versions.Add(together[^1]);
                Trace(node, together[^1], $"packed {packed.ItemName}");
            }

            StoredVersion VersionOf(Sibling sibling) =>
                new(record, sibling, held, history.Tick(), TimeSpan.FromTicks(cluster.Loop.Now), together, isHint);
        }
    }

    private static void Add<T>(Dictionary<Key, List<T>> lists, Key key, T entry) =>
        (lists.GetValueOrDefault(key) ?? (lists[key] = [])).Add(entry);

    private static string TextOf(Reply reply) => Encoding.ASCII.GetString(((Reply.Bulk)reply).Bytes.Span);

    private void Take(CommandOp command, Reply? reply)
    {
        command.Problem = (reply as Reply.Error)?.Text;
        command.Told = reply switch
        {
            null => Told.Unknown,
            Reply.Error(var text) => text.StartsWith("UNKNOWN", StringComparison.Ordinal) ? Told.Unknown : Told.NotDone,
            Reply.NullArray => Told.NotDone,
            _ => Told.Done,
        };
        switch (reply)
        {
            case Reply.NullArray:
                command.Problem = "a watched key has changed";
                break;
            case Reply.Integer(var number):
                command.Number = number;
                break;
            case Reply.Bulk:
                command.Shown.Add((TextOf(reply), TextOf(reply)));
                break;
            case Reply.Array(var parts) when command.Kind == CommandKind.Read && CollectionOf(command.Key)!.Type == KeyType.Hash:
                command.Shown.AddRange(parts.Chunk(2).Select(static pair => (TextOf(pair[0]), TextOf(pair[1]))));
                break;
            case Reply.Array(var names) when command.Kind == CommandKind.Read:
                command.Shown.AddRange(names.Select(static name => (TextOf(name), TextOf(name))));
                break;
            case Reply.Array(var each) when command.Kind == CommandKind.AddTogether:
                command.Items.Zip(each).ToList().ForEach(static pair => pair.First.IsRefused = pair.Second is Reply.Error);
                break;
            case Reply.Array([Reply.Integer(var deleted), _]) when command.ChangesType:
                command.Number = deleted;
                break;
            default:
                break;
        }
    }

    private void Add(Item item)
    {
        _items.Add((item.Key, item.Name), item);
        Add(_itemsOf, item.Key, item);
    }

    private void Add(int node, SharedCollection collection, StoredVersion version)
    {
        Add(_versionsOf, version.Record, version);
        var kind = version.Sibling.Kind;
        var isHead = version.Record == collection.Key;
        if (kind == ValueKind.Element && !collection.IsCounter)
        {
            var name = NameIn(version.Record, version.Sibling);
            (Find(collection.Key, name) ?? Moved(collection.Key, name))?.Versions.Add(version);
        }

        var what = isHead ? $"the key's {kind}" : string.Join(",", VersionsOf(version.Record).Select(Carried).OfType<string>().TakeLast(1));
        Trace(node, version, !isHead && kind == ValueKind.Tombstone ? $"the removal of {what}" : what);

        static string? Carried(StoredVersion version) =>
            version.Sibling.Kind == ValueKind.Element ? NameIn(version.Record, version.Sibling) : null;
    }

    private void NoteDrops(int node, StoredVersion write)
    {
        foreach (var element in PackedOf(write.Record).Where(element => !element.DroppedBy.Exists(write.Knows) && write.Follows(element)))
        {
            element.DroppedBy.Add(write);
            Trace(node, write, $"the removal of {element.Packed!.ItemName}");
        }
    }

    private void Trace(int node, StoredVersion version, string what) =>
        cluster.Trace.Note(
            string.Create(CultureInfo.InvariantCulture, $"n{node + 1:x}"),
            $"first {(version.IsHint ? "keeps" : "stores")} {what} in {CollectionOf(version.Record)!.Key}: {version} in {version.Held.Container}"
        );

    // Returns the item that a move has brought to a list; null if no move could have.
    private Item? Moved(Key target, string name)
    {
        if (Find(target, name) is null && target == CollectionPlan.MovedTo && Find(CollectionPlan.MovedFrom, name) is { } source)
        {
            Add(new Item(target, name, name) { Source = source });
        }

        return Find(target, name);
    }

    // A write that is not atomic may have fallen back, so the versions say who has it. All that were stored while it ran count.
    private int HoldersOf(CommandOp command)
    {
        var slot = Slot.Of(command.Key);
        var written = _versionsOf
            .Where(each => Slot.Of(each.Key) == slot)
            .SelectMany(static each => each.Value)
            .Where(command.MayHaveWritten)
            .ToList();

        // Reads ask the log, not the owners, so they need not show a fallback's write until its hint has arrived.
        var isLogged = written.TrueForAll(static version => version.Dot.Actor.Node == default);
        return isLogged ? QuorumsOf(command.Key).Strict.Writes : 0;
    }
}
