using Toystore.Cli;
using Toystore.Cli.Dev;
using Toystore.Tests.Client;

namespace Toystore.Tests.Cli.Dev;

public sealed class ReadinessTests
{
    private const string Upgrade = "The cluster is at level 5, and this release serves only at level 7.";

    [Theory]
    [InlineData(Upgrade, 2, 0)]
    [InlineData(Upgrade, 5, 1)]
    [InlineData("The node is starting.", 5, 0)]
    public async Task Only_an_upgrade_that_stalls_is_reported_and_only_once(string problem, int refusals, int notices)
    {
        var time = new SteppedTime();
        var asked = 0;
        await using var node = await ScriptedNode.StartAsync(context =>
        {
            time.Seconds += 4;
            return ScriptedNode.WriteAsync(context, ++asked <= refusals ? 503 : 200, problem);
        });
        await using var said = new StringWriter();
        using var readiness = new Readiness { Notices = said };
        var member = new DevMember("n1", "a", 1, "", node.HostAndPort, "");
        var self = ProcessMark.Find(Environment.ProcessId)!;
        Assert.Null(await readiness.WaitAsync(member, self, TimeSpan.FromMinutes(1), time, TestContext.Current.CancellationToken));
        Assert.Equal(notices, said.ToString().Split(problem).Length - 1);
    }

    // Its timers are real, so that the pauses between the requests end.
    private sealed class SteppedTime : TimeProvider
    {
        public long Seconds { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Seconds;
    }
}
