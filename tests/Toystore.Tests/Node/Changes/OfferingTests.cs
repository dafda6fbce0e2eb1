using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Changes;
using Toystore.Node.Copies;
using Toystore.Storage;

namespace Toystore.Tests.Node.Changes;

public sealed class OfferingTests : IAsyncDisposable
{
    private static readonly Dot Old = new(new ActorId(new NodeId(9), 1), new HybridTime(1000));
    private readonly MemoryStore _store = new();
    private readonly List<(Key Key, Container Container)> _offered = [];
    private readonly List<Key> _refused = [];
    private Func<Key, OfferAnswer> _answer = static _ => OfferAnswer.Taken;

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Fact]
    public async Task Records_and_hints_are_offered_and_counted_by_what_came_of_them()
    {
        await PutAsync("a", "b", "c");
        await HintAsync("d");
        _answer = static key => key == (Key)"b" ? OfferAnswer.SetAside : OfferAnswer.Taken;
        var offering = await GoAsync();
        Assert.True(offering.IsDone);
        Assert.Equal(new OfferTally(3, 1, 0), offering.Progress.Tally);
        Assert.Equal(["a", "b", "c", "d"], Names());
        Assert.Equal([(Key)"b"], _refused);
    }

    [Fact]
    public async Task Only_unanswered_records_are_offered_again_after_a_restart()
    {
        await PutAsync("a", "b");
        await HintAsync("c");
        _answer = static key => key == (Key)"b" ? OfferAnswer.None : OfferAnswer.Taken;
        Assert.False((await GoAsync()).IsDone);
        _offered.Clear();
        _answer = static _ => OfferAnswer.Taken;
        var offering = await GoAsync();
        Assert.True(offering.IsDone);
        Assert.Equal(["b"], Names());
        Assert.Equal(new OfferTally(3, 0, 0), offering.Progress.Tally);
    }

    [Fact]
    public async Task A_damaged_record_is_counted_and_not_offered()
    {
        var place = StoreKey.Data("a");
        await _store.WriteAsync(new StoreBatch().Put(place, new byte[40]), Durability.Fsync, CancellationToken.None);
        var offering = await GoAsync();
        Assert.Empty(_offered);
        Assert.Equal(new OfferTally(0, 0, 1), offering.Progress.Tally);
    }

    [Fact]
    public async Task Containers_go_whole_and_under_the_floor_that_they_were_known_under()
    {
        await PutAsync("a");
        var slot = Slot.Of("a");
        var row = slot.Index / FloorRecords.SlotsOfARow;
        var floors = new ulong[FloorRecords.SlotsOfARow];
        floors[slot.Index % floors.Length] = 500;
        await _store.WriteAsync(
            new StoreBatch().Put(FloorRecords.PlaceOf(row), FloorRecords.Encode(row, floors)),
            Durability.Fsync,
            CancellationToken.None
        );
        await GoAsync();
        var (_, container) = Assert.Single(_offered);
        Assert.Equal(new HybridTime(500), container.Context.Floor);
        Assert.Equal(Old, container.Siblings[0].Dot);
    }

    private static Container Holding() => Container.Empty.Put(new Sibling(Old, new byte[1]), default);

    private async Task PutAsync(params string[] keys)
    {
        foreach (var key in keys)
        {
            var place = StoreKey.Data(key);
            await _store.WriteAsync(
                new StoreBatch().Put(place, RecordFormat.Encode(place, Holding(), RecordFlags.None)),
                Durability.Fsync,
                CancellationToken.None
            );
        }
    }

    private async Task HintAsync(string key)
    {
        var place = StoreKey.Hint(new NodeId(2), key);
        await _store.WriteAsync(
            new StoreBatch().Put(place, HintFormat.Encode(place, new HintRecord(Holding(), new UnixTime(1), Counts: true))),
            Durability.Fsync,
            CancellationToken.None
        );
    }

    private async Task<Offering> GoAsync()
    {
        var offering = new Offering(
            _store,
            (key, container, _) =>
            {
                _offered.Add((key, container));
                return Task.FromResult(_answer(key));
            },
            _refused.AddRange,
            static (_, _) => ValueTask.CompletedTask
        );
        await offering.LoadAsync(CancellationToken.None);
        await offering.GoThroughAsync(CancellationToken.None);
        return offering;
    }

    private string[] Names() => [.. _offered.Select(each => each.Key.ToString()).Order(StringComparer.Ordinal)];
}
