using System.Text;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Oracles;

/// <summary>The beginning of a backup.</summary>
/// <param name="Moment">The place in the order of all that was begun and ended.</param>
/// <param name="At">The world's time.</param>
/// <param name="Answered">The requests of the bank that were done by then.</param>
internal sealed record BackupBegin(long Moment, TimeSpan At, IReadOnlyList<BankRequest> Answered);

/// <summary>A backup as it is read from its place.</summary>
/// <param name="Entries">The entries of each key.</param>
/// <param name="Doubts">The reason for each slot that is in doubt.</param>
internal sealed record BackupContent(ILookup<Key, BackupEntry> Entries, IReadOnlyDictionary<int, string> Doubts);

/// <summary>
/// In each slot that a backup does not name as in doubt, it has every write that was acknowledged before it began, or what has replaced
/// that, and nothing that was deleted before. No slot has what nobody wrote. At rest an incremental backup equals a full one.
/// </summary>
/// <remarks>
/// A backup is judged as one read of each key that lasts as long as its run, and that meets every write which W members have, stand-ins
/// included. Lost disks excuse as they do for reads (<see cref="DotLedger"/>).
/// </remarks>
internal sealed class Backups(IClusterUnderTest cluster, History history, ItemExpectations items, BankBackups bank)
{
    private readonly Expectations _expectations = new(history, history.Ledger, history.Clocks)
    {
        AsksAllMembers = true,
        Near = history.Groups.RegionOf(cluster.Backups?.Near ?? 0),
    };

    /// <summary>Returns the beginning of a backup that begins now.</summary>
    public BackupBegin Begin() => new(history.Tick(), TimeSpan.FromTicks(cluster.Loop.Now), bank.Answered());

    /// <summary>Judges a backup that ends now.</summary>
    public void Judge(BackupBegin begin, BackupContent backup)
    {
        history.Clocks.Look();
        foreach (var key in history.Keys)
        {
            JudgeValues(begin, key, backup.Entries[key.Key], IsWhole(backup, key.Key));
        }

        foreach (var collection in history.Commands.Collections.Where(static collection => !collection.IsCounter))
        {
            JudgeElements(begin, collection.Key, backup.Entries[collection.Key], IsWhole(backup, collection.Key));
        }

        foreach (var problem in bank.ProblemsOf(begin, backup))
        {
            Report(FailureKind.Outcome, begin, problem);
        }

        foreach (
            var key in backup.Entries.Where(key =>
                !bank.Has(key.Key) && !history.Commands.Has(key.Key) && history.Keys.All(its => its.Key != key.Key)
            )
        )
        {
            Report(FailureKind.Outcome, begin, $"has {key.Key}, which nobody ever wrote.");
        }
    }

    /// <summary>Compares two backups of a cluster at rest, leaving out what may have expired in between.</summary>
    public void Compare(BackupContent incremental, BackupContent full)
    {
        foreach (var key in incremental.Entries.Concat(full.Entries).Select(static entries => entries.Key).Distinct())
        {
            var one = TextOf(incremental.Entries[key]);
            var other = TextOf(full.Entries[key]);
            if (one != other && IsWhole(incremental, key) && IsWhole(full, key))
            {
                var text = $"At rest an incremental backup has [{one}] of {key}, and a full one has [{other}]. {items.Holdings(key)}.";
                cluster.Violations.Add(FailureKind.Convergence, nameof(Backups), text);
            }
        }

        // Where one copy is enough, nobody can tell an owner what its damaged record had.
        foreach (var (slot, reason) in full.Doubts.Where(doubt => cluster.Ring.Voters.QuorumsOf(new Slot((ushort)doubt.Key)).Writes > 1))
        {
            cluster.Violations.Add(FailureKind.Convergence, nameof(Backups), $"At rest slot {slot} of a backup is in doubt: {reason}.");
        }
    }

    private static bool IsWhole(BackupContent backup, Key key) => !backup.Doubts.ContainsKey(Slot.Of(key).Index);

