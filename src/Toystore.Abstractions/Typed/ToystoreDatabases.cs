using Toystore.Core;

namespace Toystore;

/// <summary>Extension methods for the numbered databases of Redis clients.</summary>
public static class ToystoreDatabases
{
    /// <summary>
    /// Returns a store whose keys are those that a Redis client sees after <c>SELECT</c>. For database 0 that is the store itself. Names in
    /// other databases are shorter by <see cref="Databases.PrefixBytes"/>.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The number is not from 0 to 15.</exception>
    public static IToystore InDatabase(this IToystore store, int database)
    {
        ArgumentNullException.ThrowIfNull(store);
        return Databases.PrefixOf(database).IsEmpty ? store : new Database(store, database);
    }

    private sealed class Database(IToystore store, int number) : DelegatingToystore(store), IHasDatabase
    {
        private static readonly string TooLong = FormattableString.Invariant(
            $"A key outside database 0 must have 1 to {Key.BytesMax - Databases.PrefixBytes} bytes."
        );

        int IHasDatabase.Database => number;

        public override ValueTask<ReadOutcome> GetAsync(
            Key key,
            ReadOptions? options = null,
            CancellationToken cancellationToken = default
        ) => Whole(key) is { } whole ? base.GetAsync(whole, options, cancellationToken) : new(new ReadOutcome.Invalid(TooLong));

        public override ValueTask<WriteOutcome> PutAsync(
            Key key,
            Value value,
            WriteOptions? options = null,
            CancellationToken cancellationToken = default
        ) => Whole(key) is { } whole ? base.PutAsync(whole, value, options, cancellationToken) : new(new WriteOutcome.Invalid(TooLong));

        public override ValueTask<WriteOutcome> DeleteAsync(
            Key key,
            WriteOptions? options = null,
            CancellationToken cancellationToken = default
        ) => Whole(key) is { } whole ? base.DeleteAsync(whole, options, cancellationToken) : new(new WriteOutcome.Invalid(TooLong));

        public override ValueTask<WriteOutcome> UpdateAsync(
            Key key,
            Update update,
            WriteOptions? options = null,
            CancellationToken cancellationToken = default
        ) => Whole(key) is { } whole ? base.UpdateAsync(whole, update, options, cancellationToken) : new(new WriteOutcome.Invalid(TooLong));

        public override async ValueTask<ListOutcome> ListAsync(ListOptions? options = null, CancellationToken cancellationToken = default)
        {
            options ??= new ListOptions();
            var after = options.After is { } last ? Whole(last) : null;
            if (after is null && options.After is not null)
            {
                return new ListOutcome.Invalid(TooLong);
            }

            options = options with { Prefix = Databases.Join(number, options.Prefix), After = after };
            ListOutcome outcome;
            while ((outcome = await base.ListAsync(options, cancellationToken)) is ListOutcome.Page page)
            {
                // A page whose time was up may end at a key of another database, which has no name here.
                var next = page.Next is { } end && Databases.Of(end.Span) != number && page.Keys.Count > 0 ? page.Keys[^1] : page.Next;
                if (next is not { } goesOn || Databases.Of(goesOn.Span) == number)
                {
                    return new ListOutcome.Page(NamesOf(page.Keys), next is null ? default(Key?) : NameOf(next.Value))
                    {
                        Prefixes = NamesOf(page.Prefixes),
                    };
                }

                options = options with { After = next };
            }

            return outcome;
        }

        public override ValueTask<ElementReadOutcome> GetElementsAsync(
            Key key,
            ElementReadOptions? options = null,
            CancellationToken cancellationToken = default
        ) =>
            Whole(key) is { } whole
                ? base.GetElementsAsync(whole, options, cancellationToken)
                : new(new ElementReadOutcome.Invalid(TooLong));

        public override ValueTask<ElementWriteOutcome> AddElementsAsync(
            Key key,
            CollectionType type,
            IReadOnlyList<CollectionElement> elements,
            ElementWriteOptions? options = null,
            CancellationToken cancellationToken = default
        ) =>
            Whole(key) is { } whole
                ? base.AddElementsAsync(whole, type, elements, options, cancellationToken)
                : new(new ElementWriteOutcome.Invalid(TooLong));

        public override ValueTask<ElementWriteOutcome> RemoveElementsAsync(
            Key key,
            IReadOnlyList<ReadOnlyMemory<byte>> names,
            CancellationToken cancellationToken = default
        ) =>
            Whole(key) is { } whole
                ? base.RemoveElementsAsync(whole, names, cancellationToken)
                : new(new ElementWriteOutcome.Invalid(TooLong));

        public override IAsyncEnumerable<WatchEvent> WatchAsync(
            ReadOnlyMemory<byte> prefix,
            WatchOptions? options = null,
            CancellationToken cancellationToken = default
        ) =>
            base.WatchAsync(Databases.Join(number, prefix), options, cancellationToken)
                .Select(static change => change is WatchEvent.OfKey of ? of with { Key = NameOf(of.Key) } : change);

        public override ValueTask<CommandOutcome> ExecuteAsync(KeyCommand command, CancellationToken cancellationToken = default) =>
            Whole(command.Key) is { } whole
                ? base.ExecuteAsync(command with { Key = whole }, cancellationToken)
                : new(new CommandOutcome.Invalid(TooLong));

        public override ValueTask<CommandOutcome> RunAsync(CommandRequest request, CancellationToken cancellationToken = default) =>
            request.Database == 0
                ? base.RunAsync(request with { Database = number }, cancellationToken)
                : new(new CommandOutcome.Invalid($"This store is already in database {number}. Name the database only once."));

        private static Key NameOf(Key key) => Key.From(Databases.NameOf(key));

        private static IReadOnlyList<Key> NamesOf(IReadOnlyList<Key> keys) => [.. keys.Select(NameOf)];

        private Key? Whole(Key name) => Databases.TryCreateKey(number, name.Memory, out var key) ? key : default(Key?);
    }
}
