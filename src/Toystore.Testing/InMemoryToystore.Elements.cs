using System.Buffers.Text;
using System.Globalization;
using System.Text;
using Toystore.Core;
using Toystore.Core.Versions;

namespace Toystore;

// As in a cluster, the key of a collection holds a head, so writes, deletes, preconditions and listings meet it as they do there.
public sealed partial class InMemoryToystore
{
    private static readonly Comparer<CollectionElement> InOrder = Comparer<CollectionElement>.Create(
        static (x, y) => x.Score.CompareTo(y.Score) is not 0 and var order ? order : x.Name.Span.SequenceCompareTo(y.Name.Span)
    );

    private readonly Dictionary<Key, HeldCollection> _collections = [];
    private ulong _elementsPut; // part of the position of a new item, so that no position is used twice

    /// <inheritdoc/>
    public ValueTask<ElementReadOutcome> GetElementsAsync(
        Key key,
        ElementReadOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        cancellationToken.ThrowIfCancellationRequested();
        options ??= new ElementReadOptions();
        if (ReadIfStream(key, options) is { } entries)
        {
            return new(entries);
        }

        var after = PlaceOf(options.After);
        if (
            (
                RequestRules.Check(key)
                ?? ElementRules.Check(options)
                ?? (options.After is not null && after is null ? ElementRules.NoCursor : null)
            ) is
            { } problem
        )
        {
            return new(new ElementReadOutcome.Invalid(problem));
        }

        lock (_lock)
        {
            var (held, expiresAt, isValue) = CollectionOf(key);
            return new(
                !IsAvailable ? new ElementReadOutcome.Unavailable(MadeUnavailable)
                : held is not null ? PageOf(held, options, after) with { ExpiresAt = expiresAt?.ToDateTimeOffset() }
                : isValue ? new ElementReadOutcome.Invalid(ElementRules.WrongType(null)) { IsWrongType = true }
                : new ElementReadOutcome.NotFound()
            );
        }
    }

    /// <inheritdoc/>
    /// <remarks>Only commands write streams here: their raw form is refused.</remarks>
    public ValueTask<ElementWriteOutcome> AddElementsAsync(
        Key key,
        CollectionType type,
        IReadOnlyList<CollectionElement> elements,
        ElementWriteOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        cancellationToken.ThrowIfCancellationRequested();
        options ??= new ElementWriteOptions();
        if (
            (ElementRules.InvalidIf(RequestRules.Check(key)) ?? ElementRules.RefusalOf(type, elements, options with { IsRaw = false })) is
            { } refusal
        )
        {
            return new(refusal);
        }

        if (elements.Any(element => (long)element.Name.Length + element.Value.Length > ValueBytesMax))
        {
            return new(new ElementWriteOutcome.NotDone(NotDoneReason.TooLarge, ElementRules.TooLarge));
        }

        if (key.Length > ElementRules.KeyBytesMax)
        {
            return new(new ElementWriteOutcome.Invalid($"The key of a collection has at most {ElementRules.KeyBytesMax} bytes."));
        }

        lock (_lock)
        {
            if (!IsAvailable)
            {
                return new(new ElementWriteOutcome.NotDone(NotDoneReason.Unavailable, MadeUnavailable));
            }

            var (held, expiresAt, isValue) = options.Replaces ? default : CollectionOf(key);
            if (isValue || (held is not null && held.Type != type))
            {
                return new(new ElementWriteOutcome.Invalid(ElementRules.WrongType(held?.Type)) { IsWrongType = true });
            }

            held ??= new HeldCollection(type);
            var added = elements.Count(element => held.Put(element, ++_elementsPut) && !HasExpired(element));
            held.RemoveExpired(HasExpired);
            WriteHead(key, held, options.ExpiresAt is { } at ? UnixTime.From(at) : expiresAt);
            return new(Answered(added));
        }
    }

    /// <inheritdoc/>
    public ValueTask<ElementWriteOutcome> RemoveElementsAsync(
        Key key,
        IReadOnlyList<ReadOnlyMemory<byte>> names,
        CancellationToken cancellationToken = default
    )
    {
        cancellationToken.ThrowIfCancellationRequested();
        if ((ElementRules.InvalidIf(RequestRules.Check(key)) ?? ElementRules.RefusalOf(names.Count)) is { } refusal)
        {
            return new(refusal);
        }

        lock (_lock)
        {
            if (!IsAvailable)
            {
                return new(new ElementWriteOutcome.NotDone(NotDoneReason.Unavailable, MadeUnavailable));
            }

            var (held, expiresAt, isValue) = CollectionOf(key);
            if (held is { Type: CollectionType.Stream })
            {
                return new(new ElementWriteOutcome.Invalid(ElementRules.StreamIsReadOnly));
            }

            var removed = held is null ? 0 : names.Count(held.Remove);
            if (removed > 0)
            {
                WriteHead(key, held!, expiresAt);
            }

            return new(isValue ? new ElementWriteOutcome.Invalid(ElementRules.WrongType(null)) { IsWrongType = true } : Answered(removed));
        }
    }

