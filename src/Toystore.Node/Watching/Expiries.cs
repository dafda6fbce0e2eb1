using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Node.Copies;
using Toystore.Storage;

namespace Toystore.Node.Watching;

/// <summary>
/// An owner's timers for the watched keys and their hash fields (docs/protocols/watch.md, "Expiries"). Nothing is written when a key
/// expires, so a timer has to find it. An expired field is removed by the leader of its hash, and watchers learn of that write.
/// </summary>
/// <param name="store">The store.</param>
/// <param name="replica">This node's records.</param>
/// <param name="local">The reader of its copies.</param>
/// <param name="streams">The streams, which say what is watched.</param>
/// <param name="commands">Returns the runner of commands.</param>
internal sealed partial class Expiries(
    IStore store,
    Replica replica,
    LocalChanges local,
    ChangeStreams streams,
    Func<ICommandRunner> commands
)
{
    /// <summary>The difference between the nodes' clocks up to which no expiry is missed.</summary>
    public static readonly TimeSpan ClockSkewMax = TimeSpan.FromMilliseconds(100);

    private const int DueAtOnce = 1000;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly ExpiryQueue _keys = new();
    private readonly ExpiredFields _fields = new(replica, local, hash => streams.Watches(hash.Span), commands);

    /// <summary>Sets the timer for a change of a watched key, or of one of its fields.</summary>
    public void Note(in AppliedChange change)
    {
        if (change.FieldExpiresAt != default)
        {
            _fields.Timers.Add(change.Key, change.FieldExpiresAt);
        }
        else if (change.Shows != default && change.Shows != ShownKeys.Never)
        {
            _keys.Add(change.Key, change.Shows);
        }
    }

    /// <summary>Returns the observation for an expired copy that a write has replaced before the timer found it; otherwise null.</summary>
    public Observation? OvertakenBy(in AppliedChange change)
    {
        // The log's records may have merged with an earlier one that extended the expiry. Its leader knows, and says so itself.
        if (OutsideVersions.IsOfLog(change.Dot))
        {
            return null;
        }

        if (change.Expired is not { } before)
        {
            return null;
        }

        // The time of the write decides, so that all owners agree. If its dot is far ahead of this clock, the clock decides.
        var now = local.Now;
        return
            local.ExpiryOf(change.Key, before) is { At: var end }
            && end <= change.Dot.Time.Physical
            && (end <= now || change.Dot.Time.Physical <= now + ClockSkewMax)
            && (now < end + Second || !_loads.IsEmpty || _keys.MayBeWaiting(change.Key, end))
            ? new Observation(Key.From(change.Key.Span.ToArray()), before, ObservationKind.Overtaken)
            : null;
    }

    /// <inheritdoc cref="ExpiredFields.RemoveAsync"/>
    public Task RemoveExpiredFieldsAsync() => _fields.RemoveAsync();

    /// <summary>Forgets all timers.</summary>
    public void Clear()
    {
        _keys.Clear();
        _fields.Timers.Clear();
    }

    /// <summary>Gives the streams an observation for each key that has expired, as long as they have room.</summary>
    public async Task FindExpiredKeysAsync()
    {
        while (streams.HaveRoom && _keys.TakeDue(local.Now, DueAtOnce) is { Count: > 0 } due)
        {
            foreach (var key in due)
            {
                var container = (await local.ReadAsync(key)).Container;
                var now = local.Now;
                if (local.EventOf(key, container, now) is WatchEvent.Expired)
                {
                    streams.AddExpired(new Observation(key, container, ObservationKind.Expired));
                }
                else if (local.EndOf(key, container, now) is { } end)
                {
                    _keys.Add(key, end);
                }
            }
        }
    }
}
