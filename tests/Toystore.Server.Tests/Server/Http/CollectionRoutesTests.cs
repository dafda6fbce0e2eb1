using System.Text;
using Toystore.Cli;
using Toystore.Client;
using Toystore.Server;
using Toystore.Server.Http;
using Toystore.Tests.Cli;

namespace Toystore.Tests.Server.Http;

/// <summary>The route of collections, and the client and the command line in front of it.</summary>
public sealed class CollectionRoutesTests : IDisposable
{
    private const string Header = """{"toystoreCollection":1}""";
    private const string FirstItem = """{"type":"list","next":"n","elements":[{"name":"80000000000001","value":"a"}]}""";
    private const string LastItem = """{"type":"list","next":null,"elements":[{"name":"81000000000001","value":"b"}]}""";

    private readonly string _directory = Directory.CreateTempSubdirectory("toystore-test-").FullName;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task A_page_has_the_documented_form()
    {
        await using var door = await Door.OpenAsync();
        const string Elements = """[{"name":{"base64":"/wA="},"score":"-inf"},{"name":"ä","score":0.1}]""";
        var written = await door.Put(
            "/v1/collections/?key=a%00",
            $$"""{"type":"zset","expiresAt":"2100-01-01T02:00:00+02:00","elements":{{Elements}}}"""
        );
        Assert.Equal(2, written.Json.GetProperty("changed").GetInt32());
        Assert.Equal(
            $$"""{"type":"zset","expiresAt":"2100-01-01T00:00:00.000Z","count":2,"next":null,"elements":{{Elements}}}""",
            (await door.Get("/v1/collections/?key=a%00")).Json.GetRawText()
        );
        Assert.Equal(1, (await door.Send("DELETE", "/v1/collections/?key=a%00&name=%FF%00")).Json.GetProperty("changed").GetInt32());
    }