    private void JudgeValues(BackupBegin begin, KeyHistory key, IEnumerable<BackupEntry> entries, bool isWhole)
    {
        var group = history.Groups.Of(key.Key, cluster.Backups?.Near ?? 0);
        var read = new ReadOp(Operation.LastReader, 0, key.Key, new ReadOptions(), key.Quorums.Covering) { Begin = begin.Moment };
        var values = entries.SelectMany(static entry => entry.Versions).OfType<Value>().ToList();
        values.ForEach(value => history.Show(read, value));
        var wrong = read.Strange.Concat(
            read.Shown.Where(
                    (write, index) =>
                        !write.MayHaveHappened
                        || write.ExpiresAt - values[index].ExpiresAt > TimeSpan.FromMilliseconds(1)
                        || write.ExpiresAt.HasValue != values[index].ExpiresAt.HasValue
                )
                .Select(static write => $"{write}, which was refused or had another expiry")
        );
        if (wrong.FirstOrDefault() is { } strange)
        {
            Report(FailureKind.Outcome, begin, $"has in {key.Key} {strange}.");
        }

        if (isWhole)
        {
            _expectations.In(group).Judge(read);
        }

        foreach (var (kind, value, _, by) in read.Findings)
        {
            var has = $"has [{string.Join(" ", read.Shown.Select(static write => write.Name))}] in {key.Key}";
            var where = history.Ledger.Whereabouts(value);
            if (kind is FindingKind.Missing or FindingKind.Vanished)
            {
                Report(FailureKind.LostWrite, begin, $"{has}, and lacks {value}. {where}");
            }
            else
            {
                Report(FailureKind.Resurrection, begin, $"{has}, although {value} was gone after {by}. {where}");
            }
        }
    }

    private void JudgeElements(BackupBegin begin, Key key, IEnumerable<BackupEntry> entries, bool isWhole)
    {
        var read = new CommandOp(0, 0, key, CommandKind.Read, "a backup") { Begin = begin.Moment, WasUndisturbed = true };
        var fields = new HashSet<string>();
        foreach (var element in entries.SelectMany(static entry => entry.Part?.Elements ?? []))
        {
            var name = NameOf(element);
            if (history.Commands.Find(key, name) is not { IsRefused: false, Adder: null or { MayHaveHappened: true } } item)
            {
                Report(FailureKind.Outcome, begin, $"has {name} in {key}, which nobody has added.");
                continue;
            }

            fields.Add(item.Field);
            if (isWhole && items.WhyGone(item, read) is { } why)
            {
                Report(FailureKind.Resurrection, begin, $"has {item} after {why}. {items.Whereabouts(item)}");
            }
        }

        foreach (var item in isWhole ? history.Commands.ItemsOf(key) : [])
        {
            if (
                item.IsDone
                && item.Adder!.End < begin.Moment
                && !fields.Contains(item.Field)
                && (items.MustKnow(item, read) || !(items.WasAnyLost(item.Versions) || MayBeElsewhere(item.Adder)))
                && !items.MayBeGone(item)
            )
            {
                Report(FailureKind.LostWrite, begin, $"lacks {item} after {item.Adder}. {items.Whereabouts(item)}");
            }
        }
    }

    // A write that the voters lack may be only in its client's region, which a backup in another one does not ask (regions.md, rule 15).
    private bool MayBeElsewhere(CommandOp write) => write.Holders == 0 && history.Groups.RegionOf(write.Node) != _expectations.Near;

    private static string NameOf(CollectionElement element) =>
        Encoding.ASCII.GetString((element.Value.IsEmpty ? element.Name : element.Value).Span);

    private string TextOf(IEnumerable<BackupEntry> entries)
    {
        var words = new List<string>();
        foreach (var entry in entries.TakeWhile(entry => !(entry.Part?.ExpiresAt <= history.Clocks.Latest)))
        {
            words.AddRange((entry.Part?.Elements ?? []).Select(NameOf));
            foreach (var version in entry.Versions)
            {
                if (version is { } value && !(value.ExpiresAt <= history.Clocks.Latest))
                {
                    words.Add(Encoding.ASCII.GetString(value.Bytes.Span).Split('|')[0]);
                }
                else if (words is [.., not "-"])
                {
                    words.Add("-");
                }
            }
        }

        return string.Join(" ", words);
    }

    private void Report(FailureKind kind, BackupBegin begin, string text) =>
        cluster.Violations.Add(
            kind,
            nameof(Backups),
            FormattableString.Invariant($"The backup that began at {begin.At.TotalSeconds:0.000000} s {text}")
        );
}
