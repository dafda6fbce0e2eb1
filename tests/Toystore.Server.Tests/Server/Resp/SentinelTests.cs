namespace Toystore.Tests.Server.Resp;

public sealed class SentinelTests
{
    private readonly RespServer _server = new(sentinelName: "mymaster");

    public SentinelTests() => SetUp(7101, 7102, 7103);

    [Fact]
    public async Task The_master_is_a_node_that_is_up_under_any_name()
    {
        SetUp(7101, 7102);
        _server.Cluster.Draining = "n1";
        await using var client = _server.Connect();
        Assert.Equal("[127.0.0.1 7102]", await client.AskAsync("SENTINEL GET-MASTER-ADDR-BY-NAME shop"));
        Assert.Equal("[sentinel [mymaster shop]]", await client.AskAsync("ROLE"));
        Assert.Contains("name shop ip 127.0.0.1 port 7102", await client.AskAsync("SENTINEL MASTERS"), StringComparison.Ordinal);
        SetUp();
        Assert.StartsWith("-ERR No such master", await client.AskAsync("SENTINEL MASTER shop"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_switch_is_announced_when_the_master_dies_or_drains(bool drains)
    {
        // The announcer's first view is slow, so it has the switch already.
        var isWaiting = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var hasSwitched = new TaskCompletionSource();
        _server.Cluster.BeforeRing = () => isWaiting.TrySetResult() ? hasSwitched.Task : Task.CompletedTask;
        await using var client = _server.Connect();
        await isWaiting.Task;
        var before = (await client.AskAsync("SENTINEL GET-MASTER-ADDR-BY-NAME mymaster"))[^5..^1];
        Assert.Equal("[subscribe +switch-master :1]", await client.AskAsync("SUBSCRIBE +switch-master"));
        if (drains)
        {
            _server.Cluster.Draining = $"n{before[^1]}";
        }
        else
        {
            SetUp([.. ((int[])[7101, 7102, 7103]).Where(port => $"{port}" != before)]);
        }

        hasSwitched.SetResult();
        var message = client.ReplyAsync();
        while (!message.IsCompleted)
        {
            _server.Time.Advance(TimeSpan.FromMilliseconds(250));
            await Task.Yield();
        }

        Assert.Matches($@"^\[message \+switch-master mymaster 127.0.0.1 {before} 127.0.0.1 (?!{before})710.]$", await message);
    }

    [Theory]
    [InlineData(2, "-NOQUORUM")]
    [InlineData(1, "+OK")] // it can write, and names a master to those that ask
    public async Task A_Sentinel_in_a_minority_announces_no_switch(int writeQuorum, string verdict)
    {
        _server.Cluster.W = writeQuorum;
        _server.Cluster.Draining = "n1"; // so that another node is the master
        await using var client = _server.Connect();
        await client.AskAsync("HELLO 3");
        await client.AskAsync("SENTINEL MASTERS");
        await client.AskAsync("SUBSCRIBE +switch-master");
        SetUp(7101);

        // An announcement would be read in place of a reply.
        for (var verdicts = 0; verdicts < 100; )
        {
            var reply = client.AskAsync("SENTINEL CKQUORUM mymaster");
            _server.Time.Advance(TimeSpan.FromMilliseconds(250));
            Assert.Matches(@"^(\+OK|-NOQUORUM)", await reply);
            verdicts += (await reply).StartsWith(verdict, StringComparison.Ordinal) ? 1 : 0;
        }
    }

    [Fact]
    public async Task An_idle_Sentinel_waits_for_a_slow_survey_instead_of_naming_an_old_master()
    {
        await using var client = _server.Connect();
        var before = await client.AskAsync("SENTINEL GET-MASTER-ADDR-BY-NAME mymaster");
        _server.Cluster.Draining = $"n{before[^2]}";
        _server.Cluster.BeforeStatus = () => Task.Delay(TimeSpan.FromSeconds(1), _server.Time);
        _server.Time.Advance(TimeSpan.FromSeconds(3));

        var after = client.AskAsync("SENTINEL GET-MASTER-ADDR-BY-NAME mymaster");
        while (!after.IsCompleted)
        {
            _server.Time.Advance(TimeSpan.FromMilliseconds(50));
            await Task.Delay(1, TestContext.Current.CancellationToken);
        }

        Assert.Matches($@"^\[127.0.0.1 710[^{before[^2]}]]$", await after);
    }

    [Fact]
    public async Task Each_port_says_that_a_command_belongs_to_the_other()
    {
        await using var sentinel = _server.Connect();
        await using var node = new RespServer().Connect();
        Assert.Contains("Sentinel port", await sentinel.AskAsync("GET a"), StringComparison.Ordinal);
        Assert.Contains("--sentinel-port", await node.AskAsync("SENTINEL MASTERS"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_stranger_learns_no_address()
    {
        await using var client = new RespServer(token: new string('t', 32), sentinelName: "mymaster").Connect();
        Assert.StartsWith("-NOAUTH", await client.AskAsync("SENTINEL MASTERS"), StringComparison.Ordinal);
    }

    private void SetUp(params int[] ports) =>
        _server.Cluster.Ring = _server.Cluster.Ring with
        {
            Members =
            [
                .. Enumerable
                    .Range(1, 3)
                    .Select(number => new RingMember($"n{number}", null, $"127.0.0.1:710{number}", ports.Contains(7100 + number))),
            ],
        };
}