    [Theory]
    [InlineData("""{"type":"set","elements":[#0]}""", "0,", "far more tokens")]
    [InlineData("""{"type":"set","elements":[{"name":"a","fields":[#{}]}]}""", "{},", "far more tokens")]
    [InlineData("""{"#":0}""", "a", "a name of 1000000 bytes")]
    public void A_body_that_no_write_can_have_is_refused_before_it_is_parsed(string form, string repeated, string said)
    {
        var body = Encoding.ASCII.GetBytes(
            form.Replace("#", string.Concat(Enumerable.Repeat(repeated, 1_000_000)), StringComparison.Ordinal)
        );
        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Null(ElementJson.ReadWrite(body, out var ofWrite));
        Assert.Null(ElementJson.ReadNames(body, out var ofRemoval));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 500_000);
        Assert.All([ofWrite, ofRemoval], problem => Assert.Contains(said, problem.Detail, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("POST", "", "[]", "JSON cannot be read")]
    [InlineData("POST", "", "{", "JSON cannot be read")]
    [InlineData("POST", "", """{"type":"map","elements":[]}""", "must be hash")]
    [InlineData("POST", "", """{"type":"set","elements":[]}""", "1 to 5000")]
    [InlineData("POST", "", """{"type":"hash","elements":[{"name":"a","vaule":"b"}]}""", "'value' is missing")]
    [InlineData("POST", "", """{"type":"hash","elements":[{"name":"a","value":2}]}""", "must be a string")]
    [InlineData("POST", "", """{"type":"set","elements":[{"name":"\ud800"}]}""", "JSON cannot be read")]
    [InlineData("POST", "", """{"type":"set","elements":[{"name":{"base64":"!"}}]}""", "JSON cannot be read")]
    [InlineData("POST", "", """{"type":"set","elements":[{"name":"a","value":"b"}]}""", "no values")]
    [InlineData("POST", "", """{"type":"zset","elements":[{"name":"a","score":"nan"}]}""", "A score")]
    [InlineData("POST", "", """{"type":"list","elements":[{"name":"0","value":"b"}]}""", "position")]
    [InlineData("POST", "", """{"type":"stream","elements":[{"name":"1-1"}]}""", "XADD")]
    [InlineData("PUT", "", """{"type":"set","expiresAt":"2100-01-01T00:00:00","elements":[{"name":"a"}]}""", "zone")]
    [InlineData("POST", "", """{"type":"set","ttl":5,"elements":[{"name":"a"}]}""", "Unknown property 'ttl'")]
    [InlineData("PUT", "?w=3", """{"type":"set","elements":[{"name":"a"}]}""", "cannot take ?w=")]
    [InlineData("PUT", "?x=3", """{"type":"set","elements":[{"name":"a"}]}""", "'x' is unknown")]
    [InlineData("DELETE", "", "", "/v1/keys/{key} deletes")]
    [InlineData("DELETE", "?name=a", """{"names":["b"]}""", "either")]
    [InlineData("GET", "?name=a&name=b", "", "twice")]
    [InlineData("GET", "?key=other", "", "not in both")]
    public async Task A_wrong_request_is_refused_with_what_is_wrong(string method, string query, string body, string said)
    {
        await using var door = await Door.OpenAsync();
        var reply = await door.Send(method, "/v1/collections/k" + query, body.Length > 0 ? new StringContent(body) : null);
        Assert.Equal(400, reply.Status);
        Assert.Contains(said, reply.Json.GetProperty("detail").GetString(), StringComparison.Ordinal);
        Assert.Equal(404, (await door.Get("/v1/collections/k")).Status);
    }

    [Fact]
    public async Task A_write_reaches_the_client_as_done_not_done_or_unknown_as_it_was()
    {
        await using var door = await Door.OpenAsync();
        using var client = new ToystoreHttpClient(new ToystoreHttpOptions { Nodes = [door.Address], RingInterval = null });
        NotDoneReason[] reasons =
        [
            NotDoneReason.Unavailable,
            NotDoneReason.Overloaded,
            NotDoneReason.DiskFull,
            NotDoneReason.ReadOnly,
            NotDoneReason.TooLarge,
        ];
        ElementWriteOutcome[] outcomes =
        [
            new ElementWriteOutcome.Done(3),
            new ElementWriteOutcome.Unknown("d"),
            new ElementWriteOutcome.Invalid("d"),
            new ElementWriteOutcome.Invalid("d") { IsWrongType = true },
            .. reasons.Select(reason => new ElementWriteOutcome.NotDone(reason, "d")),
        ];
        foreach (var outcome in outcomes)
        {
            door.Store.NextElementWrite = outcome;
            Assert.Equal(outcome, await client.RemoveElementsAsync("k", [new byte[1]], Token));
        }

        door.Store.Fault = new InvalidOperationException();
        Assert.IsType<ElementWriteOutcome.Unknown>(await client.RemoveElementsAsync("k", [new byte[1]], Token));
    }

    [Fact]
    public async Task A_list_whose_pages_are_imported_twice_has_each_item_once()
    {
        await using var door = await Door.OpenAsync();
        var writes = 0;
        door.Store.AfterAdding = outcome => writes++ % 2 == 0 ? new ElementWriteOutcome.Unknown("d") : outcome;
        Assert.Equal(ExitCode.Done, await ImportAsync(door, new TestTerminal(), Header, FirstItem, LastItem));
        Assert.Equal((4, "ab"), (writes, await ItemsAsync(door)));
    }

    [Theory]
    [InlineData("cut short", Header)]
    [InlineData("cut short", Header, FirstItem)]
    [InlineData("line 3", Header, FirstItem, "{\"type\":\"li")]
    [InlineData("line 3", Header, FirstItem, """{"type":"set","elements":[{"name":"a"}]}""")]
    [InlineData("later release", """{"toystoreCollection":2}""", LastItem)]
    public async Task A_damaged_file_replaces_nothing(string said, params string[] lines)
    {
        await using var door = await Door.OpenAsync();
        await door.Store.AddElementsAsync("k", CollectionType.List, [CollectionElement.Item("old")], null, Token);
        var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Failed, await ImportAsync(door, terminal, lines));
        Assert.Contains(said, terminal.Output, StringComparison.Ordinal);
        Assert.Equal("old", await ItemsAsync(door));
    }

