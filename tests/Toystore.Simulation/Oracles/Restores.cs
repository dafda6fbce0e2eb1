using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Oracles;

/// <summary>
/// A restore of missing keys neither erases nor hides an acknowledged write. Each value that it sends gets a name of its own, and enters
/// the history as a write that has seen nothing and whose outcome is unknown: so the other oracles notice what it erases. This one looks
/// at what it hides where the last write wins.
/// </summary>
/// <remarks>
/// A write that a strict quorum did not have when its key was first sent is excused if its dot is from before the restore began, or half
/// a margin behind the fastest clock.
/// </remarks>
internal sealed class Restores(IClusterUnderTest cluster, History history) : IOracle
{
    private const int Client = 99;

    private static readonly SeenContext Nothing = new(default, default, new HashSet<string>(), new HashSet<string>());

    private readonly Dictionary<(Guid Restore, Key Key), BackupEntry> _renamed = [];
    private readonly List<(WriteOp Write, Dot Dot, DateTimeOffset Excused)> _stored = [];
    private DateTimeOffset _begun;
    private int _names;

    /// <summary>Returns the entry that is sent in the place of one from a backup; null for a collection, which is not restored.</summary>
    public BackupEntry? Rename(RestoreBatch batch, BackupEntry entry)
    {
        if (batch.Begun > _begun)
        {
            _begun = batch.Begun;
        }

        return history.Commands.Has(entry.Key)
            ? null
            : _renamed.GetValueOrDefault((batch.Id, entry.Key))
                ?? (
                    _renamed[(batch.Id, entry.Key)] = entry with
                    {
                        Versions = [.. entry.Versions.OfType<Value>().Select(value => (Value?)Rename(entry.Key, value))],
                    }
                );
    }

    public void FirstStored(StoredDot stored, WriteOp? write)
    {
        if (write is { Client: Client, IsLastWrite: true })
        {
            var behind = history.Clocks.Look().Max() - (cluster.Backups!.Margin / 2);
            _stored.Add((write, stored.Sibling.Dot, behind > _begun ? behind : _begun));
        }
    }

    public void CameToRest()
    {
        foreach (var (restored, dot, excused) in _stored)
        {
            var key = history.Of(restored.Key);
            var below = history.Ledger.DotsOf(key.Key).Where(other => other.CompareTo(dot) < 0).DefaultIfEmpty().Max();
            if (
                key.Writes.Find(write => write.Highest == below) is { Told: Told.Done, IsDelete: false, ExpiresAt: null } hidden
                && !history.Expectations.MayBeReplacedFromBehind(key, hidden, below)
                && (
                    (history.Clocks.LastSet == 0 && below.Time.Physical.ToDateTimeOffset() > excused)
                    || history
                        .Expectations.In(restored.Group)
                        .Proof(hidden, history.Groups.QuorumsOf(key.Key, restored.Group).Strict.Reads, restored.Begin)
                        is not null
                )
            )
            {
                cluster.Violations.Add(
                    FailureKind.LostWrite,
                    nameof(Restores),
                    $"A restore of missing keys hides an acknowledged write: {restored.Name} has the dot {dot}, right above {hidden}."
                );
            }
        }
    }

    private Value Rename(Key key, Value value)
    {
        var name = FormattableString.Invariant($"r{++_names}");
        var payload = History.Payload(name, value.Bytes.Length);
        var write = history.BeginWrite(
            Client,
            cluster.Backups?.Near ?? 0,
            key,
            name,
            payload,
            new WriteOptions(),
            Nothing,
            value.ExpiresAt
        );
        write.Attempts = int.MaxValue; // each try has a dot of its own
        history.End(write, null);
        return value with { Bytes = payload };
    }
}
