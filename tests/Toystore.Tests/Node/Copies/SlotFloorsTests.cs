using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Copies;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Copies;

public sealed class SlotFloorsTests : IAsyncDisposable
{
    private static readonly Slot S = new(300);
    private static readonly Slot Other = new(16383);

    private readonly MemoryStore _records = new();
    private readonly FakeLogger _log = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _records.DisposeAsync();

    [Fact]
    public async Task Raising_a_floor_changes_only_that_slot()
    {
        var (floors, _, _) = await OpenAsync();
        Assert.True(await floors.RaiseAsync([(S, At(7))]));
        Assert.Equal(At(7), floors[S]);
        Assert.Equal(default, floors[Other]);
    }

    [Fact]
    public async Task The_next_process_finds_the_floors_and_mints_above_them()
    {
        var far = HybridTime.At(UnixTime.From(DateTimeOffset.UnixEpoch.AddYears(200)));
        var (floors, _, _) = await OpenAsync();
        await floors.RaiseAsync([(S, At(7)), (Other, far)]);
        var (again, mint, _) = await OpenAsync();
        Assert.Equal(At(7), again[S]);
        Assert.Equal(far, again[Other]);
        Assert.True(mint.MintAbove(default, mint.Now).Time > far);
    }

    [Fact]
    public async Task A_floor_never_falls()
    {
        var (floors, _, _) = await OpenAsync();
        await floors.RaiseAsync([(S, At(7))]);
        Assert.True(await floors.RaiseAsync([(S, At(6)), (Other, At(1))]));
        Assert.Equal(At(7), floors[S]);
        Assert.Equal(At(7), (await OpenAsync()).Floors[S]);
    }

    [Fact]
    public async Task A_floor_is_not_seen_before_it_is_on_the_disk()
    {
        var (floors, _, store) = await OpenAsync();
        store.HoldWrites();
        var raising = floors.RaiseAsync([(S, At(7))]).AsTask();
        Assert.Equal(default, floors[S]);
        store.ReleaseWrites();
        Assert.True(await raising);
        Assert.Equal(At(7), floors[S]);
    }

    [Fact]
    public async Task A_floor_does_not_rise_if_the_disk_refuses_it()
    {
        var (floors, _, store) = await OpenAsync();
        store.Rule = static _ => StoreWrite.Full;
        Assert.False(await floors.RaiseAsync([(S, At(7))]));
        Assert.Equal(default, floors[S]);
        store.Rule = static _ => StoreWrite.Done;
        Assert.True(await floors.RaiseAsync([(S, At(7))]));
        Assert.Equal(At(7), floors[S]);
    }

    [Fact]
    public async Task Concurrent_raises_are_all_stored()
    {
        var (floors, _, store) = await OpenAsync();
        store.HoldWrites();
        var raises = Enumerable.Range(1, 10).Select(i => floors.RaiseAsync([(new Slot((ushort)i), At(i)), (S, At(i))]).AsTask()).ToArray();
        store.ReleaseWrites();
        Assert.All(await Task.WhenAll(raises), Assert.True);
        var (again, _, _) = await OpenAsync();
        Assert.All(Enumerable.Range(1, 10), i => Assert.Equal(At(i), again[new Slot((ushort)i)]));
        Assert.Equal(At(10), again[S]);
    }

    [Fact]
    public async Task Listeners_are_told_once_and_after_the_new_floor_is_visible()
    {
        var (floors, _, _) = await OpenAsync();
        var heard = new List<(Slot, HybridTime)>();
        floors.Rose += risen => heard.AddRange(risen.Slots().Select(slot => (slot, floors[slot])));
        await floors.RaiseAsync([(S, At(7)), (Other, default)]);
        await floors.RaiseAsync([(S, At(7))]);
        Assert.Equal([(S, At(7))], heard);
    }

    [Fact]
    public async Task A_damaged_floor_stays_marked_as_lost_until_it_is_raised_again()
    {
        var (floors, _, _) = await OpenAsync();
        await floors.RaiseAsync([(S, At(7)), (Other, At(8))]);
        var place = FloorRecords.PlaceOf(S.Index / FloorRecords.SlotsOfARow);
        var bytes = (await _records.GetAsync(place, Cancel)).Bytes.ToArray();
        bytes[^1] ^= 1;
        await _records.WriteAsync(new StoreBatch().Put(place, bytes), Durability.Fsync, Cancel);

        var (again, _, _) = await OpenAsync();
        Assert.True(again.IsLost(S));
        Assert.False(again.IsLost(Other));
        Assert.Equal((default, At(8)), (again[S], again[Other]));
        Assert.Contains(_log.Records, line => line.Message.Contains("are lost", StringComparison.Ordinal));

        await again.RaiseAsync([(S, At(3))]);
        var (last, _, _) = await OpenAsync();
        Assert.Equal(At(3), last[S]);
        Assert.False(last.IsLost(S));
        Assert.True(last.IsLost(new Slot((ushort)(S.Index + 1))), "its neighbours in the record are still lost");
    }

    private static HybridTime At(int reading) => new((ulong)reading);

    private async Task<(SlotFloors Floors, DotMint Mint, FaultyStore Store)> OpenAsync()
    {
        var store = new FaultyStore(_records);
        var mint = new DotMint(new NodeId(1), TimeProvider.System, new NodeRandom(new Random(1)), TimeSpan.FromMinutes(1), _log);
        var floors = new SlotFloors(store, mint, TimeProvider.System, _log);
        await floors.LoadAsync(Cancel);
        return (floors, mint, store);
    }
}
