using Toystore.Client;
using Toystore.Core;

namespace Toystore.Tests.Client;

public sealed class ListAndClusterTests
{
    [Fact]
    public async Task A_page_has_keys_of_any_bytes_and_where_to_go_on()
    {
        await using var node = await ScriptedNode.StartAsync(
            200,
            """{"keys":["a/ä",{"base64":"AP8="}],"prefixes":["b/"],"next":"%00%FF"}""",
            ("Content-Type", "application/json")
        );
        using var client = Client(node.Address);
        var page = Assert.IsType<ListOutcome.Page>(
            await client.ListAsync(
                new ListOptions
                {
                    Prefix = "p/"u8.ToArray(),
                    After = Key.From(new byte[] { 0xfe }),
                    Order = ListOrder.Name,
                    Delimiter = "/"u8.ToArray(),
                    Limit = 5,
                    R = 2,
                    Timeout = TimeSpan.FromSeconds(3),
                },
                Token
            )
        );
        Assert.Equal(["a/ä", Key.From(new byte[] { 0, 0xff })], page.Keys);
        Assert.Equal(["b/"], page.Prefixes);
        Assert.Equal(Key.From(new byte[] { 0, 0xff }), page.Next);
        Assert.Equal("/v1/keys?limit=5&prefix=p%2F&after=%FE&order=name&delimiter=%2F&r=2&timeout=3000", Assert.Single(node.Asked).Target);
    }

    [Fact]
    public async Task The_last_page_has_no_next()
    {
        await using var node = await ScriptedNode.StartAsync(200, """{"keys":[],"next":null}""");
        using var client = Client(node.Address);
        Assert.Null(Assert.IsType<ListOutcome.Page>(await client.ListAsync(cancellationToken: Token)).Next);
    }

    [Theory]
    [InlineData("not json")]
    [InlineData("""{"keys":[1],"next":null}""")]
    [InlineData("""{"keys":[{"base64":"?"}],"next":null}""")]
    [InlineData("""{"keys":[],"next":"%"}""")]
    [InlineData("""{"keys":[""]}""")]
    [InlineData("{}")]
    public async Task A_malformed_page_is_refused(string body)
    {
        await using var node = await ScriptedNode.StartAsync(200, body);
        using var client = Client(node.Address);
        Assert.IsType<ListOutcome.Invalid>(await client.ListAsync(cancellationToken: Token));
    }

    [Fact]
    public async Task The_status_is_read_as_it_is_written()
    {
        await using var node = await ScriptedNode.StartAsync(200, Samples.StatusJson);
        using var client = Client(node.Address);
        var status = await client.StatusAsync(Token);
        Assert.Equal(("n1", 3, 12.5), (status.Asked, status.N, status.Members[0].Node!.ProcessorSeconds));
        Assert.Equal("/v1/cluster/status", Assert.Single(node.Asked).Target);
    }

    [Fact]
    public async Task The_hint_report_is_parsed()
    {
        await using var node = await ScriptedNode.StartAsync(
            200,
            """{"kept":[{"holder":"n2","target":"n3","count":5,"bytes":700,"oldestSeconds":12.5}],"unknown":["n4"]}"""
        );
        using var client = Client(node.Address);
        var report = await client.HintsAsync(Token);
        Assert.Equal((new KeptHints("n2", "n3", 5, 700, 12.5), "n4"), (Assert.Single(report.Kept), Assert.Single(report.Unknown)));
        Assert.Equal("/v1/cluster/hints", Assert.Single(node.Asked).Target);
    }

    [Fact]
    public async Task The_client_fetches_the_repair_report_of_a_slot_and_starts_a_full_repair()
    {
        await using var node = await ScriptedNode.StartAsync(
            200,
            """{"pairsEqual":1,"pairsDiffering":0,"pairsUnknown":0,"members":[{"id":"n1","slots":1,"slotsScanned":1,"slotsUnknown":0,"slotsWithoutFloor":0,"oldestFloorSeconds":null,"bytesPerSecond":1,"readRepairs":0,"peers":[]}],"unknown":["n4"]}"""
        );
        using var client = Client(node.Address);
        var report = await client.RepairAsync(7, Token);
        Assert.Equal(
            ("n1", null, "n4"),
            (Assert.Single(report.Members).Id, report.Members[0].OldestFloorSeconds, Assert.Single(report.Unknown))
        );
        await client.RepairNowAsync(cancellationToken: Token);
        Assert.Equal(
            [("GET", "/v1/cluster/repair?slot=7"), ("POST", "/v1/cluster/repair")],
            node.Asked.Select(asked => (asked.Method, asked.Target))
        );
    }

