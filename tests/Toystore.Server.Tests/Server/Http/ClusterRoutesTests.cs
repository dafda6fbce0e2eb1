namespace Toystore.Tests.Server.Http;

public sealed class ClusterRoutesTests
{
    [Fact]
    public async Task The_ring_is_returned_in_camel_case()
    {
        await using var door = await Door.OpenAsync();
        Assert.Equal(
            """{"epoch":"1.7","slots":16384,"ranges":[{"first":0,"last":16383,"owners":["n1"],"becoming":null}],"members":[]}""",
            (await door.Get("/v1/cluster/ring")).Text
        );
    }

    [Fact]
    public async Task Hints_and_silent_members_are_reported()
    {
        await using var door = await Door.OpenAsync();
        Assert.Equal(
            """{"kept":[{"holder":"n2","target":"n3","count":5,"bytes":700,"oldestSeconds":12.5}],"unknown":["n4"]}""",
            (await door.Get("/v1/cluster/hints")).Text
        );
    }

    [Fact]
    public async Task GET_reports_repairs_and_POST_starts_them()
    {
        await using var door = await Door.OpenAsync();
        Assert.Equal(
            """{"pairsEqual":1,"pairsDiffering":0,"pairsUnknown":0,"members":[{"id":"n1","slots":7,"slotsScanned":2,"slotsUnknown":0,"slotsWithoutFloor":1,"oldestFloorSeconds":30.5,"bytesPerSecond":4096,"backgroundShare":0.5,"latencySeconds":0.25,"idleLatencySeconds":0.125,"readRepairs":3,"corruptRecords":4,"restoredRecords":5,"damagedRecords":1,"scrub":{"done":0.5,"rounds":6,"records":7,"bytes":8},"peers":[{"id":"n2","away":false,"ordered":false,"beganSeconds":1.5,"tookSeconds":0.25,"slotsCompared":2,"slotsUnfinished":0,"keysSent":5,"keysReceived":6,"bytesSent":700,"bytesReceived":800,"problem":null,"trees":"ab"}],"bytesSent":0,"bytesReceived":0}],"unknown":["n4"]}""",
            (await door.Get("/v1/cluster/repair?slot=7")).Text
        );
        Assert.Contains("\"ordered\":true", (await door.Send("POST", "/v1/cluster/repair")).Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("slot=16384")]
    [InlineData("slot=")]
    [InlineData("slot=1&slot=2")]
    [InlineData("key=k")]
    public async Task An_invalid_slot_is_refused(string query)
    {
        await using var door = await Door.OpenAsync();
        var reply = await door.Get($"/v1/cluster/repair?{query}");
        Assert.Equal((400, "invalid"), (reply.Status, reply.Problem));
    }

    [Fact]
    public async Task The_placement_route_accepts_any_key()
    {
        await using var door = await Door.OpenAsync();
        var reply = await door.SendTarget("GET", "/v1/cluster/keys/a%2F..//b");
        Assert.Equal(
            ("""{"slot":42,"owners":["n1"],"standIns":["n2"],"leader":null}""", "a/..//b"),
            (reply.Text, door.Cluster.LastKey.ToString())
        );
        await door.SendTarget("GET", "/v1/cluster/keys/?key=%00");
        Assert.Equal("\0", door.Cluster.LastKey.ToString());
    }

    [Fact]
    public async Task The_history_covers_an_hour_or_the_requested_seconds()
    {
        await using var door = await Door.OpenAsync();
        Assert.Equal(
            """{"members":[{"id":"n1","intervalSeconds":10,"samples":[{"at":"1970-01-01T00:00:00+00:00","reads":1.5,"writes":2,"failures":0,"medianSeconds":0.001,"p99Seconds":0.01,"processor":0.25,"residentBytes":700,"bytesUsed":800,"bytesFree":900}],"events":[{"at":"1970-01-01T00:00:00+00:00","level":"warning","area":"hints","number":1203,"text":"So it went."}]}],"unknown":["n4"]}""",
            (await door.Get("/v1/cluster/history")).Text
        );
        Assert.Equal(TimeSpan.FromHours(1), door.Cluster.LastSpan);
        await door.Get("/v1/cluster/history?last=60");
        Assert.Equal(TimeSpan.FromMinutes(1), door.Cluster.LastSpan);
    }

    [Fact]
    public async Task The_copies_route_accepts_any_key()
    {
        await using var door = await Door.OpenAsync();
        var reply = await door.SendTarget("GET", "/v1/cluster/copies/a%2F..//b");
        Assert.Equal(
            (
                """{"slot":42,"agree":false,"copies":[{"id":"n1","problem":null,"unknowing":false,"hash":"ab","context":"no write","versions":[{"dot":"n1:7@5\u002B0","at":"1970-01-01T00:00:00+00:00","deleted":false,"bytes":5,"contentType":"text/plain","expiresAt":null,"collection":null}]},{"id":"n2","problem":"It is away.","unknowing":false,"hash":null,"context":"","versions":[]}]}""",
                "a/..//b"
            ),
            (reply.Text, door.Cluster.LastKey.ToString())
        );
    }

    [Fact]
    public async Task A_node_that_cannot_serve_is_alive_and_says_why_it_is_not_ready()
    {
        await using var door = await Door.OpenAsync();
        door.Cluster.Problem = "It is still reading its disk.";
        var ready = await door.Get("/health/ready");
        Assert.Equal((503, "It is still reading its disk.\n", 200), (ready.Status, ready.Text, (await door.Get("/health/live")).Status));
        var startup = await door.Get("/health/startup");
        Assert.Equal((503, "It is still reading its disk.\n"), (startup.Status, startup.Text));
        door.Cluster.IsGone = true;
        Assert.Equal(200, (await door.Get("/health/startup")).Status);
        Assert.Equal(410, (await door.Get("/health/ready")).Status);
    }

    [Fact]
    public async Task A_node_that_is_drained_serves_whoever_asks_and_sends_each_client_away_after_it()
    {
        await using var door = await Door.OpenAsync();
        Assert.Equal(
            ("""{"id":"n1","draining":false,"underway":2,"requests":345}""", null),
            ((await door.Get("/v1/node/drain")).Text, (await door.Get("/v1/keys/k")).Header("Connection"))
        );
        Assert.Contains("\"draining\":true", (await door.Send("POST", "/v1/node/drain")).Text, StringComparison.Ordinal);
        door.Store.NextRead = new ReadOutcome.Found([new Value("v"u8.ToArray())], new ContextToken("t"));
        var read = await door.Get("/v1/keys/k");
        Assert.Equal((200, "close"), (read.Status, read.Header("Connection")));
        Assert.Contains("\"draining\":false", (await door.Send("DELETE", "/v1/node/drain")).Text, StringComparison.Ordinal);
        Assert.Null((await door.Get("/v1/keys/k")).Header("Connection"));
    }

    [Theory]
    [InlineData("/v1/")]
    [InlineData("/v1/node/nothing")]
    [InlineData("/v1/nothing")]
    [InlineData("/v1/keysx")]
    [InlineData("/v1/cluster/nothing")]
    [InlineData("/health/nothing")]
    public async Task A_path_that_is_not_there_is_never_taken_for_a_key(string path)
    {
        await using var door = await Door.OpenAsync();
        var reply = await door.Get(path);
        Assert.Equal((404, "no-such-path", 0), (reply.Status, reply.Problem, door.Store.Calls));
    }

    [Theory]
    [InlineData("PATCH", "/v1/keys/k", "GET, HEAD, PUT, POST, DELETE")]
    [InlineData("OPTIONS", "/v1/keys/k", "GET, HEAD, PUT, POST, DELETE")]
    [InlineData("PUT", "/v1/keys", "GET, HEAD")]
    [InlineData("POST", "/v1/cluster/status", "GET, HEAD")]
    [InlineData("POST", "/v1/cluster/history", "GET, HEAD")]
    [InlineData("PUT", "/v1/cluster/repair", "GET, HEAD, POST")]
    [InlineData("PUT", "/v1/node/drain", "GET, HEAD, POST, DELETE")]
    [InlineData("DELETE", "/v1/openapi.json", "GET, HEAD")]
    [InlineData("POST", "/health/live", "GET, HEAD")]
    [InlineData("PUT", "/k", "GET, HEAD")]
    [InlineData("DELETE", "/", "GET, HEAD, POST")]
    public async Task A_wrong_method_gets_the_list_of_allowed_ones(string method, string path, string allow)
    {
        await using var door = await Door.OpenAsync();
        var reply = await door.Send(method, path);
        Assert.Equal((405, "method-not-allowed", allow), (reply.Status, reply.Problem, reply.Header("Allow")));
    }

    [Fact]
    public async Task The_links_on_the_front_page_work()
    {
        await using var door = await Door.OpenAsync();
        var page = (await door.Get("/")).Text;
        var links = page.Split("href=\"").Skip(1).Select(rest => rest.Split('"')[0]).ToArray();
        Assert.Contains("/console/", links);
        foreach (var link in links.Where(static link => link != "/console/")) // which an application puts before this door: the end-to-end tests go there
        {
            Assert.Equal(200, (await door.Get(link)).Status);
        }
    }
}
