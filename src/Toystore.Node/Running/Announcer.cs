using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Blocking;
using Toystore.Node.Publishing;
using Toystore.Node.Watching;

namespace Toystore.Node.Running;

/// <summary>Tells those who wait for the leader's writes: blocked clients, and the listeners to events and channels.</summary>
internal sealed class Announcer(KeyWaiters waiters, ChangeStreams streams, Publisher publisher)
{
    /// <summary>True if any client listens to keyspace events.</summary>
    public bool AreEventsWanted => streams.AreEventsWanted;

    /// <summary>Ends the long polls for a key. That need not wait for the commit: a poll only says that a pop is worth trying.</summary>
    public void NoteChanged(Key key) => waiters.Wake(key);

    /// <summary>Sends the events and the messages of operations that are committed.</summary>
    public void Announce(List<Change.Event>? events, List<Change.Message>? messages)
    {
        messages?.ForEach(publisher.Send);
        events?.ForEach(happened => streams.Announce(happened.Key, happened.Name));
    }
}
