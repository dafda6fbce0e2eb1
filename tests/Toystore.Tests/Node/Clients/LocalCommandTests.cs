using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Quorum;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Clients;

/// <summary>Commands with local keys (regions.md, rules 5, 6 and 8). Node 3 is in west, far from the voters.</summary>
public sealed class LocalCommandTests
{
    private static readonly ClusterShape Shape = LocalKeyTests.Shape;
    private static readonly Reply Refusal = Errors.LocalKey("local/");

    [Fact]
    public void Commands_that_need_a_leader_are_refused_at_once() =>
        TestCluster.Run(Shape, cluster => LocalKeyTests.WithinRegionAsync(cluster, async () =>
            {
                const string Requests =
                    "incr #,append # x,set # 2 nx,set # 2 keepttl,getdel #,getex # ex 5,expire # 5,persist #,setbit # 1 1,pfadd # a,hset # a 1,"
                    + "hget # a,lpop #,xadd # * a 1,rename # g,rename g #,copy g # replace,move # 1,msetnx g 1 # 1,sort g store #,eval return(1) 1 #";
                await cluster.CallAsync(3, "set local/k 1");
                foreach (var request in Requests.Replace("#", "local/k", StringComparison.Ordinal).Split(','))
                {
                    Assert.Equal((request, Refusal), (request, await RunAsync(cluster, request)));
                }

                var invalid = new WriteOutcome.Invalid(LocalKeyRefusal.For("local/"));
                Assert.Equal(invalid, await cluster[3].UpdateAsync("local/k", new Update.Add(1)));
                Assert.Equal(
                    invalid,
                    await cluster[3].DeleteAsync("local/k", new WriteOptions { Precondition = new Precondition.Present() })
                );
                Assert.IsType<ElementReadOutcome.Invalid>(await cluster[3].GetElementsAsync("local/k"));
                Assert.Equal("ERR", await cluster.ExecAsync(3, "set g 1", "set local/k 2"));
                Assert.Equal("1", await cluster.CallAsync(3, "get local/k"));
            }));

    [Theory]
    [InlineData(CommandOrder.All)]
    [InlineData(CommandOrder.Slot)]
    public void The_leader_refuses_a_whole_job_that_uses_a_local_key_without_naming_it(CommandOrder order) =>
        TestCluster.Run(Shape with { Settings = new ClusterSettings(order, WithoutMajority.Merge) }, async cluster =>
        {
            await cluster.CallAsync(0, "set local/{g} 1");
            await cluster.CallAsync(0, "rpush list {g}");
            Assert.Equal(Refusal, await RunAsync(cluster, "eval redis.call('incr','g');redis.pcall('del','local/{g}') 1 g"));
            Assert.Equal(Refusal, await RunAsync(cluster, "eval return(redis.call('get','local/other')) 0"));
            Assert.Equal(Refusal, await RunAsync(cluster, "eval redis.call('flushall') 0"));
            Assert.Equal(Refusal, await RunAsync(cluster, "sort list by local/* store g"));
            Assert.Equal("[nil 1]", await cluster.CallAsync(0, "mget g local/{g}"));
        });

    [Fact]
    public void A_blocked_client_is_refused_when_its_key_becomes_local() => TestCluster.Run(Shape, async cluster =>
        {
            var waiting = cluster.Nodes[0].Engine.Commands.WaitAsync(Asking.WordsOf("blpop late/q 20"), new TaskCompletionSource().Task);
            await cluster.PassAsync(100);
            cluster.FollowAll(LocalKeyTests.WithLatePrefix(cluster, isLocal: true));
            Assert.Equal(Errors.LocalKey("late/"), await waiting);
        });

    [Fact]
    public void Strings_are_read_set_and_deleted_within_the_region() =>
        TestCluster.Run(Shape, cluster => LocalKeyTests.WithinRegionAsync(cluster, async () =>
            {
                const string Steps =
                    "mset #a 12 #b 3=OK,mget #a #c #b=[12 nil 3],exists #a #b #c=2,setex #b 100 4=OK,ttl #b=100,set #b 5 px 9000=OK,ttl #b=9,"
                    + "strlen #a=2,type #a=string,getrange #a 1 1=2,memory usage #a=9,getbit #a 2=1,dump #c=nil,del #a #c=1,unlink #b=1,del #b=0";
                foreach (var step in Steps.Replace("#", "local/", StringComparison.Ordinal).Split(','))
                {
                    var request = step.Split('=')[0];
                    Assert.Equal(step, $"{request}={await cluster.CallAsync(3, request)}");
                }
            }));

    [Fact]
    public void Global_keys_keep_their_guarantees_beside_local_ones() => TestCluster.Run(Shape, async cluster =>
        {
            Assert.Equal("OK", await cluster.CallAsync(3, "mset a 1 local/k 2 b 3"));
            Assert.Equal("[1 2 3]", await cluster.CallAsync(3, "mget a local/k b"));
            Assert.Equal("[1 2 3]", await cluster.AskAsync(3, "mget a local/k b"));
            var deleted = await Task.WhenAll(cluster.CallAsync(3, "del a local/none b"), cluster.CallAsync(4, "del b local/none a"));
            Assert.Equal(["0", "2"], deleted.Order());
            cluster.Part(cluster.NodesIn("west"));
            Assert.Equal("UNKNOWN", await cluster.CallAsync(3, "mset a 4 local/k 5"));
            Assert.Equal("5", await cluster.CallAsync(3, "get local/k"));
        });

    [Fact]
    public void A_prefix_with_a_collection_in_any_database_cannot_become_local() => TestCluster.Run(Shape, async cluster =>
        {
            var engine = cluster.Nodes[0].Engine;
            var key = Key.From(Databases.Join(7, "late/set"u8.ToArray()).ToArray());
            await cluster.CallAsync(0, "set late/string 1");
            await engine.Commands.RunAsync(Words.Of("sadd", key, "a"));
            Assert.Contains("late/set in database 7", await engine.FindObjectionToLocalAsync("late/", default), StringComparison.Ordinal);
            await engine.Commands.RunAsync(Words.Of("del", key));
            Assert.Null(await engine.FindObjectionToLocalAsync("late/", default));
            cluster.Part(0);
            Assert.Contains("could not be checked", await engine.FindObjectionToLocalAsync("late/", default), StringComparison.Ordinal);
        });

    [Fact]
    public void A_collection_whose_prefix_became_local_is_backed_up_and_comes_back_when_it_is_global_again() =>
        TestCluster.Run(Shape, async cluster =>
        {
            await cluster.CallAsync(0, $"sadd late/set {string.Join(' ', Enumerable.Range(0, 300))}");
            SetLocal(isLocal: true);
            await cluster.PassAsync(10_000);
            Assert.Equal(Errors.LocalKey("late/"), await RunAsync(cluster, "spop late/set"));
            var page = await cluster.Nodes[3].Engine.Commands.ReadUncountedAsync(ElementCommands.ToRead("late/set", new(), isStrict: true));
            Assert.Equal(300, ElementCommands.PageOf(page, isRaw: false)!.Elements.Count);
            SetLocal(isLocal: false);
            Assert.Equal("300", await cluster.CallAsync(3, "scard late/set"));

            void SetLocal(bool isLocal) => cluster.FollowAll(LocalKeyTests.WithLatePrefix(cluster, isLocal));
        });

    private static ValueTask<Reply> RunAsync(TestCluster cluster, string request) =>
        cluster.SessionAt(3).DispatchAsync(Asking.WordsOf(request));
}
