using Toystore.Core.Placement;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Clients;

/// <summary>
/// The promises of docs/guarantees.md. Nodes 1, 2 and 3 own the session, for which <c>KEY</c> stands. It is a string, or a hash
/// as in ASP.NET's Redis cache, whose sliding expiry is an <c>EXPIRE</c>.
/// </summary>
public sealed class LogoutTests
{
    private const string StringLogin = "set KEY ann ex 600";
    private const string HashLogin = "hset KEY user ann";
    private const string SaveIfPresent = "eval return(redis.call('exists',KEYS[1])==1)and(redis.call('hset',KEYS[1],'cart','tea')) 1 KEY";
    private const int SmallerSide = 3;
    private const int MajoritySide = 2;

    [Theory]
    [InlineData(StringLogin, "get KEY", "ann", "nil")]
    [InlineData(StringLogin, "expire KEY 900", "1", "0")]
    [InlineData(StringLogin, "getex KEY ex 900", "ann", "nil")]
    [InlineData(StringLogin, "set KEY tea xx", "OK", "nil")]
    [InlineData(HashLogin, "hget KEY user", "ann", "nil")]
    [InlineData(HashLogin, "expire KEY 900", "1", "0")]
    [InlineData(HashLogin, SaveIfPresent, "1", "nil")]
    public void A_concurrent_read_renewal_or_guarded_save_never_undoes_a_logout(
        string login,
        string request,
        string before,
        string after
    ) => Run(WithoutMajority.Merge, async (cluster, call) =>
        {
            var random = new Random(1);
            for (var from = 0; from < 5; from++)
            {
                foreach (var to in Enumerable.Range(0, 5).Except([from]))
                {
                    cluster.Link(from, to).Delay = () => TimeSpan.FromMilliseconds(random.Next(5));
                }
            }

            var replies = new HashSet<string>();
            for (var race = 0; race < 40; race++)
            {
                await call(0, login);
                var both = await Task.WhenAll(SoonAsync("del KEY"), SoonAsync(request));
                Assert.Equal("1", both[0]);
                replies.Add(both[1]);
                await cluster.PassAsync(50);
                await AssertEverywhereAsync(call, "exists KEY", "0");
            }

            // Each of the two requests has won some races.
            Assert.Equal([before, after], replies);

            async Task<string> SoonAsync(string command)
            {
                await cluster.PassAsync(random.Next(1, 15));
                return await call(random.Next(5), command);
            }
        });

    [Theory]
    [InlineData(StringLogin)]
    [InlineData(HashLogin)]
    public void An_unguarded_save_after_a_logout_creates_the_session_again(string save) => Run(WithoutMajority.Merge, async (_, call) =>
        {
            await call(0, save);
            Assert.Equal("1", await call(2, "del KEY"));
            await call(0, save);
            await AssertEverywhereAsync(call, "exists KEY", "1");
        });

    [Theory]
    [InlineData(MajoritySide, SmallerSide, "set KEY ann", "OK")]
    [InlineData(SmallerSide, MajoritySide, "set KEY ann", "OK")]
    [InlineData(SmallerSide, MajoritySide, "expire KEY 900", "1")]
    public void The_other_side_of_a_partition_reads_the_session_and_can_undo_the_logout(
        int side,
        int other,
        string request,
        string reply
    ) => Run(WithoutMajority.Merge, async (cluster, call) =>
        {
            await LogInAndPartAsync(cluster, call, StringLogin);
            Assert.Equal("1", await call(side, "del KEY"));
            await cluster.PassAsync(100);
            Assert.Equal("ann", await call(other, "get KEY"));
            Assert.Equal(reply, await call(other, request));

            cluster.Heal();
            await cluster.PassAsync(20_000);
            await AssertEverywhereAsync(call, "get KEY", "ann");
        });

    [Theory]
    [InlineData(StringLogin, "get KEY")]
    [InlineData(HashLogin, "hget KEY user")]
    public void Under_refuse_the_smaller_side_cannot_use_the_session_and_the_logout_lasts(string save, string read) =>
        Run(WithoutMajority.Refuse, async (cluster, call) =>
        {
            await LogInAndPartAsync(cluster, call, save);
            Assert.Equal("1", await call(MajoritySide, "del KEY"));
            foreach (var request in (string[])[read, "del KEY", "expire KEY 900", save])
            {
                Assert.Equal((request, "CLUSTERDOWN"), (request, await call(SmallerSide, request)));
            }

            cluster.Heal();
            await cluster.PassAsync(20_000);
            await AssertEverywhereAsync(call, "exists KEY", "0");
        });

    private static async Task LogInAndPartAsync(TestCluster cluster, Call call, string login)
    {
        await call(0, login);
        await cluster.PassAsync(LogWorld.Settling);
        cluster.Part(SmallerSide, 4);
    }

    private static async Task AssertEverywhereAsync(Call call, string request, string reply)
    {
        for (var node = 0; node < 5; node++)
        {
            Assert.Equal((node, reply), (node, await call(node, request)));
        }
    }

    private static void Run(WithoutMajority setting, Func<TestCluster, Call, Task> scenario) =>
        LogWorld.Run(
            LogWorld.Five with
            {
                Settings = new ClusterSettings(CommandOrder.All, setting),
                Set = static options => options.StaleReads = true,
            },
            cluster =>
            {
                var key = cluster.KeyOf(1, 2, 3);
                return scenario(cluster, (node, request) =>
                    cluster.CallAsync(node, request.Replace(" KEY", $" {key}", StringComparison.Ordinal))
                );
            }
        );

    private delegate Task<string> Call(int node, string request);
}
