using System.Text;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Changes;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Changes;

/// <summary>
/// A machine comes back that was n9 once, and is n1 now; the others have gone on meanwhile (docs/protocols/moves.md, rule 24).
/// </summary>
public sealed class ReturnedStoresTests
{
    private static readonly Key Key = "cart";
    private static readonly TimeSpan UntilMarksHaveRisen = TimeSpan.FromMinutes(5);

    [Fact]
    public void A_recent_write_that_only_the_removed_member_had_is_recovered() =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PassAsync(UntilMarksHaveRisen.TotalMilliseconds);
            var left = await LeftAsync(cluster, "only here");
            var outcome = await ReturnAsync(cluster, left);
            Assert.Equal("only here", await cluster.ReadAsync(1, Key));
            Assert.Contains(" 1 records are with their owners, 0 were refused", outcome, StringComparison.Ordinal);
        });

    [Fact]
    public void A_key_that_was_deleted_meanwhile_stays_deleted() =>
        TestCluster.Run(async cluster =>
        {
            var context = await cluster.PutAsync(1, Key, "old");
            await cluster.PassAsync(1000);
            var left = await cluster.Nodes[1].Store.CopyAsync();
            Assert.IsType<WriteOutcome.Done>(await cluster[1].DeleteAsync(Key, new WriteOptions { Context = context }));

            // Long enough for the tombstone to be gone: nothing here knows any more that there ever was such a key.
            await cluster.PassAsync(2 * UntilMarksHaveRisen.TotalMilliseconds);
            Assert.Equal(0, cluster.Nodes[1].Store.Kept.Trees.KeysOf(Slot.Of(Key)));
            var outcome = await ReturnAsync(cluster, left);
            Assert.Equal("-", await cluster.ReadAsync(1, Key));
            Assert.Contains(" 0 records are with their owners, 1 were refused", outcome, StringComparison.Ordinal);
        });

    [Fact]
    public void A_write_that_nobody_acknowledged_does_not_take_an_acknowledged_one_with_it() =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PutAsync(1, Key, "acknowledged");
            await cluster.PassAsync(1000);
            var left = await LeftAsync(cluster, "never acknowledged");
            await cluster.PassAsync(UntilMarksHaveRisen.TotalMilliseconds);
            var outcome = await ReturnAsync(cluster, left);
            Assert.Equal("acknowledged", await cluster.ReadAsync(1, Key));
            Assert.Contains(" 0 records are with their owners, 1 were refused", outcome, StringComparison.Ordinal);
        });

    [Fact]
    public void A_record_is_offered_again_until_its_owner_can_answer() =>
        TestCluster.Run(async cluster =>
        {
            var left = await LeftAsync(cluster, "only here");
            cluster.Cut(0, 2);
            var offered = "";
            await ReturnAsync(cluster, left, said => offered = said);
            Assert.Equal("", offered);
            cluster.Heal();
            await cluster.PassAsync(120_000);
            Assert.Contains(" 1 records are with their owners", offered, StringComparison.Ordinal);
        });

    // What n2 has, and on top of it a write that replaces what it knows and has reached nobody else.
    private static async Task<MemoryStore> LeftAsync(TestCluster cluster, string text)
    {
        var left = await cluster.Nodes[1].Store.CopyAsync();
        var place = StoreKey.Data(Key);
        var read = await left.GetAsync(place, CancellationToken.None);
        var held =
            read.Status == StoreReadStatus.Found && RecordFormat.TryDecode(place, read.Bytes, out var container, out _)
                ? container
                : Container.Empty;
        var dot = new Dot(new ActorId(new NodeId(9), 1), HybridTime.At(UnixTime.From(cluster.Time.GetUtcNow())));
        var record = RecordFormat.Encode(place, held.Put(new Sibling(dot, Encoding.UTF8.GetBytes(text)), held.Context), RecordFlags.None);
        await left.WriteAsync(new StoreBatch().Put(place, record), Durability.Fsync, CancellationToken.None);
        return left;
    }

    private static async Task<string> ReturnAsync(TestCluster cluster, MemoryStore left, Action<string>? offered = null)
    {
        var outcome = "";
        await cluster.StopAsync(0);
        cluster.Nodes[0].FormerStores =
        [
            new FormerStore("was-n9", () => new FaultyStore(left), static _ => { }, offered ?? (said => outcome = said)),
        ];
        await cluster.StartAsync(0);
        await cluster.PassAsync(10_000);
        return outcome;
    }
}
