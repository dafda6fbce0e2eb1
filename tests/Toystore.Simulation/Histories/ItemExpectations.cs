using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Collections;

namespace Toystore.Simulation.Histories;

/// <summary>What the promises of collections say that a read must and must not show (docs/protocols/collections.md).</summary>
/// <remarks>
/// <para>
/// An item must show unless something could know it and may have removed it. A reply that names the item says so. Where none does, as for
/// a DEL or a pop whose outcome is unknown, the disks say it: a version that was stored while the command ran knows the item, or the head
/// that was written with it. So an add on the other side of a partition is not excused by a delete that merely came later.
/// </para>
/// <para>
/// Two things end a collection whatever they knew, because the last write decides between them and a head: another type, and an expiry.
/// Only what was added with them in view is safe from them.
/// </para>
/// </remarks>
internal sealed class ItemExpectations(IClusterUnderTest cluster, History history, CommandHistory commands)
{
    /// <summary>True if something may have removed an item, or has ended its collection, by now.</summary>
    public bool MayBeGone(Item item)
    {
        var heads = HeadsOf(item);
        return commands.CommandsOf(item.Key).Any(command => MayRemove(command, item, heads))
            || commands.ItemsOf(item.Key).Any(later => HasReplaced(later, item) && MayBeGone(later))
            || commands
                .VersionsOf(item.Key)
                .Any(version =>
                    (IsOfOtherType(version.Sibling) || MayHaveExpired(version))
                    && (heads.Count == 0 || heads.Exists(head => !head.Follows(version)))
                );
    }

    /// <summary>True if a version of a key is a string, or the head of a collection of another type.</summary>
    public static bool IsOfOtherType(Sibling version) =>
        version.Kind == ValueKind.Bytes || CollectionHead.Read(version)?.Type == CommandHistory.OtherType;

    /// <summary>
    /// True if a read may lack the field of a packed item, because a record has replaced it that the read need not see. The record must
    /// have been stored no later than the write that dropped the item.
    /// </summary>
    public bool MayLackReplacement(Item item, CommandOp read) =>
        commands
            .ItemsOf(item.Key)
            .Any(later =>
                HasReplaced(later, item)
                && (
                    HasUnpacked(later, item)
                        ? WasAnyLost(later.Versions) || (read.Client != Operation.LastReader && !MustKnow(later, read))
                        : MayLackReplacement(later, read)
                )
            );

    /// <summary>True if a command that may have happened may have taken an item from its key.</summary>
    public bool MayRemove(CommandOp command, Item item) => MayRemove(command, item, HeadsOf(item));

    /// <summary>
    /// Returns the command after which a read must not show an item; null if there is none. Where it is not known which version a command
    /// has removed, as of a field that was written again, the disks say it.
    /// </summary>
    public CommandOp? WhyGone(Item item, CommandOp read) =>
        commands
            .CommandsOf(item.Key)
            .FirstOrDefault(command =>
                command.Told == Told.Done
                && command.Kind != CommandKind.Read
                && command.End < read.Begin
                && HasRemoved(command, item, read)
                && Reaches(command, [.. item.Versions, .. RemovalsOf(item), .. EndsOf(command)], read)
            );

    /// <summary>True if a read must know of an item's add.</summary>
    public bool MustKnow(Item item, CommandOp read) =>
        item.IsDone && item.Adder!.End < read.Begin && Reaches(item.Adder, [.. item.Versions, .. HeadsOf(item)], read);

    /// <summary>
    /// True if a read must know of a command that is done, and has written these versions: enough of those who had them have not lost them.
    /// The last read sees all that any disk has. Any other one has to be strict.
    /// </summary>
    public bool Reaches(CommandOp command, IReadOnlyList<StoredVersion> versions, CommandOp read)
    {
        var quorums = commands.QuorumsOf(command.Key);
        var dots = versions.Select(static version => version.Dot).ToList();
        var isLast = read.Client == Operation.LastReader;
        var copies = isLast ? Math.Max(command.Holders, command.Needed) : command.Holders;
        var fact = new Fact(copies, command.Begin, command.End, cluster.Durability == WriteDurability.Fsync, default, command)
        {
            IsWhole = true,
        };
        var lost = command.IsAtomic && MustKeepAtomic(command.Key) ? 0 : history.Ledger.Lost(dots, fact, command.Key);
        if (command.Holders == 0)
        {
            // Stand-ins may have counted, and these do not say what they have lost.
            lost = dots.SelectMany(dot => history.Ledger.LossesOf(dot).Concat(history.Ledger.HintLossesOf(dot)))
                .Where(loss => !(fact.IsDurable && loss.How == DiskLoss.PowerCut))
                .DistinctBy(static loss => loss.Node)
                .Count();
        }

        return copies > 0
            && (isLast || IsStrict(read))
            && (history.IsElastic ? lost == 0 : copies - lost + (isLast ? quorums.Copies : quorums.Strict.Reads) > quorums.Copies);
    }