    private static ElementReadOutcome.Page PageOf(HeldCollection held, ElementReadOptions options, CollectionElement? after)
    {
        if (options.Name is { } name)
        {
            return new(held.Type, held.Ordered.Count, held.Find(name) is { } one ? [one] : [], null);
        }

        var page = new List<CollectionElement>();
        var bytes = 0L;
        foreach (var element in held.Ordered.SkipWhile(element => after is not null && InOrder.Compare(element, after) <= 0))
        {
            bytes += element.Name.Length + element.Value.Length;
            if (page.Count == options.Limit || (page.Count > 0 && bytes > ElementRules.PageBytes))
            {
                var next = Base64Url.EncodeToString([.. BitConverter.GetBytes(page[^1].Score), .. page[^1].Name.Span]);
                return new(held.Type, held.Ordered.Count, page, next);
            }

            page.Add(element);
        }

        return new(held.Type, held.Ordered.Count, page, null);
    }

    private static CollectionElement? PlaceOf(string? cursor) =>
        cursor is not null && Base64Url.IsValid(cursor) && Base64Url.DecodeFromChars(cursor) is { Length: >= sizeof(double) } bytes
            ? new CollectionElement(bytes.AsMemory(sizeof(double))) { Score = BitConverter.ToDouble(bytes) }
            : null;

    internal (HeldCollection? Held, UnixTime? ExpiresAt, bool IsValue) CollectionOf(Key key)
    {
        var container = Held(key);
        var now = Now;
        if (Presentation.HeadOf(container, now) is null)
        {
            return (null, null, Presentation.OneValue(container, now) is not null);
        }

        var held = _collections[key];
        held.RemoveExpired(HasExpired);
        return (held, held.ExpiresAt, false);
    }

    private ElementReadOutcome? ReadIfStream(Key key, ElementReadOptions options)
    {
        lock (_lock)
        {
            var isValid = IsAvailable && (RequestRules.Check(key) ?? ElementRules.Check(options)) is null;
            return isValid && CollectionOf(key).Held is { Type: CollectionType.Stream } ? Commands.ReadStream(key, options) : null;
        }
    }

    private bool HasExpired(CollectionElement field) => field.ExpiresAt is { } moment && UnixTime.From(moment) <= Now;

    internal void WriteHead(Key key, HeldCollection held, UnixTime? expiresAt)
    {
        var container = Held(key);
        var dot = _clock.Mint(Now);
        var fieldsEndAt = held.Ordered.All(static field => field.ExpiresAt is not null)
            ? held.Ordered.Max(static field => field.ExpiresAt)
            : null;
        held.ExpiresAt = expiresAt;
        if (fieldsEndAt is { } end && !(expiresAt < UnixTime.From(end)))
        {
            expiresAt = UnixTime.From(end);
        }

        var head =
            held.Ordered.Count > 0
                ? new Sibling(dot, default, null, expiresAt, kind: ValueKind.Collection)
                : new Sibling(dot, default, kind: ValueKind.Tombstone);
        _collections[key] = held;
        Keep(key, container.Put(head, container.Context));
    }

    /// <summary>The elements of a collection. Those of a stream are in their stored form.</summary>
    internal sealed class HeldCollection(CollectionType type)
    {
        private const ulong FirstPosition = 1UL << 63;

        private readonly Dictionary<string, CollectionElement> _named = new(StringComparer.Ordinal);
        private bool _hasHadExpiry; // otherwise no call has to read all fields

        public CollectionType Type => type;

        public SortedSet<CollectionElement> Ordered { get; } = new(InOrder);

        public UnixTime? ExpiresAt { get; set; }

        public CollectionElement? Find(ReadOnlyMemory<byte> name) => _named.GetValueOrDefault(Encoding.Latin1.GetString(name.Span));

        // Returns true if the name is new.
        public bool Put(CollectionElement element, ulong serial)
        {
            if (type == CollectionType.List && element.Name.IsEmpty)
            {
                element = element with { Name = PositionAtEnd(serial) };
            }

            var isNew = !Remove(element.Name);
            _named.Add(Encoding.Latin1.GetString(element.Name.Span), element);
            Ordered.Add(element);
            _hasHadExpiry |= element.ExpiresAt is not null;
            return isNew;
        }

        public bool Remove(ReadOnlyMemory<byte> name) =>
            _named.Remove(Encoding.Latin1.GetString(name.Span), out var element) && Ordered.Remove(element);

        public void RemoveExpired(Func<CollectionElement, bool> hasExpired)
        {
            foreach (var field in type == CollectionType.Hash && _hasHadExpiry ? Ordered.Where(hasExpired).ToList() : [])
            {
                Remove(field.Name);
            }
        }

        private byte[] PositionAtEnd(ulong serial)
        {
            var last = Ordered.Max is { } item
                ? Convert.ToUInt64(Encoding.ASCII.GetString(item.Name.Span).PadRight(16, '0')[..16], 16)
                : FirstPosition;
            return Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{last + 1:x16}{serial:x16}01"));
        }
    }
}
