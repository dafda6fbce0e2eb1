using System.Net.Http.Headers;
using System.Text;
using Toystore.Core.Placement;
using Toystore.Server.Http;

namespace Toystore.Tests.Server.Http;

public sealed class KeyRoutesTests
{
    private static readonly string TagOfV = EntityTags.Of(new Value("v"u8.ToArray()));

    [Fact]
    public async Task A_value_comes_back_byte_for_byte_with_its_type()
    {
        await using var door = await Door.OpenAsync();
        byte[] bytes = [0, 1, 255, 13, 10];
        await door.Put("/v1/keys/k", bytes, ("Content-Type", "image/png"));
        var reply = await door.Get("/v1/keys/k");
        Assert.Equal((200, "image/png", "5"), (reply.Status, reply.Header("Content-Type"), reply.Header("Content-Length")));
        Assert.Equal(bytes, reply.Body);
    }

    [Fact]
    public async Task A_value_that_was_sent_encoded_says_so_when_it_is_read()
    {
        await using var door = await Door.OpenAsync();
        await door.Put("/v1/keys/k", [0x1f, 0x8b, 8], ("Content-Type", "text/plain"), ("Content-Encoding", "gzip"));
        var reply = await door.Get("/v1/keys/k");
        Assert.Equal(
            ("text/plain", "gzip", "3"),
            (reply.Header("Content-Type"), reply.Header("Content-Encoding"), reply.Header("Content-Length"))
        );
        await door.Put("/v1/keys/plain", [0x1f, 0x8b, 8], ("Content-Type", "text/plain"), ("Content-Encoding", "identity"));
        var plain = await door.Get("/v1/keys/plain");
        Assert.Null(plain.Header("Content-Encoding"));
        Assert.NotEqual(reply.Header("ETag"), plain.Header("ETag"));
    }

    [Fact]
    public async Task An_encoding_that_is_too_long_is_refused()
    {
        await using var door = await Door.OpenAsync();
        Assert.Equal(400, (await door.Put("/v1/keys/k", [0x1f], ("Content-Encoding", new string('z', 65)))).Status);
    }

    [Fact]
    public async Task A_successful_write_reports_its_copies_and_durability()
    {
        await using var door = await Door.OpenAsync();
        var reply = await door.Put("/v1/keys/k", "v");
        Assert.Equal(
            (204, "ctx-1", TagOfV, "2", "fsync"),
            (
                reply.Status,
                reply.Header("Toystore-Context"),
                reply.Header("ETag"),
                reply.Header("Toystore-Copies"),
                reply.Header("Toystore-Durability")
            )
        );
    }

    [Fact]
    public async Task Only_an_answer_that_used_stand_ins_says_so()
    {
        await using var door = await Door.OpenAsync();
        Assert.Null((await door.Put("/v1/keys/k", "v")).Header("Toystore-Stand-Ins"));
        Assert.Null((await door.Get("/v1/keys/k")).Header("Toystore-Stand-Ins"));
        door.Store.NextWrite = new WriteOutcome.Done(new ContextToken("t"), 3, WriteDurability.Fsync) { StandIns = 2 };
        Assert.Equal("2", (await door.Put("/v1/keys/k", "v")).Header("Toystore-Stand-Ins"));
        door.Store.NextRead = new ReadOutcome.NotFound(null) { StandIns = 1 };
        var reply = await door.Get("/v1/keys/k");
        Assert.Equal((404, "1"), (reply.Status, reply.Header("Toystore-Stand-Ins")));
    }

    [Theory]
    [InlineData("true", true)]
    [InlineData("false", false)]
    public async Task Whether_others_may_stand_in_is_said_by_header_or_query(string text, bool sloppy)
    {
        await using var door = await Door.OpenAsync();
        await door.Put("/v1/keys/k", "v", ("Toystore-Sloppy", text));
        Assert.Equal(sloppy, door.Store.LastWrite!.Sloppy);
        await door.Get("/v1/keys/k?sloppy=" + text);
        Assert.Equal(sloppy, door.Store.LastRead!.Sloppy);
        Assert.Equal(400, (await door.Get("/v1/keys/k?sloppy=perhaps")).Status);
    }

    [Fact]
    public async Task A_successful_delete_reports_its_copies_and_durability()
    {
        await using var door = await Door.OpenAsync();
        var reply = await door.Send("DELETE", "/v1/keys/k");
        Assert.Equal((204, "3", "os"), (reply.Status, reply.Header("Toystore-Copies"), reply.Header("Toystore-Durability")));
    }

