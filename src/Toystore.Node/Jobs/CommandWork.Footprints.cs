using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Versions;

namespace Toystore.Node.Jobs;

/// <content>Fills the footprints of the jobs that have one (<see cref="Footprint"/>).</content>
internal sealed partial class CommandWork
{
    private static readonly TimeSpan ExpiryNoticeTime = TimeSpan.FromSeconds(5); // until watchers have heard of an expiry

    private Dictionary<Key, Footprint>? _soleWriters; // for each key that only one job has changed

    private void BeginFootprint(Job job)
    {
        job.Footprint?.Clear();
        _keys.KeysRead = job.Footprint?.Read;
    }

    // Notes the changes of a job whose reply is kept. They begin at this index of the journal.
    private void KeepFootprint(Job job, int before)
    {
        _keys.KeysRead = null;
        if (job.Footprint is null && _soleWriters is null)
        {
            return;
        }

        var keys = _keys.Journal.Skip(before).Select(static change => (change as Change.OfKey)?.Key ?? (change as Change.OfElement)?.Key);
        foreach (var (key, changes) in keys.OfType<StoredKey>().CountBy(static key => key))
        {
            job.Footprint?.Changed[key.Key] = null;
            if (job.Footprint is { } footprint && changes == key.Changes && !HasJustExpired(key))
            {
                (_soleWriters ??= [])[key.Key] = footprint;
            }
            else
            {
                _soleWriters?.Remove(key.Key);
            }
        }
    }

    // True if the write of a key may hide the expiry of its value, or of some fields.
    private bool HasJustExpired(StoredKey key)
    {
        var end = key.Record.LastWrite?.ExpiresAt;
        return key.Found.Collection is { ExpiredCount: > 0 }
            || (end <= UnixTime.From(_keys.Now) && end > UnixTime.From(_keys.Now - ExpiryNoticeTime));
    }

    // Completes the footprints, now that the jobs have their outcomes and the writes have their dots.
    private void EndFootprints()
    {
        for (var request = _first; request is not null; request = request.Next)
        {
            for (var index = 0; index < request.Replies.Count; index++)
            {
                request.Jobs[index].Footprint?.IsKnown = request.Replies[index] is not (Reply.Needs or Reply.Error { Cause: not null });
            }
        }

        for (var index = 0; _soleWriters is not null && index < _set?.Places.Length; index++)
        {
            var key = _set.Places[index].Key;
            if (_soleWriters.TryGetValue(key, out var footprint) && _keys.IfOpen(key) is StoredKey stored)
            {
                footprint.Changed[key] = new SoleWrite(stored.Record.Digest, DotHash.Of(_set.Dots[index]));
            }
        }

        _soleWriters = null;
        _keys.KeysRead = null;
    }
}
