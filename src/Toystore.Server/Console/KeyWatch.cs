using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Requests;
using Toystore.Storage;

namespace Toystore.Server.Console;

/// <summary>The kind of a change to a key.</summary>
internal enum KeyEvent
{
    /// <summary>A new value, in place of the old one or beside it.</summary>
    Written,

    /// <summary>A delete by a client.</summary>
    Deleted,

    /// <summary>The expiry of the key's last value.</summary>
    Expired,
}

/// <summary>A change to a key.</summary>
/// <param name="At">The time of the write, by the clock of the node that took it; the time of expiry; or the time at which a delete was
/// noticed.</param>
/// <param name="Key">The key.</param>
/// <param name="What">The kind of change.</param>
/// <param name="Bytes">The total length of the key's values.</param>
/// <param name="View">The beginning of each value, as text.</param>
internal sealed record KeyChange(DateTimeOffset At, Key Key, KeyEvent What, long Bytes = 0, string View = "")
{
    /// <summary>The type and the size of the collection that was written, in words; null for values.</summary>
    public string? Collection { get; init; }
}

/// <summary>
/// A watch on changes to keys, which lists the keys again and again: with each key, its owners report which writes they hold, whichever
/// node took these. Several writes to a key between two polls are one change, with the last value. Nodes do not send their writes to
/// watchers; if they did, a watch would miss none, and cost less than polling all keys.
/// </summary>
/// <param name="store">The cluster, through one of its nodes.</param>
/// <param name="name">The key, or the prefix of all watched keys.</param>
/// <param name="isOne">True to watch only the key with this name.</param>
/// <param name="time">The clock.</param>
internal sealed class KeyWatch(IToystore store, ReadOnlyMemory<byte> name, bool isOne, TimeProvider time)
{
    /// <summary>The largest number of watched keys: the first ones in the order of the store.</summary>
    public const int KeysMax = 20_000;

    /// <summary>The largest number of changes that are remembered.</summary>
    public const int ChangesMax = 200;

    private const int ReadsMax = 20; // changes shown per poll, with their values; further ones are only counted
    private const int ViewBytes = 80;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PageTime = TimeSpan.FromSeconds(4);

    private Dictionary<Key, Held> _held = [];
    private Key? _last; // the last watched key in the order of the store; null if all keys are watched

    /// <summary>The changes seen so far, newest first.</summary>
    public IReadOnlyList<KeyChange> Changes { get; private set; } = [];

    /// <summary>The number of changes that are not in <see cref="Changes"/>, because too many came at once.</summary>
    public long LeftOut { get; private set; }

    /// <summary>The number of watched keys; null before the first poll has ended.</summary>
    public int? Watched { get; private set; }

    /// <summary>True if there are more keys than can be watched.</summary>
    public bool IsPartial => _last is not null;

    /// <summary>The reason why the last poll failed, in a sentence; null if it succeeded.</summary>
    public string? Problem { get; private set; }

    /// <summary>
    /// The time to wait before the next poll: one second, or three times as long as the last poll took if that is more, so that polling
    /// takes at most a quarter of the time.
    /// </summary>
    public TimeSpan Pause { get; private set; } = Interval;

    /// <summary>Polls once. Keys that the first poll finds do not count as changes.</summary>
    public async Task LookAsync(CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        Problem = null;
        var (held, last) = await ListAsync(cancellationToken);
        if (Problem is null)
        {
            if (Watched is not null)
            {
                await TellAsync(held, last, cancellationToken);
            }

            (_held, _last, Watched) = (held, last, held.Count);
        }

        var took = time.GetElapsedTime(began);
        Pause = 3 * took > Interval ? 3 * took : Interval;
    }

