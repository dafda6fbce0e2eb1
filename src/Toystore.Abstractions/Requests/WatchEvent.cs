using Toystore.Core;

namespace Toystore;

/// <summary>
/// An event of <see cref="IToystore.WatchAsync"/>. Events report the states of keys, not their history: writes in quick succession may be
/// one event, and an event may be repeated.
/// </summary>
public abstract record WatchEvent
{
    private WatchEvent() { }

    /// <summary>An event that reports the state of a key.</summary>
    public abstract record OfKey : WatchEvent
    {
        private protected OfKey(Key key) => Key = key;

        /// <summary>The key.</summary>
        public Key Key { get; init; }
    }

    /// <summary>A key has a new value, or its collection has changed.</summary>
    public sealed record Written(Key Key) : OfKey(Key)
    {
        /// <summary>The values, if <see cref="WatchOptions.IncludesValues"/> asks for them. A collection has none.</summary>
        public IReadOnlyList<Value> Values { get; init; } = [];

        /// <summary>True if the key holds a collection.</summary>
        public bool IsCollection { get; init; }

        /// <summary>The time at which the key expires; null for never.</summary>
        public DateTimeOffset? ExpiresAt { get; init; }
    }

    /// <summary>A key holds a new object. The typed form of a watch reports this instead of <see cref="Written"/>.</summary>
    public sealed record Written<T>(Key Key, T Value) : OfKey(Key)
    {
        /// <inheritdoc cref="Written.ExpiresAt"/>
        public DateTimeOffset? ExpiresAt { get; init; }
    }

    /// <summary>A key was deleted.</summary>
    public sealed record Deleted(Key Key) : OfKey(Key);

    /// <summary>A key has expired.</summary>
    public sealed record Expired(Key Key) : OfKey(Key);

    /// <summary>
    /// A point from which the watch can be resumed. The first one also says that the watch has caught up: every later write is reported.
    /// </summary>
    public sealed record Progress(WatchCursor Cursor) : WatchEvent;

    /// <summary>
    /// The start of a new copy: forget all keys. The present ones follow, up to the next <see cref="Progress"/>. Earlier cursors are void,
    /// and resuming from <paramref name="Cursor"/> starts the copy again.
    /// </summary>
    public sealed record Reset(WatchCursor Cursor) : WatchEvent;
}

/// <summary>The position of a watch, as an opaque token. Valid at any node, for the same prefix in the same cluster.</summary>
public readonly record struct WatchCursor(string Text)
{
    /// <inheritdoc/>
    public override string ToString() => Text;
}

/// <summary>The options of <see cref="IToystore.WatchAsync"/>.</summary>
public sealed partial record WatchOptions
{
    /// <summary>The cursor of an earlier watch to resume from; null to start now.</summary>
    public WatchCursor? Cursor { get; init; }

    /// <summary>True to start with a <see cref="WatchEvent.Reset"/> and the present keys, unless there is a cursor.</summary>
    public bool IncludesPresentKeys { get; init; }

    /// <summary>True to get the values of written keys. Each event then costs a read.</summary>
    public bool IncludesValues { get; init; }
}