    [Fact]
    public async Task The_client_posts_a_cluster_change_and_fetches_its_moves()
    {
        await using var node = await ScriptedNode.StartAsync(context =>
            ScriptedNode.WriteAsync(
                context,
                200,
                context.Request.Method == "POST"
                    ? """{"done":true,"summary":"n2 leaves.","epoch":"1.8","changes":[{"what":"leave","node":"n2"}],"plan":null}"""
                    : """{"epoch":"1.8","settled":true,"summary":"s","slotsMoving":0,"slotsPending":0,"copies":0,"bytes":0,"seconds":null,"leaving":[],"waitsFor":[],"members":[]}"""
            )
        );
        using var client = Client(node.Address);
        var report = await client.ChangeAsync(new ChangeOrder([new("leave", "n2")]) { PlanOnly = true }, Token);
        Assert.Equal((true, "1.8", new ClusterChange("leave", "n2")), (report.Done, report.Epoch, Assert.Single(report.Changes)));
        Assert.True((await client.MovesAsync(Token)).Settled);
        Assert.Equal(
            [("POST", "/v1/cluster/changes"), ("GET", "/v1/cluster/moves")],
            node.Asked.Select(asked => (asked.Method, asked.Target))
        );
        Assert.Contains("\"planOnly\":true", System.Text.Encoding.UTF8.GetString(node.Asked[0].Body), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_client_sends_the_sloppy_option_and_reports_how_many_stand_ins_answered()
    {
        await using var node = await ScriptedNode.StartAsync(200, "v", ("Toystore-Context", "c"), ("Toystore-Stand-Ins", "2"));
        using var client = Client(node.Address);
        Assert.Equal(2, (await client.GetAsync("k", new ReadOptions { Sloppy = false }, Token)).StandIns);
        Assert.Equal("false", Assert.Single(node.Asked).Headers["Toystore-Sloppy"]);
    }

    [Fact]
    public async Task A_key_is_placed_by_its_encoded_name()
    {
        await using var node = await ScriptedNode.StartAsync(200, """{"slot":7,"owners":["n1","n2"],"standIns":["n3"]}""");
        using var client = Client(node.Address);
        var placement = await client.PlacementAsync("a/b", Token);
        Assert.Equal((7, "n2", "n3"), (placement.Slot, placement.Owners[1], placement.StandIns[0]));
        Assert.Equal("/v1/cluster/keys/?key=a%2Fb", Assert.Single(node.Asked).Target);
    }

    [Fact]
    public async Task The_history_and_the_copies_of_a_key_are_parsed()
    {
        await using var node = await ScriptedNode.StartAsync(context =>
            ScriptedNode.WriteAsync(
                context,
                200,
                context.Request.Path.Value!.EndsWith("history", StringComparison.Ordinal)
                    ? """{"members":[{"id":"n1","intervalSeconds":10,"samples":[{"at":"1970-01-01T00:00:00+00:00","reads":1.5,"writes":2,"failures":0,"medianSeconds":0.001,"p99Seconds":0.01,"processor":0.25,"residentBytes":700,"bytesUsed":800,"bytesFree":900}],"events":[{"at":"1970-01-01T00:00:00+00:00","level":"warning","area":"hints","number":1203,"text":"So it went."}]}],"unknown":["n4"]}"""
                    : """{"slot":7,"agree":true,"copies":[{"id":"n1","problem":null,"unknowing":false,"hash":"ab","context":"","versions":[]}]}"""
            )
        );
        using var client = Client(node.Address);
        var member = Assert.Single((await client.HistoryAsync(TimeSpan.FromSeconds(59.5), Token)).Members);
        Assert.Equal((0.01, 1203), (Assert.Single(member.Samples).P99Seconds, Assert.Single(member.Events).Number));
        Assert.Equal("ab", Assert.Single((await client.CopiesAsync("a/b", Token)).Copies).Hash);
        Assert.Equal(["/v1/cluster/history?last=60", "/v1/cluster/copies/?key=a%2Fb"], node.Asked.Select(asked => asked.Target));
    }

    [Fact]
    public async Task An_unreachable_cluster_is_an_exception_that_says_what_was_tried()
    {
        var nobody = BrokenNode.Nobody();
        using var client = Client(nobody);
        var exception = await Assert.ThrowsAsync<ClusterUnreachableException>(async () => await client.RingAsync(Token));
        Assert.Contains(nobody.Authority, exception.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_client_needs_a_node() => Assert.Throws<ArgumentException>(() => Client());

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private static ToystoreHttpClient Client(params Uri[] nodes) => new(new ToystoreHttpOptions { Nodes = nodes, RingInterval = null });
}
