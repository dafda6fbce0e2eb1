using System.Net.Sockets;
using System.Text;
using CsCheck;
using Toystore.Calls;
using Toystore.Client;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Tests.Server.Access;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Client;

/// <summary>Calls on a shared connection to a real node end as requests of their own do.</summary>
public sealed class SharedConnectionTests : IAsyncLifetime
{
    private GuardedServer _server = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _server = await GuardedServer.StartAsync();

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    /// <summary>Makes overlapping calls until a client shares a connection.</summary>
    internal static Task ShareAsync(ToystoreHttpClient client) => RedisServer.UntilAsync("a connection is shared", async () =>
        {
            await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => client.GetAsync("a:none", cancellationToken: Cancel).AsTask()));
            return client.SharedConnections == 1;
        });

    [Fact]
    public async Task Every_kind_of_call_has_the_outcome_that_it_has_alone()
    {
        await _server.SetAsync("ann", "~a:* alldbs +@all");
        using var alone = Connect("ann");
        using var sharing = Connect("ann");
        await ShareAsync(sharing);
        Assert.Equal(await OutcomesAsync(alone), await OutcomesAsync(sharing));
        Assert.Equal((0, 1), (alone.SharedConnections, sharing.SharedConnections));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_renewal_that_omits_the_value_does_not_fetch_it(bool shares)
    {
        using var client = new ToystoreHttpClient(Options() with { Token = GuardedServer.Token, AnswerBytesMax = 1000 });
        await (shares ? ShareAsync(client) : Task.CompletedTask);
        await client.PutAsync("a:large", new Value(new byte[5000]), null, Cancel);
        var renewal = new Update.Expire(new DateTimeOffset(2100, 1, 1, 0, 0, 0, TimeSpan.Zero)) { OmitsValue = true };
        var done = Assert.IsType<WriteOutcome.Done>(await client.UpdateAsync("a:large", renewal, null, Cancel));
        Assert.Equal(new UpdateResult(IsChanged: true, Value: null, Length: 5000), done.Update);
    }

    [Fact]
    public async Task A_refusal_names_the_key_and_a_rule_that_allows_it()
    {
        await _server.SetAsync("ann", "~a:* +@all");
        using var client = Connect("ann");
        await ShareAsync(client);
        await AllowAsync("cart:17:items", "%R~cart:*", async () => await client.GetStringAsync("cart:17:items", Cancel));
        await AllowAsync("queue:{q}:jobs", "~queue:{q}*", async () => await client.GetWorkQueue<int>("q").EnqueueAsync(1, null, Cancel));
        await AllowAsync("it's *", "~it?s??", async () => await client.IncrementAsync("it's *", 1, Cancel));

        async Task AllowAsync(string key, string rule, Func<Task> call)
        {
            var refusal = await Assert.ThrowsAsync<ToystoreException>(call);
            Assert.Contains(key, refusal.Message, StringComparison.Ordinal);
            Assert.EndsWith($"`toystore user set ann '{rule}'`.", refusal.Message, StringComparison.Ordinal);
            await _server.ChangeAsync("ann", [rule]);
            await call();
        }
    }

    [Fact]
    public async Task Many_callers_each_get_their_own_reply()
    {
        using var client = Connect();
        await ShareAsync(client);
        var sums = await Task.WhenAll(
            Enumerable.Range(1, 1000).Select(number => client.IncrementAsync($"n{number}", number, Cancel).AsTask())
        );
        Assert.Equal(Enumerable.Range(1, 1000).Select(static number => (long)number), sums);
    }

    [Fact]
    public async Task An_answer_that_is_too_large_fails_its_own_call_and_no_other()
    {
        using var client = new ToystoreHttpClient(Options() with { Token = GuardedServer.Token, AnswerBytesMax = 1000 });
        await ShareAsync(client);
        await client.SetAsync("large", new byte[2000], cancellationToken: Cancel);
        Assert.IsType<ReadOutcome.Unavailable>(await client.GetAsync("large", cancellationToken: Cancel));
        Assert.Equal(1, client.SharedConnections);
    }

    [Fact]
    public async Task A_changed_secret_ends_the_connection_and_the_call_is_sent_with_the_current_one()
    {
        var secret = GuardedServer.Secret;
        await _server.SetAsync("ann", "~* +@all");
        using var client = new ToystoreHttpClient(Options() with { User = "ann", CurrentSecret = () => secret });
        await ShareAsync(client);
        secret = new string('6', 64);
        await _server.ChangeAsync("ann", ["resetpass", $">{secret}"]);
        Assert.Equal((1, 0), (await client.IncrementAsync("n", 1, Cancel), client.SharedConnections));

        await ShareAsync(client);
        await _server.ChangeAsync("ann", ["off"]);
        Assert.Equal(
            ToystoreError.AccessDenied,
            (await Assert.ThrowsAsync<ToystoreException>(async () => await client.IncrementAsync("n", 1, Cancel))).Reason
        );
    }

    [Theory]
    [InlineData("", SharedCall.Protocol, "401")]
    [InlineData($"Authorization: Bearer {GuardedServer.Token}\r\n", SharedCall.Protocol, "101")]
    [InlineData($"Authorization: Bearer {GuardedServer.Token}\r\n", "toystore-calls/1", "101")]
    public async Task An_upgrade_needs_a_login_and_a_frame_that_is_too_large_ends_the_connection(
        string login,
        string protocol,
        string status
    )
    {
        using var socket = new TcpClient();
        await socket.ConnectAsync(_server.Address.Host, _server.Address.Port, Cancel);
        var stream = socket.GetStream();
        var request = $"POST /v1/commands HTTP/1.1\r\nHost: localhost\r\n{login}Connection: Upgrade\r\nUpgrade: {protocol}\r\n\r\n";
        await stream.WriteAsync(Encoding.ASCII.GetBytes(request), Cancel);
        using var reader = new StreamReader(stream);
        Assert.StartsWith($"HTTP/1.1 {status}", await reader.ReadLineAsync(Cancel), StringComparison.Ordinal);
        if (status == "101")
        {
            await stream.WriteAsync(new byte[] { 255, 255, 255, 127, 1, 0, 0, 0 }, Cancel);
            var ending = await Record.ExceptionAsync(() => reader.ReadToEndAsync(Cancel).WaitAsync(TimeSpan.FromMinutes(1), Cancel));
            Assert.True(ending is null or IOException);
        }
    }

    [Fact]
    public void Any_bytes_are_a_call_that_is_written_the_same_way_again_or_none() =>
        Gen.Int[0, 13]
            .Select(static index => ((byte[])[0, 0, 0, 1, 1, 2, 3, 4, 5, 6, 7, 16, 97, 255])[index])
            .Array[0, 14]
            .Sample(
                static bytes =>
                {
                    _ = ReplyCodec.Read(bytes);
                    if (CallCodec.Read(bytes) is { } call)
                    {
                        var written = BytesOf(call);
                        Assert.InRange(written.Length, 1, CallCodec.BytesOf(call));
                        Assert.Equal(written, BytesOf(CallCodec.Read(written)!));
                    }
                },
                iter: 50_000
            );

    private static byte[] BytesOf(SharedCall call)
    {
        var buffer = new System.Buffers.ArrayBufferWriter<byte>();
        CallCodec.Write(new Toystore.Core.Bytes.ByteWriter(buffer), call);
        return buffer.WrittenSpan.ToArray();
    }

    // Contexts differ from write to write, so only their presence is compared.
    private static async Task<List<string>> OutcomesAsync(ToystoreHttpClient client)
    {
        var all = new List<string>();
        var siblings = new WriteOptions { Policy = ConflictPolicy.Siblings };
        var expiry = new DateTimeOffset(2100, 1, 2, 3, 4, 5, 678, TimeSpan.FromHours(2)).AddTicks(9);
        await client.CallAsync("DEL", ["a:1", "a:2", "a:3", "a:n", "a:hash"], Cancel);
        await client.InDatabase(3).RemoveAsync("a:n", Cancel);
        await PutAsync(
            "a:1",
            new Value("v"u8.ToArray(), "text/x", expiry) { ContentEncoding = "gzip" },
            new() { Precondition = new Precondition.Absent() }
        );
        var found = Assert.IsType<ReadOutcome.Found>(
            await GetAsync(
                "a:1",
                new()
                {
                    R = 1,
                    Sloppy = false,
                    Timeout = TimeSpan.FromSeconds(30),
                }
            )
        );
        await PutAsync("a:1", default, new() { Precondition = new Precondition.Absent() });
        var unchanged = new WriteOptions
        {
            Precondition = new Precondition.Unchanged(found.Context),
            RequestId = Guid.AllBitsSet,
            W = 1,
        };
        await PutAsync("a:1", new Value(default) { ContentEncoding = "identity" }, unchanged with { Durability = WriteDurability.Os });
        await GetAsync("a:1");
        await PutAsync("a:1", default, unchanged with { RequestId = null });
        await PutAsync("a:1", default, new() { Context = new ContextToken("nonsense") });
        Note(await client.DeleteAsync("a:1", new() { Precondition = new Precondition.Present() }, Cancel));
        await GetAsync("a:1");
        await PutAsync("a:2", new Value("x"u8.ToArray()), siblings);
        await PutAsync("a:2", new Value("y"u8.ToArray()), siblings);
        await GetAsync("a:2", new() { Policy = ConflictPolicy.Siblings });
        await PutAsync("a:3", new Value(new byte[SharedCall.BytesMax + 1]), null);
        await GetAsync("a:3");
        await GetAsync("a:3", new() { R = 9 });
        await GetAsync("a:3", new() { R = -1 });
        await PutAsync("a:3", default, new() { W = -1 });
        await PutAsync("a:3", new Value(new byte[SharedCall.ReadBytesMax + 1]), null);
        await GetAsync("a:3");
        Note(((CommandOutcome.Text)await client.CallAsync("GET", ["a:3"], Cancel)).Bytes.Length);
        await GetAsync("denied");
        await PutAsync("denied", default, null);
        foreach (
            var words in (string[])
                [
                    "HSET a:hash f é",
                    "HGETALL a:hash",
                    "INCR a:hash",
                    "INCRBY a:n -7",
                    "LPOP a:none",
                    "NONE a:n",
                    "GET denied",
                    "MGET a:n denied",
                ]
        )
        {
            Note(await client.ExecuteAsync(KeyCommand.Of(words.Split(' ')[0], words.Split(' ')[1], words.Split(' ')[2..]), Cancel));
            Note(await client.RunAsync(new([ToystoreCommand.Of(words.Split(' ')[0], words.Split(' ')[1..])]), Cancel));
        }

        await GetAsync("a:hash");
        Note(await client.InDatabase(3).IncrementAsync("a:n", 5, Cancel));
        Note(await client.InDatabase(3).CallAsync("INCR", ["a:n"], Cancel));
        Note(await client.EvaluateAsync("return {1, {'a', false, {err = 'ERR nested'}}}", [], cancellationToken: Cancel));
        Note(
            (await client.CreateTransaction().IfAbsent("a:none").IfEquals("a:n", "0").Set("a:1", "t").CommitAsync(Cancel)).FailedCondition
        );
        Note(await client.CreateTransaction().IfExists("a:n").Set("a:1", 17).CommitAsync(Cancel) is { IsCommitted: true });
        await GetAsync("a:1");
        Update[] updates =
        [
            new Update.AddFraction(-0.25M),
            new Update.Add(1),
            new Update.Swap(new Value("9"u8.ToArray(), "text/x", expiry)),
            new Update.Add(long.MaxValue),
            new Update.Append("0"u8.ToArray()),
            new Update.Overwrite(1, "1"u8.ToArray()),
            new Update.Expire(null),
            new Update.Swap(null),
        ];
        foreach (var update in updates)
        {
            var outcome = await client.UpdateAsync("a:1", update, null, Cancel);
            Note(outcome is WriteOutcome.Done { Update: { } result } ? (result, result.Value?.ContentType) : outcome);
        }

        Note(await client.UpdateAsync("denied", updates[0], null, Cancel));
        return all;

        async Task PutAsync(Key key, Value value, WriteOptions? options) => Note(await client.PutAsync(key, value, options, Cancel));

        async Task<ReadOutcome> GetAsync(Key key, ReadOptions? options = null)
        {
            var outcome = await client.GetAsync(key, options, Cancel);
            Note(
                outcome is ReadOutcome.Found(var values, _)
                    ? string.Join(
                        ' ',
                        values.Select(static each => (each, each.ContentType, each.ContentEncoding, each.ExpiresAt?.UtcTicks))
                    )
                    : outcome
            );
            return outcome;
        }

        void Note(object? outcome) => all.Add(System.Text.RegularExpressions.Regex.Replace($"{outcome}", "Context = [^ ,]+", "Context"));
    }

    private ToystoreHttpOptions Options() =>
        new()
        {
            Nodes = [_server.Address],
            RingInterval = null,
            Timeout = TimeSpan.FromMinutes(1),
        };

    private ToystoreHttpClient Connect(string? user = null) =>
        new(user is null ? Options() with { Token = GuardedServer.Token } : Options() with { User = user, Secret = GuardedServer.Secret });
}
