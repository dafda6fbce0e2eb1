using System.Security.Cryptography;
using System.Text.Json;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;

namespace Toystore;

/// <summary>
/// A store in the memory of this process, for unit tests. It behaves like a cluster, with concurrent values, contexts,
/// preconditions, expiry and collections, and has the faults that a test asks for. Its data is lost when the process ends. Safe to call
/// from any thread.
/// </summary>
/// <param name="time">The clock for expiry; the system's clock if null.</param>
/// <param name="policy">The policy for concurrent writes, unless a call names another one. The default is that of a new cluster.</param>
public sealed partial class InMemoryToystore(TimeProvider? time = null, ConflictPolicy policy = ConflictPolicy.Replace)
    : IToystore,
        IHasClock,
        IHasOrigin
{
    private static readonly ClusterId Cluster = new(new Guid("746f7973-746f-4265-a06d-656d6f727921"));

    private readonly TimeProvider _time = time ?? TimeProvider.System;
    private readonly Lock _lock = new(); // guards the clock, the containers and the collections
    private readonly HybridClock _clock = new(new ActorId(new NodeId(1), 1), default, TimeSpan.Zero);
    private readonly Dictionary<Key, Container> _containers = [];

    /// <inheritdoc/>
    public JsonSerializerOptions? JsonOptions { get; init; }

    /// <inheritdoc/>
    public bool StringsAsJson { get; init; }

    /// <summary>The size limit of a value, an element or a message, in bytes. 16 MiB by default, as for a node.</summary>
    public int ValueBytesMax { get; init; } = 16 << 20;

    /// <summary>The largest number of concurrent values of a key. 100 by default, as for a node.</summary>
    public int SiblingsMax { get; init; } = 100;

    /// <summary>The N of the imitated cluster, which is the highest R or W that a call may ask for. 3 by default.</summary>
    public int Copies { get; init; } = 3;

    /// <summary>The size limit of a collection in commands, in bytes.</summary>
    internal long CollectionBytesMax { get; init; } = 1L << 30;

    /// <inheritdoc/>
    TimeProvider IHasClock.Clock => _time;

    /// <inheritdoc/>
    StoreOrigin IHasOrigin.Origin { get; } = NewOrigin();

    /// <inheritdoc/>
    public ValueTask<ReadOutcome> GetAsync(Key key, ReadOptions? options = null, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        options ??= new ReadOptions();
        if ((RequestRules.Check(key, options) ?? CheckQuorum("R", options.R)) is { } problem)
        {
            return new(new ReadOutcome.Invalid(problem));
        }

        if (!IsAvailable)
        {
            return new(new ReadOutcome.Unavailable(2, 0, MadeUnavailable));
        }

        var container = Held(key);
        if (Presentation.HeadOf(container, Now) is not null)
        {
            return new(new ReadOutcome.Invalid(RequestRules.HoldsCollection));
        }

        var values = Presentation.Values(container, options.Policy ?? policy, Now);
        return new ValueTask<ReadOutcome>(
            values.Length > 0
                ? new ReadOutcome.Found(values, Token(key, container.Context))
                : new ReadOutcome.NotFound(Token(key, container.Context))
        );
    }

    /// <inheritdoc/>
    public ValueTask<WriteOutcome> PutAsync(
        Key key,
        Value value,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => Write(key, value, options, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<WriteOutcome> DeleteAsync(Key key, WriteOptions? options = null, CancellationToken cancellationToken = default) =>
        Write(key, null, options, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<WriteOutcome> UpdateAsync(
        Key key,
        Update update,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(update);
        options = (options ?? new WriteOptions()) with { Update = update };
        return RequestRules.Check(update, options) is { } problem
            ? new(new WriteOutcome.Invalid(problem))
            : Write(key, null, options, cancellationToken);
    }

    private UnixTime Now => UnixTime.From(_time.GetUtcNow());

    private string? CheckQuorum(string name, int? asked) =>
        asked < 1 || asked > Copies ? $"{name} = {asked} is not possible. Ask for 1 to {Copies}." : null;

    internal Container Held(Key key)
    {
        lock (_lock)
        {
            return _containers.GetValueOrDefault(key, Container.Empty);
        }
    }

    private ValueTask<WriteOutcome> Write(Key key, Value? value, WriteOptions? options, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        options ??= new WriteOptions();
        if ((RequestRules.Check(key, value, options) ?? CheckQuorum("W", options.W)) is { } invalid)
        {
            return new(new WriteOutcome.Invalid(invalid));
        }

        var bytes = RequestRules.BytesOf(value, options.Update);
        if (bytes > ValueBytesMax)
        {
            return new(RequestRules.TooLarge(bytes, ValueBytesMax));
        }

        var since = options.Precondition as Precondition.Unchanged;
        if (!TryRead(key, options.Context, out var seen, out var problem) || !TryRead(key, since?.Since, out var unchanged, out problem))
        {
            return new(new WriteOutcome.Invalid(problem!));
        }

        lock (_lock)
        {
            return new(
                IsAvailable
                    ? Answered(Write(key, value, options, seen, unchanged))
                    : new WriteOutcome.NotDone(NotDoneReason.Unavailable, MadeUnavailable)
            );
        }
    }

    private WriteOutcome Write(Key key, Value? given, WriteOptions options, VersionVector seen, VersionVector unchanged)
    {
        var held = _containers.GetValueOrDefault(key, Container.Empty);
        var isLastWrite = (options.Policy ?? policy) == ConflictPolicy.LastWriteWins;
        var sent = options.RequestId is { } request ? Presentation.WrittenBy(request, held) : null;
        if (sent is not null && (!isLastWrite || sent == held.LastWrite))
        {
            return Done(key, Presentation.SeenByWriter(held, sent.Dot, seen.Join(unchanged), isLastWrite));
        }

        if (
            sent is null
            && options.Precondition is { } precondition
            && !Presentation.Meets(held, precondition, unchanged, Now, isLastWrite)
        )
        {
            return new WriteOutcome.PreconditionFailed(Token(key, held.Context));
        }

        if (options.Update is not null && Presentation.HeadOf(held, Now) is not null)
        {
            return new WriteOutcome.Invalid(RequestRules.HoldsCollection);
        }

        var values = Presentation.Values(held, options.Policy ?? policy, Now);
        if (options.Update is not null && values.Length > 1)
        {
            return new WriteOutcome.NotDone(
                NotDoneReason.TooManySiblings,
                $"The key has {values.Length} concurrent values, and an update needs a single one. Read them, and write one value with their context first."
            );
        }

        var (value, result, reason) = options.Update?.ApplyTo(values.Length == 0 ? null : values[0], _time.GetUtcNow())
            ?? new Update.Made(given, null);
        if (options.Update is not null && result is null)
        {
            return new WriteOutcome.NotDone(reason, "This update cannot be applied to the current value.");
        }

        if (value?.Bytes.Length > ValueBytesMax)
        {
            return RequestRules.TooLarge(value.Value.Bytes.Length, ValueBytesMax);
        }

        if (result is { IsChanged: false } || (value is null && held.IsEmpty))
        {
            return Done(key, held.Context) with { Update = result };
        }

        // A delete without a context removes all present values. A write does so too where the policy says so. A write that depends on the
        // value was made from all of them, so it replaces them all.
        var replaced =
            isLastWrite
            || options.DependsOnValue
            || (options.Context is null && (value is null || (options.Policy ?? policy) == ConflictPolicy.Replace))
                ? seen.Join(held.Context)
                : seen;
        if (!new SiblingLimits(SiblingsMax, SiblingsMax, 4L * ValueBytesMax).Admit(held, replaced, value?.Bytes.Length ?? 0, out _))
        {
            return new WriteOutcome.NotDone(
                NotDoneReason.TooManySiblings,
                "The key has too many concurrent values. Read them, and write one value with their context."
            );
        }

        var dot = _clock.Mint(Now);
        var sibling = value is { } written
            ? new Sibling(
                dot,
                written.Bytes,
                written.ContentType,
                written.ExpiresAt is { } at ? UnixTime.From(at) : null,
                options.RequestId
            )
            {
                ContentEncoding = written.ContentEncoding,
            }
            : new Sibling(dot, default, requestId: options.RequestId, kind: ValueKind.Tombstone);
        var next = Keep(key, held.Put(sibling, replaced));
        return Done(key, Presentation.SeenByWriter(next, dot, replaced, isLastWrite)) with { Update = result };
    }

    private static WriteOutcome.Done Done(Key key, VersionVector seen) => new(Token(key, seen), 1, WriteDurability.Os);

    private static ContextToken Token(Key key, VersionVector seen) => new(new CausalContext(Slot.Of(key), seen).ToToken(Cluster));

    private static bool TryRead(Key key, ContextToken? token, out VersionVector seen, out string? problem)
    {
        seen = default;
        problem = null;
        if (token is not { } given)
        {
            return true;
        }

        var isOurs = CausalContext.TryParse(given.Text, Cluster, Slot.Of(key), out var context, out problem);
        seen = context.Seen;
        return isOurs;
    }

    private static StoreOrigin NewOrigin()
    {
        var id = RandomNumberGenerator.GetHexString(32);
        return new StoreOrigin(_ => new(id));
    }
}
