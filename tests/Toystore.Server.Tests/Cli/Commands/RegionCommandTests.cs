using System.Text;
using System.Text.Json;
using Toystore.Cli;
using Toystore.Cli.Init;
using Toystore.Cli.Serve;
using Toystore.Node;
using Toystore.Tests.Cli.Serve;
using Toystore.Tests.Client;

namespace Toystore.Tests.Cli.Commands;

/// <summary>Regions in <c>toystore region</c>, <c>init</c> and <c>serve</c>.</summary>
public sealed class RegionCommandTests : IDisposable
{
    private const string TwoRegions = "--for systemd --region east=e1,e2,e3 --region west=w1,w2,w3";

    private static readonly TopologyReport Topology = new(
        "8d7c5a52-5b6e-4c59-9a0e-0d6f0f6f3a11",
        "a.2",
        "n1",
        true,
        "",
        3,
        2,
        2,
        [new("n1", "default", 1, "e1:9101", "e1:8101", null, true, null, null, null, false) { Region = "east" }],
        []
    )
    {
        FreeId = "n7",
    };

    private static readonly ClusterStatus Status = new(Topology.ClusterId, "a.2", "n1", true, "", 3, 3, 2, 2, [])
    {
        LocalPrefixes = ["carts/"],
        Layout = new(
            [new("east", "follower", 3, 2, 16384, 0, "Much."), new("west", "home", 3, 3, 0, 7, "Little.")],
            ["west"],
            ["carts/"],
            99
        ),
    };

    private readonly string _directory = Directory.CreateTempSubdirectory("toystore-regions-").FullName;
    private readonly TestTerminal _terminal;
    private ServeSettings? _started;

    public RegionCommandTests() =>
        _terminal = new()
        {
            StartNode = (settings, _) =>
            {
                _started = settings;
                return Task.FromResult(0);
            },
        };

