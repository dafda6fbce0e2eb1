using System.Text.Json;
using Toystore.Core;

namespace Toystore;

/// <summary>
/// A Toystore cluster, as an application uses it. Works the same in process and over the wire. Anything that can happen in a healthy
/// cluster is an outcome, never an exception. Only cancellation throws (<see cref="OperationCanceledException"/>), and the result of a
/// cancelled write is as unknown as with <see cref="WriteOutcome.Unknown"/>. Safe to call from any thread.
/// </summary>
public interface IToystore
{
    /// <summary>The options with which the typed calls serialize objects; null for <see cref="JsonSerializerOptions.Web"/>.</summary>
    JsonSerializerOptions? JsonOptions => null;

    /// <summary>
    /// True if the generic calls write and read strings and bytes only as JSON, as releases before 0.6.0 do. False, the default, stores
    /// them raw. Elements and messages are not affected. Set it with <see cref="ToystoreExtensions.WithStringsAsJson"/>.
    /// </summary>
    bool StringsAsJson => false;

    /// <summary>Returns the values of a key: several if they were written concurrently and no later write has resolved them.</summary>
    ValueTask<ReadOutcome> GetAsync(Key key, ReadOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Writes a value. With the context of a read, the write replaces the values that the read returned. Without a context, the cluster's
    /// conflict policy decides whether the value replaces the current ones or becomes their sibling.
    /// </summary>
    ValueTask<WriteOutcome> PutAsync(Key key, Value value, WriteOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Deletes the values that the context covers; without a context, those that a quorum read sees now.</summary>
    ValueTask<WriteOutcome> DeleteAsync(Key key, WriteOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Changes the current value atomically: counters, appended bytes, swaps. Needs a majority of the voters, as a
    /// <see cref="WriteOptions.Precondition"/> does, which can be combined with an update. Does nothing to a key with several concurrent
    /// values (<see cref="NotDoneReason.TooManySiblings"/>): resolve them first.
    /// </summary>
    /// <returns>The outcome, as for any write; <see cref="WriteOutcome.Done.Update"/> has the result of the update.</returns>
    ValueTask<WriteOutcome> UpdateAsync(
        Key key,
        Update update,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>
    /// Returns the keys that have a value, one page at a time, in the order of the store or by name (<see cref="ListOptions.Order"/>).
    /// </summary>
    ValueTask<ListOutcome> ListAsync(ListOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Returns a page of a collection's elements, or one of them (<see cref="ElementReadOptions.Name"/>), with the type, the size and the
    /// expiry of the collection. Calls for elements use the cluster's quorums, durability and timeout.
    /// </summary>
    ValueTask<ElementReadOutcome> GetElementsAsync(
        Key key,
        ElementReadOptions? options = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>
    /// Writes 1 to <see cref="ElementReadOptions.LimitMax"/> elements atomically, and creates the collection if the key holds nothing.
    /// Each replaces the element with the same name. Elements added on both sides of a partition are merged.
    /// </summary>
    ValueTask<ElementWriteOutcome> AddElementsAsync(
        Key key,
        CollectionType type,
        IReadOnlyList<CollectionElement> elements,
        ElementWriteOptions? options = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>
    /// Removes the elements with these names, 1 to <see cref="ElementReadOptions.LimitMax"/>, atomically. A collection is deleted with its
    /// last element; <see cref="DeleteAsync"/> deletes all of it.
    /// </summary>
    ValueTask<ElementWriteOutcome> RemoveElementsAsync(
        Key key,
        IReadOnlyList<ReadOnlyMemory<byte>> names,
        CancellationToken cancellationToken = default
    );

    /// <summary>
    /// Reports the changes of all keys with a prefix, in the whole cluster, until the enumeration is cancelled or left. After each
    /// acknowledged write the watcher is told that state of the key or a later one.
    /// </summary>
    /// <exception cref="ToystoreException">
    /// The prefix or the cursor is invalid, the user lacks the right, or the hosted node stops.
    /// </exception>
    IAsyncEnumerable<WatchEvent> WatchAsync(
        ReadOnlyMemory<byte> prefix,
        WatchOptions? options = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>
    /// Runs a Redis command on one key, with the guarantees that it has for a Redis client. The typed collections are built on this. A
    /// command that blocks returns <see cref="CommandOutcome.Nothing"/> after <see cref="KeyCommand.WaitMax"/> at the latest.
    /// </summary>
    /// <remarks>A command that has begun runs to its end despite a cancellation, so that no popped element is lost.</remarks>
    ValueTask<CommandOutcome> ExecuteAsync(KeyCommand command, CancellationToken cancellationToken = default);

    /// <summary>
    /// Runs any Redis command about keys, a script, or a transaction. A transaction that commits returns a
    /// <see cref="CommandOutcome.Many"/> with one reply for each command. <see cref="ToystoreTransactions"/> has the typed calls.
    /// </summary>
    /// <remarks>Blocking and cancellation work as for <see cref="ExecuteAsync"/>.</remarks>
    ValueTask<CommandOutcome> RunAsync(CommandRequest request, CancellationToken cancellationToken = default);

    /// <summary>Sends a message to the present subscribers of a channel, at all nodes. Returns their number.</summary>
    /// <exception cref="ToystoreException">The message was not sent, or that is unknown.</exception>
    ValueTask<long> PublishAsync(string channel, ReadOnlyMemory<byte> message, CancellationToken cancellationToken = default);

    /// <summary>
    /// Subscribes to a channel until the enumeration is cancelled or left. The first event is <see cref="ChannelEvent.Subscribed"/>.
    /// </summary>
    /// <exception cref="ToystoreException">The name is invalid, the user lacks the right, or the hosted node stops.</exception>
    IAsyncEnumerable<ChannelEvent> ListenAsync(string channel, CancellationToken cancellationToken = default);
}

/// <summary>A value with its metadata.</summary>
/// <param name="Bytes">The content, from 0 bytes to the cluster's limit (16 MiB by default). The bytes are not copied, and may be sent to
/// owners even after the call has ended: never change them.</param>
/// <param name="ContentType">A media type, at most 255 bytes; null if the writer gave none. Null means the same as
/// <c>application/octet-stream</c>, which is what the client reports.</param>
/// <param name="ExpiresAt">The time at which the value expires, to the millisecond; null for never.</param>
public readonly record struct Value(ReadOnlyMemory<byte> Bytes, string? ContentType = null, DateTimeOffset? ExpiresAt = null)
{
    /// <summary>
    /// The encoding of the bytes, as HTTP's <c>Content-Encoding</c> names it (<c>gzip</c>): at most 64 printable ASCII characters; null if
    /// they are not encoded. Toystore stores the name and never decodes anything.
    /// </summary>
    public string? ContentEncoding { get; init; }

    /// <summary>Returns the content if it is a short text, and otherwise its length.</summary>
    public override string ToString() => Printable.Of(Bytes.Span);
}

/// <summary>
/// The versions of a key that an answer showed, as an opaque token. A write that carries it replaces exactly these versions. Valid only for
/// the same key in the same cluster.
/// </summary>
public readonly record struct ContextToken(string Text)
{
    /// <inheritdoc/>
    public override string ToString() => Text;
}
