using System.Globalization;
using System.Runtime.CompilerServices;
using Toystore.Core;

namespace Toystore.Collections;

/// <summary>
/// The common part of the typed collections. Each call runs Redis commands, and throws a <see cref="ToystoreException"/> if that fails or
/// its outcome is unknown (<see cref="ToystoreException.MayBeDone"/>). Safe to call from any thread.
/// </summary>
public abstract class TypedCollection<T>
{
    private readonly IToystore _store;
    private readonly CollectionType _type;

    private protected TypedCollection(IToystore store, Key key, ObjectFormat<T> format, CollectionType type)
    {
        _store = store ?? throw new ArgumentNullException(nameof(store));
        Key = key;
        Format = format;
        _type = type;
    }

    /// <summary>The key of the collection.</summary>
    public Key Key { get; }

    internal IToystore Store => _store;

    internal ObjectFormat<T> Format { get; }

    private protected TimeProvider Time => IHasClock.Of(_store);

    /// <summary>Returns the number of elements.</summary>
    public ValueTask<long> CountAsync(CancellationToken cancellationToken = default) =>
        NumberAsync(
            _type switch
            {
                CollectionType.Hash => "HLEN",
                CollectionType.Set => "SCARD",
                CollectionType.SortedSet => "ZCARD",
                _ => "LLEN",
            },
            [],
            cancellationToken
        );

    /// <summary>Sets the time to live of the whole collection. Returns false if it has no elements.</summary>
    /// <remarks><see cref="Timeout.InfiniteTimeSpan"/> removes the expiry. Zero or another negative time deletes the collection.</remarks>
    public async ValueTask<bool> ExpireAsync(TimeSpan expiry, CancellationToken cancellationToken = default)
    {
        if (TimeToLive.EndOf(_store, expiry) is null)
        {
            return await NumberAsync("PERSIST", [], cancellationToken) == 1 || await CountAsync(cancellationToken) > 0;
        }

        return await _store.ExpireAsync(Key, expiry, cancellationToken);
    }

    /// <summary>Deletes the collection.</summary>
    public async ValueTask ClearAsync(CancellationToken cancellationToken = default) => await RunAsync("DEL", [], cancellationToken);

    private protected static double ScoreOf(CommandOutcome reply) =>
        $"{reply}" switch
        {
            "inf" => double.PositiveInfinity,
            "-inf" => double.NegativeInfinity,
            var text => double.Parse(text, CultureInfo.InvariantCulture),
        };

    internal object BytesOf(T value) => Format.ToBytes(value);

    private protected T ObjectOf(ReadOnlyMemory<byte> bytes) => Format.FromBytes(Key, bytes);

    internal T? ObjectOf(CommandOutcome reply) => reply is CommandOutcome.Text(var bytes) ? ObjectOf(bytes) : default;

    private protected ValueTask<CommandOutcome> TryRunAsync(string name, object[] arguments, CancellationToken cancellationToken) =>
        _store.ExecuteAsync(KeyCommand.Of(name, Key, arguments), cancellationToken);

    private protected ValueTask<CommandOutcome> RunAsync(string name, object[] arguments, CancellationToken cancellationToken) =>
        _store.ReplyAsync(KeyCommand.Of(name, Key, arguments), cancellationToken);

    private protected async ValueTask<long> NumberAsync(string name, object[] arguments, CancellationToken cancellationToken) =>
        ((CommandOutcome.Number)await RunAsync(name, arguments, cancellationToken)).Value;

    private protected async IAsyncEnumerable<CollectionElement> ElementsAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        for (var options = new ElementReadOptions(); ; )
        {
            var outcome = await _store.GetElementsAsync(Key, options, cancellationToken);
            if (outcome is ElementReadOutcome.NotFound)
            {
                yield break;
            }

            var page = outcome as ElementReadOutcome.Page ?? throw ToystoreException.Of(Key, outcome);
            foreach (
                var element in page.Type == _type
                    ? page.Elements
                    : throw new ToystoreException($"{Key} is a {page.Type.Noun()}, not a {_type.Noun()}.")
                    {
                        Reason = ToystoreError.WrongType,
                        Key = Key,
                    }
            )
            {
                yield return element;
            }

            options = options with { After = page.Next };
            if (options.After is null)
            {
                yield break;
            }
        }
    }
}