    [Fact]
    public async Task A_value_without_a_content_type_is_served_as_octet_stream()
    {
        await using var door = await Door.OpenAsync();
        await door.Put("/v1/keys/k", "v");
        Assert.Null(door.Store.LastValue!.Value.ContentType);
        Assert.Equal("application/octet-stream", (await door.Get("/v1/keys/k")).Header("Content-Type"));
    }

    [Fact]
    public async Task A_PUT_with_Content_Range_is_refused_and_changes_nothing()
    {
        await using var door = await Door.OpenAsync();
        await door.Put("/v1/keys/k", "the whole");
        var rest = new ByteArrayContent("whole"u8.ToArray()) { Headers = { ContentRange = new ContentRangeHeaderValue(4, 8, 9) } };
        var reply = await door.Send("PUT", "/v1/keys/k", rest);
        Assert.Equal((400, "invalid"), (reply.Status, reply.Problem));
        Assert.Contains("Content-Range", reply.Json.GetProperty("detail").GetString(), StringComparison.Ordinal);
        Assert.Equal("the whole", (await door.Get("/v1/keys/k")).Text);
    }

    [Fact]
    public async Task An_empty_value_differs_from_a_missing_one()
    {
        await using var door = await Door.OpenAsync();
        await door.Put("/v1/keys/k", "");
        var reply = await door.Get("/v1/keys/k");
        Assert.Equal((200, "0", 0), (reply.Status, reply.Header("Content-Length"), reply.Body.Length));
    }

    [Fact]
    public async Task Head_answers_as_get_does_without_the_body()
    {
        await using var door = await Door.OpenAsync();
        var tag = (await door.Put("/v1/keys/k", "value")).Header("ETag");
        var reply = await door.Send("HEAD", "/v1/keys/k");
        Assert.Equal((200, "5", tag, 0), (reply.Status, reply.Header("Content-Length"), reply.Header("ETag"), reply.Body.Length));
    }

    [Theory]
    [InlineData("{0}", 304)]
    [InlineData("W/{0}", 304)]
    [InlineData("\"a\", {0}", 304)]
    [InlineData("*", 304)]
    [InlineData("\"ctx-1\"", 200)]
    [InlineData("nonsense", 200)]
    public async Task A_matching_ETag_gets_not_modified(string ifNoneMatch, int status)
    {
        await using var door = await Door.OpenAsync();
        await door.Put("/v1/keys/k", "v");
        var reply = await door.Get("/v1/keys/k", ("If-None-Match", ifNoneMatch.Replace("{0}", TagOfV, StringComparison.Ordinal)));
        Assert.Equal((status, TagOfV), (reply.Status, reply.Header("ETag")));
    }

    [Fact]
    public async Task The_tag_of_a_value_is_that_of_its_write_until_anything_about_the_value_changes()
    {
        await using var door = await Door.OpenAsync();
        var written = await door.Put("/v1/keys/k", "v", ("Content-Type", "text/plain"), ("Toystore-TTL", "100.00042"));
        Assert.Equal(written.Header("ETag"), (await door.Get("/v1/keys/k")).Header("ETag"));

        // Contexts grow and shrink although nobody writes.
        var tags = new HashSet<string?>();
        foreach (
            var value in new[]
            {
                new Value("v"u8.ToArray()),
                new Value("w"u8.ToArray()),
                new Value("v"u8.ToArray(), "text/plain"),
                new Value("v"u8.ToArray(), null, DateTimeOffset.UnixEpoch.AddYears(99)),
            }
        )
        {
            door.Store.NextRead = new ReadOutcome.Found([value], new ContextToken("one"));
            var tag = (await door.Get("/v1/keys/k")).Header("ETag")!;
            door.Store.NextRead = new ReadOutcome.Found([value], new ContextToken("another"));
            var reply = await door.Get("/v1/keys/k", ("If-None-Match", tag));
            Assert.Equal((304, "another"), (reply.Status, reply.Header("Toystore-Context")));
            tags.Add(tag);
        }

        Assert.Equal(4, tags.Count);
    }

