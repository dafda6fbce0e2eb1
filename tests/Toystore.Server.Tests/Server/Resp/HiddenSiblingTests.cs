using System.Text;
using Toystore.Cli;
using Toystore.Core.Placement;
using Toystore.Server;
using Toystore.Tests.Cli;

namespace Toystore.Tests.Server.Resp;

/// <summary>The key <c>k</c> has a value beside a later delete or a later expired value, so that Redis commands do not see it.</summary>
public sealed class HiddenSiblingTests : SingleNodeTests
{
    private static readonly WriteOptions Beside = new() { Policy = ConflictPolicy.Siblings };

    [Theory]
    [InlineData("DEL k", ":0", false)]
    [InlineData("DEL k", ":0", true)]
    [InlineData("UNLINK n k", ":1", false)]
    [InlineData("TOY.CONSISTENCY 1 1 DEL k", ":0", false)]
    [InlineData("EVAL return(redis.call(ARGV[1],KEYS[1])) 1 k del", ":0", false)]
    [InlineData("FLUSHDB", "+OK", false)]
    [InlineData("EVAL return(redis.call(ARGV[1])) 0 flushdb", "+OK", false)]
    [InlineData("FLUSHALL", "+OK", false)]
    [InlineData("FLUSHALL", "+OK", true)]
    public async Task A_delete_removes_a_hidden_sibling_for_all_readers(string request, string reply, bool isBehindExpired)
    {
        await HideAsync(Node, isBehindExpired);
        await using var client = Server.Connect();
        Assert.Equal(":0; :1", await AskAsync(client, "EXISTS k; DBSIZE"));
        await AssertHiddenAsync(Node, "k");

        Assert.Equal(reply, await client.AskAsync(request));

        Assert.IsType<ReadOutcome.NotFound>(await Node.GetAsync("k", null, Cancel));
        Assert.DoesNotContain(Assert.IsType<ListOutcome.Page>(await Node.ListAsync(null, Cancel)).Keys, static key => key == "k");
    }

    [Theory]
    [InlineData("jsonl")]
    [InlineData("rdb")]
    public async Task An_export_does_not_bring_a_hidden_sibling_back_for_Redis_clients(string format)
    {
        await using var node = await ToystoreTestNode.StartAsync(null, Cancel);
        await HideAsync(node.Store, isBehindExpired: false);
        await node.Store.PutAsync("shown", new Value("v"u8.ToArray()), Beside, Cancel);
        var folder = Directory.CreateTempSubdirectory();
        try
        {
            var file = Path.Combine(folder.FullName, $"keys.{format}");
            using var terminal = new TestTerminal();
            Assert.Equal(ExitCode.Done, await terminal.RunAsync("export", "--to", file, "--node", node.ConnectionString));
            Assert.Equal(ExitCode.Done, await terminal.RunAsync("import", file, "--prefix", "copy:", "--node", node.ConnectionString));
        }
        finally
        {
            folder.Delete(recursive: true);
        }

        Assert.IsType<ReadOutcome.Found>(await ReadAsync(node.Store, "copy:shown", ConflictPolicy.LastWriteWins));
        if (format == "jsonl")
        {
            await AssertHiddenAsync(node.Store, "copy:k");
        }
        else
        {
            Assert.IsType<ReadOutcome.NotFound>(await ReadAsync(node.Store, "copy:k", ConflictPolicy.Siblings));
        }
    }

    private static async Task HideAsync(IToystore store, bool isBehindExpired)
    {
        var first = Assert.IsType<WriteOutcome.Done>(await store.PutAsync("k", new Value("first"u8.ToArray()), Beside, Cancel));
        var concurrent = Beside with { Context = first.Context };
        await store.PutAsync("k", new Value("hidden"u8.ToArray()), concurrent, Cancel);
        var expired = new Value("last"u8.ToArray(), null, DateTimeOffset.UnixEpoch.AddYears(1));
        if (isBehindExpired)
        {
            await store.PutAsync("k", expired, concurrent, Cancel);
        }
        else
        {
            await store.DeleteAsync("k", concurrent, Cancel);
        }
    }

    private static async Task AssertHiddenAsync(IToystore store, string key)
    {
        Assert.IsType<ReadOutcome.NotFound>(await ReadAsync(store, key, ConflictPolicy.LastWriteWins));
        var found = Assert.IsType<ReadOutcome.Found>(await ReadAsync(store, key, ConflictPolicy.Siblings));
        Assert.Equal("hidden", Encoding.UTF8.GetString(Assert.Single(found.Values).Bytes.Span));
    }

    private static ValueTask<ReadOutcome> ReadAsync(IToystore store, string key, ConflictPolicy policy) =>
        store.GetAsync(key, new ReadOptions { Policy = policy }, Cancel);
}
