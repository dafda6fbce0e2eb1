using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Quorum;
using Toystore.Storage;

namespace Toystore.Tests.Server.Console;

/// <summary>A node that has the keys which a test gives it, and reports of each what its owners hold.</summary>
internal sealed class ScriptedKeys : IPartialStore
{
    private readonly HybridClock _clock = new(new ActorId(new NodeId(1), 1), default, TimeSpan.Zero);
    private readonly SortedDictionary<Key, Container> _held = new(Comparer<Key>.Create(StoreOrder.Compare));

    /// <summary>How many keys were read.</summary>
    public int Reads { get; private set; }

    /// <summary>Gives a key these values, which stand beside each other.</summary>
    public void Put(Key key, params ReadOnlyMemory<byte>[] values) =>
        _held[key] = values.Aggregate(Container.Empty, (held, value) => held.Put(new Sibling(_clock.Mint(Now), value), default));

    /// <summary>Leaves of a key only its name: no owner can read the record.</summary>
    public void Damage(Key key) => _held[key] = Container.Empty;

    public ValueTask<ListOutcome> ListAsync(ListOptions? options = null, CancellationToken cancellationToken = default) =>
        new(
            new ListOutcome.Page(
                new ListedKeys([.. _held.Select(static each => new ListedKey(each.Key, each.Value, ValuesOf(each.Value).Length))]),
                null
            )
        );

    public ValueTask<ReadOutcome> GetAsync(Key key, ReadOptions? options = null, CancellationToken cancellationToken = default)
    {
        Reads++;
        return new(new ReadOutcome.Found(ValuesOf(_held[key]), default));
    }

    public ValueTask<WriteOutcome> PutAsync(
        Key key,
        Value value,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();

    public ValueTask<WriteOutcome> DeleteAsync(Key key, WriteOptions? options = null, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    public ValueTask<WriteOutcome> UpdateAsync(
        Key key,
        Update update,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();

    private static UnixTime Now => UnixTime.From(TimeProvider.System.GetUtcNow());

    private static Value[] ValuesOf(Container held) => Presentation.Values(held, ConflictPolicy.Siblings, Now);
}
