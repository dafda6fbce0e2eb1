using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Jobs;
using Toystore.Node.Requests;

namespace Toystore.Node.Rounds;

/// <summary>Notes the changed keys in the <see cref="Footprint"/>s of a round's jobs, from the first job that has one on.</summary>
internal sealed class FootprintWrites(Keyspace keys)
{
    private static readonly TimeSpan ExpiryNoticeTime = TimeSpan.FromSeconds(5); // until watchers have heard of an expiry

    private readonly Dictionary<Key, Footprint> _soleWriters = []; // for each key that only one job has changed

    /// <summary>Notes the changes of a job whose reply is kept. <paramref name="before"/>: their first index in the journal.</summary>
    public void Add(Job job, int before)
    {
        var changed = keys.Journal.Skip(before).Select(static change => (change as Change.OfKey)?.Key ?? (change as Change.OfElement)?.Key);
        foreach (var (key, changes) in changed.OfType<StoredKey>().CountBy(static key => key))
        {
            job.Footprint?.Changed[key.Key] = null;
            if (job.Footprint is { } footprint && changes == key.Changes && !HasJustExpired(key, keys.Now))
            {
                _soleWriters[key.Key] = footprint;
            }
            else
            {
                _soleWriters.Remove(key.Key);
            }
        }
    }

    /// <summary>Tells each sole writer of a key its new version, once the writes have their dots.</summary>
    public void Complete(WriteSet set)
    {
        for (var index = 0; index < set.Places.Length; index++)
        {
            var key = set.Places[index].Key;
            if (_soleWriters.TryGetValue(key, out var footprint) && keys.IfOpen(key) is StoredKey stored)
            {
                var dot = set.Dots[index];
                var packed = dot == default ? null : set.WriteAt(index).Packed?.At(dot);
                footprint.Changed[key] = new SoleWrite(stored.Record.Digest, DotHash.Of(dot) ^ (packed?.Digest ?? 0));
            }
        }
    }

    /// <summary>True if the write of a key may hide the expiry of its value, or of some fields.</summary>
    public static bool HasJustExpired(StoredKey key, DateTimeOffset now)
    {
        var end = key.Record.LastWrite?.ExpiresAt;
        return key.Found.Collection is { ExpiredCount: > 0 } || (end <= UnixTime.From(now) && end > UnixTime.From(now - ExpiryNoticeTime));
    }
}