    /// <summary>True if any disk has lost one of some versions, or of those that were stored together with them.</summary>
    public bool WasAnyLost(IEnumerable<StoredVersion> versions) =>
        versions
            .SelectMany(static version => version.Batch)
            .Any(version => history.Ledger.LossesOf(version.Dot).Count + history.Ledger.HintLossesOf(version.Dot).Count > 0);

    /// <summary>True if disks have lost one of some versions of a key, in a way that atomic operations need not survive.</summary>
    public bool IsLossExcused(Key key, IEnumerable<StoredVersion> versions) => !MustKeepAtomic(key) && WasAnyLost(versions);

    /// <summary>Returns the tombstones that know a version of an item, and the writes that have dropped a packed one.</summary>
    public List<StoredVersion> RemovalsOf(Item item) =>
        [.. SuccessorsOf(item).Where(later => later.Sibling.Kind == ValueKind.Tombstone || later.Record == item.Key)];

    /// <summary>True if an item may have been moved to this list twice, because disks have lost the first move.</summary>
    public bool MayBeTwice(Item item) =>
        item.Source is { } source && RemovalsOf(source) is { Count: > 1 } removals && IsLossExcused(source.Key, removals);

    /// <summary>Returns where the versions of an item are now, for a person.</summary>
    public string Whereabouts(Item item) =>
        item.Versions.Count == 0
            ? "It was never stored."
            : $"It was stored as {string.Join(", ", item.Versions)}; now {Holdings(item.Versions[0].Record)}. Of its key {Holdings(item.Key)}.";

    /// <summary>Returns what each owner holds of a record, for a person.</summary>
    public string Holdings(Key record) =>
        string.Join(
            "; ",
            history
                .Ledger.OwnersOf(record)
                .Select(owner => $"{DotLedger.IdOf(owner)} has {history.Ledger.Visible(owner, record).Container}")
        );

    // Atomic operations survive one lost disk, unless it had the only copy, or nobody can detect the loss.
    private bool MustKeepAtomic(Key key) =>
        history.Ledger.LostDisks <= (commands.QuorumsOf(key).Copies > 1 ? 1 : 0) && !cluster.HadUndetectableRollBack;

    // A field that was written again goes with its later value, whose removal need not know the earlier one.
    private static bool HasReplaced(Item later, Item item) =>
        later.Field == item.Field
        && item.Versions is [.., var last]
        && later.Versions is [var first, ..]
        && first.Moment > last.Moment
        && (first.Follows(last) || HasUnpacked(later, item));

    // True if the write of a record has dropped a packed item: in the same batch, or in a second commit.
    private static bool HasUnpacked(Item later, Item item) =>
        later.Versions is [{ Packed: null } record, ..]
        && item.Versions[^1]
            .DroppedBy.Exists(drop =>
                drop.Batch == record.Batch || (drop.Moment > record.Moment && later.Adder?.MayHaveWritten(drop) == true)
            );

    private bool IsStrict(CommandOp read) => read.IsAtomic || read.WasUndisturbed || !(read.MayBeStale || MayShowMergedKey(read));

    // Without the log, only a key that a fallback has written is read without being stale. It builds on copies that lag behind the log.
    private bool MayShowMergedKey(CommandOp read) =>
        read.MayHaveFallenBack && commands.VersionsOf(read.Key).Any(static version => version.Dot.Actor.Node != default);

    // The head that was stored with an item; where its records went one by one, each that its node has written meanwhile.
    private List<StoredVersion> HeadsOf(Item item) =>
        [
            .. item.Versions.SelectMany(version =>
                version.Batch.FirstOrDefault(other => other.Record == item.Key && other.Packed is null) is { } head
                    ? [head]
                    : commands
                        .VersionsOf(item.Key)
                        .Where(other => other.Dot.Actor.Node == version.Dot.Actor.Node && item.Adder?.MayHaveWritten(other) != false)
            ),
        ];

