using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;

namespace Toystore.Node.Watching;

/// <summary>Takes changes from a <see cref="Feed"/>. All methods but <see cref="Tick"/> run under its lock, and must be quick.</summary>
/// <param name="prefix">The beginning of the keys; an empty one stands for the keys of all databases.</param>
internal abstract class FeedListener(ReadOnlyMemory<byte> prefix)
{
    /// <summary>The beginning of the keys.</summary>
    public ReadOnlyMemory<byte> Prefix => prefix;

    /// <summary>The view of the listener's keys, if it wants only global or only local ones.</summary>
    public virtual OwnerView? View => null;

    /// <summary>True if the listener wants the events of all commands. Its prefix must be empty.</summary>
    public virtual bool WantsEvents => false;

    /// <summary>The first version of the feed's interests that has the prefix.</summary>
    public long Version { get; set; }

    /// <summary>
    /// The serial after which the listener has kept every change. An expiry that was reported since then is not repeated to it.
    /// </summary>
    public long CompleteAfter { get; set; }

    /// <summary>Takes the new state of a key.</summary>
    public abstract void Take(WatchEvent.OfKey change);

    /// <summary>Takes a keyspace notification.</summary>
    public virtual void Take(KeyEvent happened) { }

    /// <summary>Notes that a global key may have changed in this region while its voters are out of reach.</summary>
    public virtual void TakeUnconfirmed(Key key) { }

    /// <summary>Notes that a stream has opened or ended, or knows other slots. It may have missed changes of those that it lacks.</summary>
    public virtual void Follow(FeedStream stream) { }

    /// <summary>Notes that the floors of a stream have risen.</summary>
    public virtual void Pass(FeedStream stream) { }

    /// <summary>Called once a second, and when the feed has stopped.</summary>
    public virtual void Tick() { }
}

/// <summary>A feed's side of the stream from one owner. A stream that has broken is replaced by a new one.</summary>
internal sealed class FeedStream(NodeId owner, ulong id, WatchedOwners owners)
{
    /// <summary>The owner.</summary>
    public NodeId Owner => owner;

    /// <summary>The random id.</summary>
    public ulong Id => id;

    /// <summary>The version of the interests that the owner has confirmed; 0 until the stream is open.</summary>
    public long Version { get; set; }

    /// <summary>The slots of the owner's last report; none once the stream has ended. Replaced, never modified.</summary>
    public SlotSet Known { get; set; } = new();

    /// <summary>The owners by which the last reply was judged, or under which the stream was opened.</summary>
    public WatchedOwners Owners { get; set; } = owners;

    /// <summary>The owner's floors, as far as the observations before them have been reported. Replaced, never modified.</summary>
    public SlotReadings Floors { get; set; } = new();

    /// <summary>Floors that wait for the observations up to a serial.</summary>
    public (SlotReadings Floors, long Serial)? Rising { get; set; }

    /// <summary>The serial at which the poll under way began; <see cref="long.MaxValue"/> between polls.</summary>
    public long PollingSince { get; set; } = long.MaxValue;

    /// <summary>True if the owner was asked to answer that poll now.</summary>
    public bool IsWoken { get; set; }

    /// <summary>Returns the slots that the stream can cover for the keys of a view. The result must not be modified.</summary>
    public SlotSet KnownIn(OwnerView view) => Owners.CountedOf(Known, owner, view);
}
