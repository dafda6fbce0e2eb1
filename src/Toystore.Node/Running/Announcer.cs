using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Publishing;
using Toystore.Node.Watching;

namespace Toystore.Node.Running;

/// <summary>
/// Tells those who wait for the leader's writes. Blocked clients and the listeners to events and channels hear from the leader. Watchers
/// and the surveys of caches read the copies, so their slots are sealed early.
/// </summary>
internal sealed class Announcer(KeyWaiters waiters, ChangeStreams streams, Publisher publisher, EntryWriter entries, CurrentCluster cluster)
{
    private readonly HashSet<Slot> _watched = [];
    private readonly HashSet<Slot> _ofCaches = [];

    /// <summary>True if any client listens to keyspace events.</summary>
    public bool AreEventsWanted => streams.AreEventsWanted;

    /// <summary>Notes a write of a key, or of its elements.</summary>
    public void NoteChanged(Key key)
    {
        waiters.Wake(key); // that need not wait for the commit: a poll only says that a pop is worth trying
        if (streams.Watches(key.Span))
        {
            _watched.Add(Slot.Of(key));
        }
        else if (cluster.Now.Topology.Settings.Caches is { IsEmpty: false } caches && caches.IndexOf(key.Span) >= 0)
        {
            _ofCaches.Add(Slot.Of(key));
        }
    }

    /// <summary>Announces the expiry of a record that is about to be replaced. The owners' timers would come too late for it.</summary>
    public void NoteReplaced(Key key, Container record, UnixTime now)
    {
        if (AreEventsWanted && streams.Watches(key.Span) && streams.Local.ExpiryOf(key, record) is { } expiry && expiry.At <= now)
        {
            Announce(new KeyEvent(key, "expired", default) { Expiry = expiry });
        }
    }

    /// <summary>Sends the events and the messages of operations, once they are committed.</summary>
    public void Announce(List<Change.Event>? events, List<Change.Message>? messages) =>
        entries.WhenConfirmed(() =>
        {
            messages?.ForEach(publisher.Send);
            events?.ForEach(happened => streams.Announce(happened.Key, happened.Name));
        });

    /// <summary>Seals the slots in which a watched key has changed.</summary>
    public void SealWatched() => Seal(_watched);

    /// <summary>Seals the slots in which a key of a cache has changed.</summary>
    public void SealCaches()
    {
        Seal(_watched);
        Seal(_ofCaches);
    }

    private void Announce(KeyEvent happened) => entries.WhenConfirmed(() => streams.Announce(happened));

    private void Seal(HashSet<Slot> slots)
    {
        foreach (var slot in slots)
        {
            entries.Seal(slot);
        }

        slots.Clear();
    }
}