    private async Task<(Dictionary<Key, Held> Held, Key? Last)> ListAsync(CancellationToken cancellationToken)
    {
        var held = new Dictionary<Key, Held>();
        var options = new ListOptions
        {
            Prefix = name,
            Limit = ListOptions.LimitMax,
            Timeout = PageTime,
        };
        if (isOne)
        {
            // The list begins at the key's own position, so that the key comes first if it exists.
            var key = Key.From(name);
            options = new ListOptions
            {
                From = (Slot.Of(key), StoreOrder.HashOf(key)),
                Limit = 2,
                Timeout = PageTime,
            };
        }

        while (true)
        {
            var outcome = await store.ListAsync(options, cancellationToken);
            if (outcome is not ListOutcome.Page(var keys, var next))
            {
                Problem = KeyWalk.Say(outcome);
                return (held, null);
            }

            if (keys is not ListedKeys page)
            {
                Problem = "Only a node can tell what happens to keys, and this application is none. Open the console of a node.";
                return (held, null);
            }

            foreach (var listed in page.Listed.Where(listed => !isOne || listed.Key.Span.SequenceEqual(name.Span)))
            {
                // No owner that answered could read the record of a key without a last write. What is known of that key stays.
                held[listed.Key] = listed.Container.LastWrite is { } write
                    ? new Held(ValuesOf(listed), write.Dot.Time.Physical.ToDateTimeOffset(), EndOf(listed))
                    : _held.GetValueOrDefault(listed.Key, Held.Unread);
            }

            if (isOne || next is null || held.Count >= KeysMax)
            {
                return (held, isOne ? null : next);
            }

            options = options with { After = next, Limit = Math.Min(ListOptions.LimitMax, KeysMax - held.Count) };
        }
    }

    private async Task TellAsync(Dictionary<Key, Held> held, Key? last, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        var changes = new List<KeyChange>();
        foreach (var (key, each) in held)
        {
            if (
                _held.TryGetValue(key, out var before)
                    ? each.Values.Except(before.Values).Any()
                    : each.Values.Count > 0 && IsWithin(key, _last)
            )
            {
                changes.Add(new KeyChange(each.At, key, KeyEvent.Written));
            }
        }

        foreach (var (key, before) in _held)
        {
            if (!held.ContainsKey(key) && IsWithin(key, last))
            {
                changes.Add(
                    before.ExpiresAt is { } end && end <= now
                        ? new KeyChange(end, key, KeyEvent.Expired)
                        : new KeyChange(now, key, KeyEvent.Deleted)
                );
            }
        }

        var told = changes.OrderByDescending(static change => change.At).Take(ReadsMax).ToList();
        for (var i = 0; i < told.Count; i++)
        {
            told[i] = told[i].What == KeyEvent.Written ? await WithViewAsync(told[i], cancellationToken) : told[i];
        }

        LeftOut += changes.Count - told.Count;
        Changes = [.. told.Concat(Changes).Take(ChangesMax)];
    }

    private async Task<KeyChange> WithViewAsync(KeyChange change, CancellationToken cancellationToken) =>
        await store.GetAsync(change.Key, new ReadOptions { OmitsContext = true }, cancellationToken) switch
        {
            ReadOutcome.Found(var values, _) => change with
            {
                Bytes = values.Sum(static value => (long)value.Bytes.Length),
                View = string.Join(" | ", values.Select(static value => ElementText.Beginning(value.Bytes, ViewBytes))),
            },
            ReadOutcome.Invalid { IsCollection: true } => change with
            {
                Collection = await store.GetElementsAsync(change.Key, ElementText.Glance, cancellationToken) is ElementReadOutcome.Page page
                    ? page.Type.Describe(page.Count)
                    : "collection",
            },
            _ => change,
        };

    // Nothing is known of keys beyond the last watched one, so they cannot count as changed.
    private static bool IsWithin(Key key, Key? last) => last is not { } end || StoreOrder.Compare(key, end) <= 0;

    // Tombstones are left out: when one is purged nothing was written.
    private static List<Dot> ValuesOf(ListedKey listed)
    {
        var values = new List<Dot>(1);
        foreach (var sibling in listed.Container.Siblings)
        {
            if (sibling.Kind != Core.Versions.ValueKind.Tombstone)
            {
                values.Add(sibling.Dot);
            }
        }

        return values;
    }

    // Returns the time at which the last visible value expires; null if one never does.
    private static DateTimeOffset? EndOf(ListedKey listed)
    {
        var end = default(DateTimeOffset?);
        foreach (var sibling in listed.Container.Siblings)
        {
            if (sibling.Kind == Core.Versions.ValueKind.Tombstone)
            {
                continue;
            }

            if (sibling.ExpiresAt?.ToDateTimeOffset() is not { } at)
            {
                return null;
            }

            end = end > at ? end : at;
        }

        return end;
    }

    private readonly record struct Held(IReadOnlyList<Dot> Values, DateTimeOffset At, DateTimeOffset? ExpiresAt)
    {
        /// <summary>A key of which only its name is known.</summary>
        public static readonly Held Unread = new([], default, null);
    }
}