    [Theory]
    [InlineData("?policy=lww", 204)]
    [InlineData("", 412)]
    public async Task If_Match_ignores_older_siblings_only_for_a_tag_from_a_last_write_read(string query, int status)
    {
        await using var door = await Door.OpenAsync();
        var tag = (await door.Put("/v1/keys/k", "v")).Header("ETag")!;
        if (query.Length > 0)
        {
            tag = (await door.Get("/v1/keys/k" + query)).Header("ETag")!;
        }

        door.Store.NextRead = new ReadOutcome.Found([new Value("other"u8.ToArray()), new Value("v"u8.ToArray())], new ContextToken("both"));
        Assert.Equal(status, (await door.Put("/v1/keys/k", "w", ("If-Match", tag))).Status);
        door.Store.NextRead = new ReadOutcome.Found([new Value("v"u8.ToArray()), new Value("later"u8.ToArray())], new ContextToken("both"));
        Assert.Equal(412, (await door.Put("/v1/keys/k", "w", ("If-Match", tag))).Status);
    }

    [Fact]
    public async Task Under_last_write_wins_the_tag_of_a_write_is_that_of_the_next_read()
    {
        await using var door = await Door.OpenAsync();
        var tag = (await door.Put("/v1/keys/k?policy=lww", "v")).Header("ETag")!;
        Assert.Equal(304, (await door.Get("/v1/keys/k?policy=lww", ("If-None-Match", tag))).Status);
        Assert.Equal(204, (await door.Put("/v1/keys/k?policy=lww", "w", ("If-Match", tag))).Status);
    }

    [Fact]
    public async Task A_value_that_expires_says_when()
    {
        await using var door = await Door.OpenAsync();
        await door.Put("/v1/keys/k", "v", ("Toystore-Expires-At", "2031-02-03T05:05:06.789+01:00"));
        Assert.Equal("2031-02-03T04:05:06.789Z", (await door.Get("/v1/keys/k")).Header("Toystore-Expires-At"));
    }