    private IEnumerable<StoredVersion> SuccessorsOf(Item item) =>
        item
            .Versions.SelectMany(version => version.Packed is null ? commands.VersionsOf(version.Record) : version.DroppedBy)
            .Where(later => !item.Versions.Exists(own => own.Dot == later.Dot) && item.Versions.Exists(later.Knows))
            .DistinctBy(static later => later.Dot);

    private IEnumerable<StoredVersion> EndsOf(CommandOp command) => commands.VersionsOf(command.Key).Where(command.MayHaveWritten);

    private bool MayHaveExpired(StoredVersion version) =>
        version.Sibling.ExpiresAt?.ToDateTimeOffset() <= history.Clocks.Latest.AddMilliseconds(1);

    private bool MayRemove(CommandOp command, Item item, List<StoredVersion> heads)
    {
        var isNamed = command.Kind == CommandKind.Remove && command.Field == item.Field && (command.IsOpen || command.Number > 0);
        var isDelete = command.Kind is CommandKind.Delete or CommandKind.PlainDelete;
        if (command.Took(item))
        {
            return true;
        }

        if (!command.MayHaveHappened || !(isNamed || isDelete || (command.Kind is CommandKind.Pop or CommandKind.Move && command.IsOpen)))
        {
            return false;
        }

        // What is added and removed in one entry leaves nothing on any disk, and a field that is removed and written again no tombstone.
        return item.Versions.Count == 0
            ? item.Adder is not { } adder || adder.BeganAt <= command.OverAt
            : (isNamed ? SuccessorsOf(item) : RemovalsOf(item)).Any(command.MayHaveWritten)
                || (isDelete && EndsOf(command).Any(end => Ends(end, heads)));
    }

    // A delete where the last write wins may know only the last head, which has replaced the others.
    private bool Ends(StoredVersion end, List<StoredVersion> heads) =>
        heads.Exists(end.Knows) || commands.VersionsOf(end.Record).Any(later => end.Knows(later) && heads.Exists(later.Knows));

    private bool HasRemoved(CommandOp command, Item item, CommandOp read)
    {
        return command.Kind switch
        {
            CommandKind.Pop or CommandKind.Move => command.Took(item) && IsOnce(),
            CommandKind.Remove when command.Field != item.Field => false,
            CommandKind.Remove when command.Number > 0 && IsOnce() && IsOnly() => true,

            // A node whose clock is ahead finds nothing to delete while the key lives on for the others.
            CommandKind.Delete when command.Number == 0 && commands.VersionsOf(item.Key).Any(MayHaveExpired) => IsCovered(),
            CommandKind.Remove or CommandKind.Delete => IsCovered() || (command.WasUndisturbed && WasThere()),

            // These write the head alone. A write that has not seen them, or that they have not seen, keeps all elements.
            CommandKind.PlainDelete or CommandKind.PlainSet => IsAlone() && WasThere() && MustSeeAllBefore(),
            CommandKind.Expire => read.Client == Operation.LastReader && command.Number > 0 && IsAlone() && WasThere(),
            _ => false,
        };

        // An add that gets a new dot after it was removed under the first one is there again.
        bool IsOnce() =>
            !MayBeTwice(item)
            && item.Versions.TrueForAll(version => version == item.Versions[0] || version.Moment < command.Begin)
            && (item.Versions.Count < 2 || item.Adder?.End < command.Begin);

        bool IsOnly() => item.Field == item.Name && !commands.ItemsOf(item.Key).Any(other => other.Field == item.Field && other != item);

        bool WasThere() => item.Source is null && MustKnow(item, command);

        bool IsCovered() =>
            item.Versions.Count > 0
            && !MayBeTwice(item)
            && item.Versions.TrueForAll(version => RemovalsOf(item).Exists(end => command.MayHaveWritten(end) && end.Follows(version)));

        bool IsAlone() =>
            commands.IsUndisturbedSince(command) && OtherWrites().All(other => other.Begin > command.End || other.OverAt < command.BeganAt);

        // A plain write asks R owners what it replaces, which is not a strict quorum where R + W <= N.
        bool MustSeeAllBefore()
        {
            var quorums = commands.QuorumsOf(item.Key);
            return (
                quorums.Overlap || OtherWrites().All(other => other.Begin > command.End || other.Holders + quorums.Reads > quorums.Copies)
            );
        }

        IEnumerable<CommandOp> OtherWrites() =>
            commands.Commands.Where(other =>
                other != command
                && other.Kind != CommandKind.Read
                && (other.Key == item.Key || other.Target == item.Key || other.Items.Exists(added => added.Key == item.Key))
            );
    }
}
