using Toystore.Core;
using Toystore.Core.Membership;
using Toystore.Node.Membership;
using Toystore.Storage;

namespace Toystore.Tests.Node.Membership;

public sealed class MembershipRecordsTests : IAsyncDisposable
{
    private static readonly StoreKey IncarnationKey = StoreKey.System("membership/incarnation");

    private readonly MemoryStore _store = new();
    private readonly FakeLogger _log = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Fact]
    public async Task An_empty_disk_has_no_saved_membership_and_does_not_count_as_damaged()
    {
        Assert.Equal((null, false), await Records(1).ReadEndAsync(Cancel));
        Assert.True((await Records(1).ReadMembersAsync(Cancel)).IsEmpty);
        Assert.Empty(_log.Records);
    }

    [Fact]
    public async Task Saved_members_are_restored()
    {
        Assert.True(await Records(1).WriteEndAsync(new Incarnation(77), Cancel));
        Assert.True(await Records(1).WriteMembersAsync([1, 2, 3], Cancel));
        Assert.Equal((new Incarnation(77), false), await Records(1).ReadEndAsync(Cancel));
        Assert.Equal([1, 2, 3], (await Records(1).ReadMembersAsync(Cancel)).ToArray());
    }

    [Fact]
    public async Task Members_of_another_cluster_are_forgotten()
    {
        await Records(1).WriteMembersAsync([1, 2, 3], Cancel);
        Assert.True((await Records(2).ReadMembersAsync(Cancel)).IsEmpty);
    }

    [Fact]
    public async Task A_damaged_record_is_known_to_be_lost()
    {
        await Records(1).WriteEndAsync(new Incarnation(77), Cancel);
        var bytes = (await _store.GetAsync(IncarnationKey, Cancel)).Bytes.ToArray();
        bytes[^1] ^= 1;
        await _store.WriteAsync(new StoreBatch().Put(IncarnationKey, bytes), Durability.Fsync, Cancel);
        Assert.Equal((null, true), await Records(1).ReadEndAsync(Cancel));
        Assert.Equal(1114, Assert.Single(_log.Records).Id.Id);
    }

    private MembershipRecords Records(byte cluster) => new(_store, new ClusterId(new Guid(cluster, 0, 0, new byte[8])), _log);
}