    [Fact]
    public async Task A_time_to_live_is_counted_from_now()
    {
        var now = new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);
        await using var door = await Door.OpenAsync(time: new FakeTimeProvider(now));
        await door.Put("/v1/keys/k?ttl=1.5", "v");
        Assert.Equal(now.AddSeconds(1.5), door.Store.LastValue!.Value.ExpiresAt);
    }

    [Fact]
    public async Task A_request_that_asks_for_nothing_special_has_no_options()
    {
        await using var door = await Door.OpenAsync();
        await door.Put("/v1/keys/k", "v", ("Toystore-R", "1"), ("X-Other", "y"));
        await door.Get("/v1/keys/k", ("Toystore-W", "1"), ("Toystore-Future", "y"));
        Assert.Equal((null, null), (door.Store.LastWrite, door.Store.LastRead));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Every_option_of_a_write_can_be_a_header_or_in_the_query(bool asHeaders)
    {
        await using var door = await Door.OpenAsync();
        (string Name, string Value)[] options =
        [
            ("Context", "c%2B"),
            ("W", "2"),
            ("Policy", "lww"),
            ("Durability", "os"),
            ("Request-Id", "0192a3b4-5c6d-7e8f-9a0b-1c2d3e4f5a6b"),
            ("Timeout", "1500"),
        ];
        var reply = asHeaders
            ? await door.Put(
                "/v1/keys/k",
                "v",
                [.. options.Select(option => ("tOYSTORE-" + option.Name, option.Value.Replace("%2B", "+", StringComparison.Ordinal)))]
            )
            : await door.Put(
                "/v1/keys/k?" + string.Join('&', options.Select(option => $"{option.Name.ToLowerInvariant()}={option.Value}")),
                "v"
            );
        Assert.Equal(204, reply.Status);
        Assert.Equal(
            new WriteOptions
            {
                Context = new ContextToken("c+"),
                W = 2,
                Policy = ConflictPolicy.LastWriteWins,
                Durability = WriteDurability.Os,
                RequestId = Guid.Parse("0192a3b4-5c6d-7e8f-9a0b-1c2d3e4f5a6b"),
                Timeout = TimeSpan.FromMilliseconds(1500),
            },
            door.Store.LastWrite
        );
    }

    [Fact]
    public async Task Every_option_of_a_read_reaches_the_store()
    {
        await using var door = await Door.OpenAsync();
        await door.Get("/v1/keys/k?r=3&timeout=250", ("Toystore-Policy", "siblings"));
        Assert.Equal(
            new ReadOptions
            {
                R = 3,
                Policy = ConflictPolicy.Siblings,
                Timeout = TimeSpan.FromMilliseconds(250),
            },
            door.Store.LastRead
        );
    }

    [Fact]
    public async Task An_idempotency_key_is_a_request_id()
    {
        await using var door = await Door.OpenAsync();
        await door.Put("/v1/keys/k", "v", ("Idempotency-Key", "\"0192a3b4-5c6d-7e8f-9a0b-1c2d3e4f5a6b\""));
        Assert.Equal(Guid.Parse("0192a3b4-5c6d-7e8f-9a0b-1c2d3e4f5a6b"), door.Store.LastWrite!.RequestId);
    }

    [Fact]
    public async Task A_write_can_ask_that_there_is_no_value()
    {
        await using var door = await Door.OpenAsync();
        await door.Put("/v1/keys/k", "v", ("If-None-Match", "*"));
        Assert.Equal(new Precondition.Absent(), door.Store.LastWrite!.Precondition);
    }

    [Fact]
    public async Task A_write_can_ask_that_there_is_a_value()
    {
        await using var door = await Door.OpenAsync();
        await door.Put("/v1/keys/k", "v", ("If-Match", "*"));
        Assert.Equal((new Precondition.Present(), null), (door.Store.LastWrite!.Precondition, door.Store.LastWrite.Context));
    }

    [Fact]
    public async Task A_write_that_asks_for_an_unchanged_value_has_its_tag_as_context()
    {
        await using var door = await Door.OpenAsync();
        await door.Put("/v1/keys/k", "v", ("If-Match", "\"seen\""));
        Assert.Equal(
            (new Precondition.Unchanged(new ContextToken("seen")), new ContextToken("seen")),
            (door.Store.LastWrite!.Precondition, door.Store.LastWrite.Context)
        );
    }

    [Fact]
    public async Task An_explicit_context_overrides_that_of_the_tag()
    {
        await using var door = await Door.OpenAsync();
        await door.Send("DELETE", "/v1/keys/k", null, ("If-Match", "\"seen\""), ("Toystore-Context", "given"));
        Assert.Equal(
            (new Precondition.Unchanged(new ContextToken("seen")), new ContextToken("given")),
            (door.Store.LastWrite!.Precondition, door.Store.LastWrite.Context)
        );
    }

    [Theory]
    [InlineData("Toystore-W", "0")]
    [InlineData("Toystore-W", "-1")]
    [InlineData("Toystore-W", "two")]
    [InlineData("Toystore-W", "99999999999")]
    [InlineData("Toystore-Policy", "LWW!")]
    [InlineData("Toystore-Durability", "memory")]
    [InlineData("Toystore-Request-Id", "abc")]
    [InlineData("Toystore-Timeout", "0")]
    [InlineData("Toystore-Timeout", "60001")]
    [InlineData("Toystore-Timeout", "1.5")]
    [InlineData("Toystore-TTL", "0")]
    [InlineData("Toystore-TTL", "-3")]
    [InlineData("Toystore-TTL", "1e3")]
    [InlineData("Toystore-TTL", "99999999999999999999")]
    [InlineData("Toystore-Expires-At", "tomorrow")]
    [InlineData("Toystore-Expires-At", "2030-01-01T00:00:00")]
    [InlineData("Toystore-Expires-At", "2030-13-01T00:00:00Z")]
    [InlineData("If-Match", "seen")]
    [InlineData("If-Match", "\"one")]
    [InlineData("If-Match", "\"one\", two")]
    [InlineData("If-None-Match", "raw.seen")]
    [InlineData("If-None-Match", "\"a-context-of-a-released-version\"")]
    public async Task A_malformed_header_is_named(string name, string value)
    {
        await using var door = await Door.OpenAsync();
        var reply = await door.Put("/v1/keys/k", "v", (name, value));
        Assert.Equal((400, "invalid", 0), (reply.Status, reply.Problem, door.Store.Calls));
        Assert.Contains(name, reply.Json.GetProperty("detail").GetString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("PUT", "?wat=1", "wat")]
    [InlineData("PUT", "?r=1", "'r'")]
    [InlineData("GET", "?w=1", "'w'")]
    [InlineData("DELETE", "?ttl=1", "ttl")]
    [InlineData("GET", "?r=%4", "'r'")]
    [InlineData("GET", "?r=1&r=2", "twice")]
    [InlineData("PUT", "?ttl=1&expires-at=2030-01-01T00:00:00Z", "one of them")]
    public async Task A_query_that_means_nothing_is_refused_since_it_may_be_half_a_key(string method, string query, string says)
    {
        await using var door = await Door.OpenAsync();
        var reply = await door.Send(method, "/v1/keys/k" + query);
        Assert.Equal((400, "invalid", 0), (reply.Status, reply.Problem, door.Store.Calls));
        Assert.Contains(says, reply.Json.GetProperty("detail").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task If_Match_together_with_If_None_Match_is_refused()
    {
        await using var door = await Door.OpenAsync();
        var reply = await door.Put("/v1/keys/k", "v", ("If-Match", "*"), ("If-None-Match", "*"));
        Assert.Equal((400, 0), (reply.Status, door.Store.Calls));
    }

    [Fact]
    public async Task A_type_that_could_not_be_sent_back_is_refused()
    {
        await using var door = await Door.OpenAsync();
        var reply = await door.Put("/v1/keys/k", "v", ("Content-Type", new string('t', 256)));
        Assert.Equal((400, 0), (reply.Status, door.Store.Calls));
    }

    [Fact]
    public async Task A_type_that_another_protocol_stored_cannot_break_the_answer()
    {
        await using var door = await Door.OpenAsync();
        door.Store.NextRead = new ReadOutcome.Found(
            [new Value(Encoding.UTF8.GetBytes("v"), "text/é\r\nSet-Cookie: a=b")],
            new ContextToken("t")
        );
        var reply = await door.Get("/v1/keys/k");
        Assert.Equal((200, "application/octet-stream", null), (reply.Status, reply.Header("Content-Type"), reply.Header("Set-Cookie")));
    }

    [Theory]
    [InlineData("text/html", "sandbox")]
    [InlineData("image/svg+xml", "sandbox")]
    [InlineData("text/plainly-not", "sandbox")]
    [InlineData("text/plain;,text/html", "sandbox")]
    [InlineData("text/plain; charset=utf-8", null)]
    [InlineData("application/json", null)]
    public async Task A_value_that_a_browser_might_run_is_put_into_a_sandbox(string contentType, string? policy)
    {
        await using var door = await Door.OpenAsync();
        await door.Put("/v1/keys/k", "v", ("Content-Type", contentType));
        Assert.Equal(policy, (await door.Get("/v1/keys/k")).Header("Content-Security-Policy"));
    }

    [Fact]
    public async Task Key_responses_have_a_header_while_the_cluster_keeps_fewer_than_N_copies()
    {
        await using var door = await Door.OpenAsync();
        door.Cluster.Copies = new CopyCount(1, 3);
        foreach (
            var (method, target) in new[]
            {
                ("GET", "/v1/keys/k"),
                ("PUT", "/v1/keys/k"),
                ("DELETE", "/v1/keys/k"),
                ("GET", "/v1/keys"),
                ("GET", "/k"),
            }
        )
        {
            Assert.Equal("1/3", (await door.Send(method, target)).Header("Toystore-Copies-Kept"));
        }

        door.Cluster.Copies = new CopyCount(2, 3);
        Assert.Equal("2/3", (await door.Get("/v1/keys/k")).Header("Toystore-Copies-Kept"));
        door.Cluster.Copies = new CopyCount(3, 3);
        Assert.Null((await door.Get("/v1/keys/k")).Header("Toystore-Copies-Kept"));
    }

    [Fact]
    public async Task A_disconnect_cancels_a_read()
    {
        await using var door = await Door.OpenAsync();
        door.Store.Gate = new TaskCompletionSource().Task;
        CancellationToken token;
        using (var socket = await door.ConnectAsync())
        {
            await socket.SendAsync("GET /v1/keys/k HTTP/1.1\r\nHost: h\r\n\r\n"u8.ToArray(), TestContext.Current.CancellationToken);
            token = await door.Store.Called.Task;
        }

        var cancelled = new TaskCompletionSource();
        await using var registration = token.Register(cancelled.SetResult);
        await cancelled.Task.WaitAsync(TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task A_disconnect_does_not_cancel_a_write()
    {
        await using var door = await Door.OpenAsync();
        await door.Put("/v1/keys/k", "v");
        Assert.False((await door.Store.Called.Task).CanBeCanceled);
    }

    [Fact]
    public async Task Responses_have_no_Server_header()
    {
        await using var door = await Door.OpenAsync();
        Assert.Null((await door.Get("/v1/keys/k")).Header("Server"));
    }
}
