using Toystore.Node;
using Toystore.Storage;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Server.Resp;

/// <summary>Redis clients and Sentinels of three nodes with W = 2. Node i announces the Redis port 7101 + i.</summary>
public sealed class FailoverTests : IAsyncLifetime
{
    private const string OtherHost = "127.0.0.2";

    private readonly List<MemberOptions> _members =
    [
        .. Enumerable
            .Range(1, 3)
            .Select(static i => new MemberOptions
            {
                Id = $"n{i}",
                Peer = BrokenNode.Nobody().Authority,
                Redis = $"127.0.0.1:710{i}",
            }),
    ];

    private readonly MemoryStore[] _stores = [new(), new(), new()];
    private readonly ToystoreNode[] _nodes = new ToystoreNode[3];
    private bool _masterIsHub;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        await Task.WhenAll(Enumerable.Range(0, 3).Select(node => StartAsync(node)));
        await UntilHealthyAsync();
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_nodes.Select(static node => node.DisposeAsync().AsTask()));

    [Fact]
    public async Task A_node_without_a_write_quorum_names_no_master()
    {
        await using var sentinel = Sentinel(0).Connect();
        await using var client = Redis(0).Connect();
        Assert.StartsWith("+OK 3 usable", await sentinel.AskAsync("SENTINEL CKQUORUM mymaster"), StringComparison.Ordinal);
        await StopAllButAsync(0);

        Assert.StartsWith("-IDONTKNOW", await sentinel.AskAsync("SENTINEL GET-MASTER-ADDR-BY-NAME mymaster"), StringComparison.Ordinal);
        Assert.Equal("[]", await sentinel.AskAsync("SENTINEL MASTERS"));
        Assert.StartsWith(
            "-NOQUORUM This node reaches 1 of 3",
            await sentinel.AskAsync("SENTINEL CKQUORUM mymaster"),
            StringComparison.Ordinal
        );
        Assert.StartsWith("-CLUSTERDOWN", await client.AskAsync("CLUSTER SLOTS"), StringComparison.Ordinal);
        Assert.StartsWith("[slave", await client.AskAsync("ROLE"), StringComparison.Ordinal);
        Assert.True((await _nodes[0].StatusAsync(Cancel)).Members[0].Node!.CannotWrite);
    }

    [Fact]
    public async Task A_node_without_a_write_quorum_disconnects_only_the_clients_that_want_a_master()
    {
        var master = await MasterAsync(asked: 0, OtherHost);
        var host = await HostWithMasterAsync(asked: (master + 1) % 3, master);
        await RedisServer.UntilAsync("the master knows the client", () => Task.FromResult(IsReferred(master, host)));
        var redis = Redis(master);
        await using var referred = redis.Connect(host);
        await using var asking = redis.Connect();
        await using var direct = redis.Connect();
        await using var listener = redis.Connect();
        await asking.AskAsync("CLIENT SETNAME shop");
        await listener.AskAsync("CLIENT SETNAME shop");
        await listener.AskAsync("SUBSCRIBE news");
        Assert.Contains("role:master", await asking.AskAsync("INFO replication"), StringComparison.Ordinal);
        await StopAllButAsync(master);

        Assert.Equal("", await referred.ReplyAsync());
        Assert.Equal("", await asking.ReplyAsync());
        Assert.Equal("", await listener.ReplyAsync());
        Assert.Equal("+PONG", await direct.AskAsync("PING"));

        Assert.Contains("role:slave", await direct.AskAsync("INFO replication"), StringComparison.Ordinal);
        await StartAsync((master + 1) % 3);
        Assert.Equal("", await direct.ReplyAsync()); // it reconnects, and finds a master again
    }

    [Fact]
    public async Task A_master_announces_each_time_that_it_loses_and_regains_its_write_quorum()
    {
        _masterIsHub = true;
        await using var sentinel = Sentinel(0).Connect();
        Assert.Equal("[127.0.0.1 7101]", await sentinel.AskAsync("SENTINEL GET-MASTER-ADDR-BY-NAME mymaster"));
        await sentinel.AskAsync("PSUBSCRIBE [-+]sdown");
        for (var outage = 0; outage < 2; outage++)
        {
            await StopAllButAsync(0);
            Assert.Equal("[pmessage [-+]sdown +sdown master mymaster 127.0.0.1 7101]", await NextAboutMasterAsync(sentinel));
            await Task.WhenAll(StartAsync(1), StartAsync(2));
            Assert.Equal("[pmessage [-+]sdown -sdown master mymaster 127.0.0.1 7101]", await NextAboutMasterAsync(sentinel));
            await UntilHealthyAsync();
        }
    }

    [Fact]
    public async Task A_node_without_a_write_quorum_does_not_announce_that_another_master_is_down()
    {
        _masterIsHub = true;
        await using var sentinel = Sentinel(1).Connect();
        await sentinel.AskAsync("HELLO 3");
        Assert.Equal("[127.0.0.1 7101]", await sentinel.AskAsync("SENTINEL GET-MASTER-ADDR-BY-NAME mymaster"));
        await StopAllButAsync(1);
        await sentinel.AskAsync("SUBSCRIBE +sdown");

        // An announcement would be read in place of the reply.
        await Task.Delay(TimeSpan.FromSeconds(1), Cancel);
        Assert.Equal("+PONG", await sentinel.AskAsync("PING"));
    }

    [Fact]
    public async Task The_other_nodes_are_Sentinels_and_replicas_which_confirm_their_role()
    {
        await using var sentinel = Sentinel(0).Connect();
        var master = await MasterAsync(asked: 0);
        var replica = (master + 1) % 3;
        Assert.Matches("port 6102 .* flags sentinel.*port 6103 .* flags sentinel", await sentinel.AskAsync("SENTINEL SENTINELS mymaster"));
        Assert.Contains("num-slaves 2 num-other-sentinels 2", await sentinel.AskAsync("SENTINEL MASTERS"), StringComparison.Ordinal);
        Assert.Contains(
            $"address=127.0.0.1:{7101 + master},slaves=2,sentinels=3",
            await sentinel.AskAsync("INFO sentinel"),
            StringComparison.Ordinal
        );
        Assert.Contains(
            $"ip 127.0.0.1 port {7101 + replica}",
            await sentinel.AskAsync("SENTINEL REPLICAS mymaster"),
            StringComparison.Ordinal
        );
        await RedisServer.UntilAsync("the replica knows the client", () => Task.FromResult(IsReferred(replica, "127.0.0.1")));

        await using var referred = Redis(replica).Connect();
        await using var direct = Redis(replica).Connect(OtherHost);
        Assert.Equal($"[slave 127.0.0.1 :{7101 + master} connected :0]", await referred.AskAsync("ROLE"));
        Assert.Equal("[master :0 []]", await direct.AskAsync("ROLE"));
        Assert.Contains(
            $"role:slave\r\nmaster_host:127.0.0.1\r\nmaster_port:{7101 + master}\r\nmaster_link_status:up",
            await referred.AskAsync("INFO replication"),
            StringComparison.Ordinal
        );
        Assert.Contains("role replica", await referred.AskAsync("HELLO"), StringComparison.Ordinal);
        Assert.Contains("role:master", await direct.AskAsync("INFO"), StringComparison.Ordinal);

        await referred.AskAsync("CLIENT SETINFO LIB-NAME SE.Redis");
        Assert.Contains("role:master", await referred.AskAsync("INFO replication"), StringComparison.Ordinal);
        Assert.Equal("[master :0 []]", await referred.AskAsync("ROLE"));

        await sentinel.AskAsync("INFO replication"); // as StackExchange.Redis does, which would find each key at every replica
        Assert.Equal("[]", await sentinel.AskAsync("SENTINEL REPLICAS mymaster"));
    }

    [Fact]
    public async Task With_the_hub_as_the_master_all_nodes_agree_whatever_address_they_see()
    {
        _masterIsHub = true;
        var master = -1;
        await RedisServer.UntilAsync("all nodes know the leader", async () =>
        {
            master = _nodes.ToList().FindIndex(static node => node.Running?.Log?.Tenure is not null);
            int[] named = [await MasterAsync(0, "127.0.3.1"), await MasterAsync(1, "127.0.3.2"), await MasterAsync(2, "127.0.3.3")];
            return named.All(each => each == master);
        });
        for (var client = 1; client <= 9; client++)
        {
            Assert.Equal(master, await MasterAsync(asked: client % 3, $"127.0.1.{client}"));
        }

        int[] others = [(master + 1) % 3, (master + 2) % 3];
        await using var sentinel = Sentinel(others[1]).Connect("127.0.2.1");
        await sentinel.AskAsync("SENTINEL REPLICAS mymaster");
        await using var ofMaster = Redis(master).Connect("127.0.2.2");
        await using var ofReplica = Redis(others[0]).Connect("127.0.2.3");
        await using var ofOther = Redis(others[1]).Connect("127.0.2.4");
        await RedisServer.UntilAsync("the replica knows its role", async () =>
            await ofReplica.AskAsync("ROLE") == $"[slave 127.0.0.1 :{7101 + master} connected :0]"
        );
        Assert.Equal("[master :0 []]", await ofMaster.AskAsync("ROLE"));
        Assert.StartsWith($"[[:0 :16383 [127.0.0.1 :{7101 + master} ", await ofReplica.AskAsync("CLUSTER SLOTS"), StringComparison.Ordinal);

        await _nodes[master].DisposeAsync();
        await RedisServer.UntilAsync("the next leader is the master", async () =>
        {
            var next = Array.FindIndex(others, node => _nodes[node].Running?.Log?.Tenure is not null);
            return next >= 0
                && await sentinel.AskAsync("SENTINEL GET-MASTER-ADDR-BY-NAME mymaster") == $"[127.0.0.1 {7101 + others[next]}]"
                && await (next == 0 ? ofReplica : ofOther).AskAsync("ROLE") == "[master :0 []]";
        });
    }

    [Fact]
    public async Task A_Sentinel_counts_a_member_that_failed_before_it_was_first_asked()
    {
        await _nodes[2].DisposeAsync();
        await using var sentinel = Sentinel(0).Connect();
        Assert.Contains("num-other-sentinels 2", await sentinel.AskAsync("SENTINEL MASTERS"), StringComparison.Ordinal);
        Assert.Contains("port 6103", await sentinel.AskAsync("SENTINEL SENTINELS mymaster"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_in_another_mode_is_reported_and_gets_no_Sentinel_clients()
    {
        Assert.Null((await _nodes[0].StatusAsync(Cancel)).Warnings);
        var host = await HostWithMasterAsync(asked: 0, master: 2);
        await _nodes[2].DisposeAsync();
        await StartAsync(2, RedisMode.Cluster);
        await UntilHealthyAsync();

        var warning = Assert.Single((await _nodes[0].StatusAsync(Cancel)).Warnings!);
        Assert.StartsWith(
            "--redis-mode must be the same on all members, but is standalone on n1, n2; cluster on n3.",
            warning,
            StringComparison.Ordinal
        );
        Assert.NotEqual(2, await MasterAsync(asked: 0, host));
    }

    [Fact]
    public async Task WAIT_counts_no_copy_that_may_be_missing()
    {
        await using var usual = Redis(0).Connect();
        await using var hasty = Redis(0).Connect();
        Assert.Equal("+OK", await usual.AskAsync("SET a 1"));
        await usual.AskAsync("TOY.CONSISTENCY 1 1 GET a");
        Assert.Equal(":1", await usual.AskAsync("WAIT 1 1"));
        Assert.Equal("+OK", await hasty.AskAsync("TOY.CONSISTENCY 1 1 SET b 1"));
        Assert.Equal(":0", await hasty.AskAsync("WAIT 1 1"));

        await StopAllButAsync(0);
        Assert.Equal(":0", await usual.AskAsync("WAIT 1 1"));
        Assert.Equal("[:1 :0]", await usual.AskAsync("WAITAOF 1 1 1"));
    }

    private static async Task<string> NextAboutMasterAsync(RespClient sentinel)
    {
        string message;
        do
        {
            message = await sentinel.ReplyAsync();
        } while (message.Contains("sdown slave", StringComparison.Ordinal));

        return message;
    }

    private Task StartAsync(int node, RedisMode mode = RedisMode.Standalone)
    {
        _nodes[node] = MemoryNodes.NodeOf(_members[node], _members, copies: 3, _stores[node], options =>
        {
            options.R = 2;
            options.W = 2;
            options.RedisMode = mode;
        });
        _nodes[node].SentinelPortOffset = -1000;
        return _nodes[node].StartAsync(Cancel);
    }

    private async Task UntilHealthyAsync()
    {
        foreach (var node in _nodes)
        {
            await RedisServer.UntilAsync("all nodes are up", async () =>
                node.ReachableMembers == 3 && (await node.StatusAsync(Cancel)).Healthy
            );
        }
    }

    private async Task StopAllButAsync(int staying)
    {
        await Task.WhenAll(_nodes.Except([_nodes[staying]]).Select(static node => node.DisposeAsync().AsTask()));
        await RedisServer.UntilAsync("the node cannot write", () => Task.FromResult(_nodes[staying].WriteProblem is not null));
    }

    private async Task<int> MasterAsync(int asked, string host = "127.0.0.1")
    {
        await using var sentinel = Sentinel(asked).Connect(host);
        return (await sentinel.AskAsync("SENTINEL GET-MASTER-ADDR-BY-NAME mymaster"))[^2] - '1';
    }

    private async Task<string> HostWithMasterAsync(int asked, int master)
    {
        for (var last = 1; ; last++)
        {
            if (await MasterAsync(asked, $"127.0.1.{last}") == master)
            {
                return $"127.0.1.{last}";
            }
        }
    }

    private bool IsReferred(int node, string host) => _nodes[node].SentinelClients.MasterOf($"::ffff:{host}") is not null;

    private RespServer Sentinel(int node) => Redis(node, "mymaster");

    private RespServer Redis(int node, string? sentinelName = null) =>
        new(
            self: $"n{node + 1}",
            store: _nodes[node],
            node: _nodes[node],
            time: TimeProvider.System,
            mode: RedisMode.Standalone,
            sentinelName: sentinelName,
            cluster: _nodes[node],
            masterIsHub: _masterIsHub
        );
}