    [Fact]
    public async Task A_file_that_is_merely_named_like_a_collection_is_imported_as_a_plain_value()
    {
        await using var door = await Door.OpenAsync();
        Assert.Equal(ExitCode.Done, await ImportAsync(door, new TestTerminal(), LastItem));
        Assert.Equal(LastItem, (await door.Get("/v1/keys/k.toystore.jsonl")).Json.GetRawText());
    }

    [Fact]
    public async Task A_value_that_looks_like_the_file_of_a_collection_is_not_exported_to_a_directory()
    {
        await using var door = await Door.OpenAsync();
        await door.Put("/v1/keys/k.toystore.jsonl", Header);
        Assert.Equal(ExitCode.Failed, await new TestTerminal().RunAsync("export", _directory, "--node", door.Address.Authority));
        Assert.Empty(Directory.GetFiles(_directory));
    }

    [Theory]
    [InlineData(true, 200, 1)]
    [InlineData(false, 429, 0)]
    public async Task A_large_write_waits_for_its_turn(bool getsTurn, int status, int calls)
    {
        var time = new ManualTime();
        var rooms = new ValueMemoryPools(1_000_000, time);
        using var others = await rooms.Operations.TakeAsync(long.MaxValue, cancellationToken: Token);
        await using var door = await Door.OpenAsync(new HttpDoorOptions { Rooms = rooms }, time: time);
        var writing = door.Put("/v1/collections/k", $$"""{"type":"list","elements":[{"value":"{{new string('v', 90_000)}}"}]}""");
        EndWait(time, getsTurn ? others : null);
        Assert.Equal((status, calls), ((await writing).Status, door.Store.Calls));
    }

    [Theory]
    [InlineData(true, 200, 2)]
    [InlineData(false, 429, 1)]
    public async Task A_large_page_waits_for_room_and_is_read_again(bool getsRoom, int status, int calls)
    {
        var time = new ManualTime();
        var rooms = new ValueMemoryPools(1_000_000, time);
        using var others = await rooms.Reads.TakeAsync(long.MaxValue, cancellationToken: Token);
        await using var door = await Door.OpenAsync(new HttpDoorOptions { Rooms = rooms }, time: time);
        door.Store.NextElements = new ElementReadOutcome.Page(CollectionType.Set, 1, [new CollectionElement(new byte[90_000])], null);
        var reading = door.Get("/v1/collections/k");
        EndWait(time, getsRoom ? others : null);
        Assert.Equal((status, calls), ((await reading).Status, door.Store.Calls));
    }

    // Waits until a request waits for room. Then it gives that room back, or lets the request's time pass if there is none to give.
    private static void EndWait(ManualTime time, ValuePlace? room)
    {
        Assert.True(SpinWait.SpinUntil(() => time.Armed > 0, TimeSpan.FromSeconds(30)), "The request does not wait for room.");
        room?.Dispose();
        time.Advance(room is null ? TimeSpan.FromSeconds(2) : TimeSpan.Zero);
    }

    private static async Task<string> ItemsAsync(Door door) =>
        string.Concat(
            Assert
                .IsType<ElementReadOutcome.Page>(await door.Store.GetElementsAsync("k", null, Token))
                .Elements.Select(item => Encoding.UTF8.GetString(item.Value.Span))
        );

    private async Task<int> ImportAsync(Door door, TestTerminal terminal, params string[] lines)
    {
        await File.WriteAllTextAsync(Path.Combine(_directory, "k.toystore.jsonl"), string.Join('\n', lines), Token);
        return await terminal.RunAsync("import", _directory, "--json", "--node", door.Address.Authority);
    }
}