    public void Dispose()
    {
        _terminal.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Theory]
    [InlineData("add north --witness", "add-region", "\"region\":\"north\",\"witness\":true")]
    [InlineData("remove west", "remove-region", "\"lostWrites\":false")]
    [InlineData("voters west east", "voters", "\"regions\":[\"west\",\"east\"]")]
    [InlineData("local a/", "local", "\"prefix\":\"a/\"")]
    [InlineData("local carts/ --remove", "global", "\"prefix\":\"carts/\"")]
    public async Task Each_verb_orders_its_change(string line, string what, string json)
    {
        await using var node = await StartNodeAsync();
        await RunAsync(ExitCode.Done, $"region {line} --node {node.HostAndPort}");
        Assert.Equal(what, Assert.Single(Orders(node)).Changes[0].What);
        Assert.Contains(json, Encoding.UTF8.GetString(node.Asked[^1].Body), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", null, false)]
    [InlineData("", "yes", false)]
    [InlineData("", "east", true)]
    [InlineData("--yes", null, true)]
    public async Task A_failover_names_the_loss_and_needs_a_confirmation_and_waits(string flag, string? typed, bool isMade)
    {
        await using var node = await StartNodeAsync();
        _terminal.IsLive = typed is not null;
        _terminal.Input = Encoding.UTF8.GetBytes(typed ?? "east");
        await RunAsync(
            isMade ? ExitCode.Done : ExitCode.Failed,
            $"region remove east --lost {flag} --node {node.HostAndPort}",
            "Writes are lost."
        );
        Assert.Equal(isMade, Orders(node).Any(order => !order.PlanOnly));
        Assert.Equal(isMade, node.Asked[^1].Target == "/v1/cluster/moves");
        Assert.All(Orders(node), order => Assert.Equal((true, false), (order.LostWrites, order.StoppedForGood)));
    }

    [Theory]
    [InlineData("region status", ExitCode.Done, "Voters now: east. Wanted: west. Slots still to move: 99.")]
    [InlineData("region status", ExitCode.Done, "If west is lost: Little.")]
    [InlineData("region status --json", ExitCode.Done, "\"lagSeconds\": 7")]
    [InlineData("status", ExitCode.Done, "2 of 3")]
    [InlineData("region local cart/ --remove", ExitCode.Failed, "not a local prefix. Local prefixes: \"carts/\"")]
    public async Task The_layout_is_shown(string line, int exitCode, string text)
    {
        await using var node = await StartNodeAsync();
        await RunAsync(exitCode, $"{line} --node {node.HostAndPort}", text);
    }

    [Theory]
    [InlineData("", "one of east, west")]
    [InlineData("--region wset", "the regions to join are east, west")]
    [InlineData("--region west --id n1", "cannot change its region")]
    public async Task A_node_does_not_join_with_a_wrong_region(string flags, string text)
    {
        await using var node = await StartNodeAsync();
        await RunAsync(ExitCode.Usage, $"serve --data DIR --join {node.HostAndPort} --peer w1:9101 {flags}", text);
    }

    [Theory]
    [InlineData("--voters east", "east")]
    [InlineData("--voters west,east", "west east")]
    [InlineData("--witness north=x1 --tls", "east west north")]
    public async Task A_founder_reads_the_layout_that_init_wrote(string flags, string voting)
    {
        await RunAsync(ExitCode.Done, $"init DIR {TwoRegions} --local-prefix a\"b {flags}");
        await RunAsync(ExitCode.Usage, "serve --config DIR/cluster.json --data DIR/data --id n4 --region east", "n4 has west");
        await RunAsync(ExitCode.Done, "serve --config DIR/cluster.json --data DIR/data --id n4");
        var setup = OptionsReader.Read(_started!.Options(), out _)!;
        var layout = setup.Topology.Regions;
        Assert.Equal(("west", voting, "a\"b"), (setup.Member.Region, string.Join(' ', layout.Voting), Assert.Single(layout.LocalPrefixes)));
        Assert.All(layout.All, region => Assert.Equal(region.Name == "north", region.IsWitness));
    }

    [Theory]
    [InlineData("--region east --voting-region west", "no member is in \"west\"")]
    [InlineData("--region east --witness north", "no member is in \"north\"")]
    [InlineData("--region a/b", "Region must be")]
    public async Task A_founder_refuses_an_impossible_layout(string flags, string text)
    {
        await RunAsync(ExitCode.Done, $"serve --data DIR {flags}");
        Assert.Contains(text, Assert.Single(OptionsReader.Problems(_started!.Options())), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--for compose --region east=a", "is for systemd")]
    [InlineData("--for kubernetes --region east=a", "is for systemd")]
    [InlineData("--for systemd --region east", "and its machines")]
    [InlineData("--for systemd --hosts a --voters east", "needs a region")]
    [InlineData("--for systemd --region east=a,b,c --witness north=d --voters east,north", "last of three")]
    [InlineData(TwoRegions, "Say which regions vote")]
    [InlineData(TwoRegions + " --region north=n1,n2,n3", "With --voters east,west,north the loss")]
    [InlineData(TwoRegions + " --voters east --hosts a", "omit --hosts")]
    [InlineData(TwoRegions + " --region east=a --voters east", "more than once")]
    [InlineData(TwoRegions + " --witness north=e1", "each machine once")]
    [InlineData(TwoRegions + " --voters south", "no region south")]
    public async Task Init_writes_nothing_for_impossible_regions(string flags, string text)
    {
        await RunAsync(ExitCode.Usage, $"init DIR {flags}", text);
        Assert.Empty(Directory.GetFileSystemEntries(_directory));
    }

    [Fact]
    public async Task Regions_that_join_get_different_ids_and_start_with_their_files()
    {
        await using var node = await StartNodeAsync();
        var init = $"init DIR --for systemd --join {node.HostAndPort}";
        await RunAsync(ExitCode.Done, $"{init} --witness north=x1", "toystore region add north --witness");
        await RunAsync(ExitCode.Usage, $"{init} --witness north=x1", "already exists");
        await RunAsync(ExitCode.Usage, $"{init} --region west=e1", "only new machines");
        await RunAsync(ExitCode.Done, $"{init} --region west=w1,w2,w3", "on w1: systemctl enable --now toystore@n8");
        foreach (var parts in File.ReadLines(Path.Combine(_directory, "region-west", "n8.env")).Select(line => line.Split('=')))
        {
            _terminal.Environment.Add(parts[0], parts[1].Replace("e1:8101", node.HostAndPort, StringComparison.Ordinal));
        }

        await RunAsync(ExitCode.Done, "serve --id n8 --data DIR/data");
        var self = OptionsReader.Read(_started!.Options(), out _)!.Member;
        Assert.Equal("n8 west w1:9101 w1:7101", $"{self.Id} {self.Region} {self.PeerEndpoint} {self.RedisEndpoint}");
    }

    [Fact]
    public async Task A_region_that_joins_gets_its_certificates_only_from_the_authority_of_the_cluster()
    {
        var plan = InitPlan.OnMachines("s1") with { Layout = new([new("south")], [], []), RegionOfHost = ["south"], UsesTls = true };
        var files = new JoiningRegion(_directory, _terminal.Open());
        await Assert.ThrowsAsync<UsageException>(() =>
            files.WriteAsync(plan, Topology, replaces: false, TestContext.Current.CancellationToken)
        );
        await RunAsync(ExitCode.Done, $"init DIR {TwoRegions} --voters east --tls");
        await files.WriteAsync(plan, Topology, replaces: false, TestContext.Current.CancellationToken);
        Assert.True(File.Exists(Path.Combine(_directory, "certs", "n7.pem")));
        Assert.Contains("TOYSTORE_JOIN=https://e1:8101", File.ReadLines(Path.Combine(_directory, "region-south", "n7.env")));
    }

    private async Task RunAsync(int exitCode, string line, string text = "")
    {
        var words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(word => word.Replace("DIR", _directory, StringComparison.Ordinal));
        Assert.True(await _terminal.RunAsync([.. words]) == exitCode, _terminal.Error);
        Assert.Contains(text, _terminal.Output + _terminal.Error, StringComparison.Ordinal);
    }

    private static IEnumerable<ChangeOrder> Orders(ScriptedNode node) =>
        node
            .Asked.Where(asked => asked.Method == "POST")
            .Select(asked => JsonSerializer.Deserialize<ChangeOrder>(asked.Body, JsonSerializerOptions.Web)!);

    private static Task<ScriptedNode> StartNodeAsync() =>
        ScriptedNode.StartAsync(context =>
        {
            object answer = context.Request.Path.Value switch
            {
                "/v1/cluster/status" => Status,
                "/v1/cluster/topology" => Topology,
                "/v1/cluster/moves" => new MovesReport("a.3", true, "Settled.", 0, 0, 0, 0, null, [], [], []),
                _ => new ChangeReport(true, "Done.", "a.3", [], new(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, [], ["Writes are lost."])),
            };
            return ScriptedNode.WriteAsync(context, 200, JsonSerializer.Serialize(answer, JsonSerializerOptions.Web));
        });
}
