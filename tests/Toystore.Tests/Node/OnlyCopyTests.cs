using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Toystore.Node;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Node;

/// <summary>A node alone, whose records nobody can give back.</summary>
public sealed class OnlyCopyTests : IAsyncLifetime
{
    private readonly FaultyStore _store = new(new MemoryStore());
    private ToystoreNode _node = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        var options = new ToystoreOptions
        {
            ClusterId = "8f0e7a34-52c6-4d2b-9c55-0b9f6f1f2a01",
            NodeId = "n1",
            OpenStore = _ => Task.FromResult<IStore>(_store),
        };
        options.Members.Add(new MemberOptions { Id = "n1", Peer = BrokenNode.Nobody().Authority });
        _node = new ToystoreNode(Options.Create(options), TimeProvider.System, NullLoggerFactory.Instance);
        await _node.StartAsync(Cancel);
        await RedisServer.UntilAsync("the node has started", async () =>
            await _node.PutAsync("k", new Value("lost"u8.ToArray()), cancellationToken: Cancel) is WriteOutcome.Done
        );

        // The leader answers from its memory until the key has been stored, and has rested.
        await RedisServer.UntilAsync("the leader has met the damage", async () =>
        {
            _store.SpoilBlockOf("k");
            await Task.Delay(TimeSpan.FromSeconds(1), Cancel);
            return await _node.GetAsync("k", cancellationToken: Cancel) is ReadOutcome.Unavailable;
        });
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task A_damaged_record_is_whole_again_once_it_is_written_anew()
    {
        Assert.IsType<WriteOutcome.Done>(await _node.PutAsync("k", new Value("new"u8.ToArray()), cancellationToken: Cancel));
        var found = Assert.IsType<ReadOutcome.Found>(await _node.GetAsync("k", cancellationToken: Cancel));
        Assert.Equal("new"u8, Assert.Single(found.Values).Bytes.Span);
        Assert.IsType<WriteOutcome.Done>(await _node.DeleteAsync("k", cancellationToken: Cancel));
        Assert.IsType<ReadOutcome.NotFound>(await _node.GetAsync("k", cancellationToken: Cancel));
    }

    [Fact]
    public async Task A_damaged_record_can_be_deleted()
    {
        Assert.IsType<WriteOutcome.Done>(await _node.DeleteAsync("k", cancellationToken: Cancel));
        Assert.IsType<ReadOutcome.NotFound>(await _node.GetAsync("k", cancellationToken: Cancel));
    }

    [Fact]
    [Slow]
    public async Task A_damaged_record_is_a_problem_of_the_node_until_it_is_written_anew()
    {
        await UntilAsync(hasProblem: true);
        Assert.IsType<WriteOutcome.Done>(await _node.PutAsync("k", new Value("new"u8.ToArray()), cancellationToken: Cancel));
        await UntilAsync(hasProblem: false);
    }

    private Task UntilAsync(bool hasProblem) =>
        RedisServer.UntilAsync($"the status says {(hasProblem ? "what is lost" : "that all is well")}", async () =>
            Assert.Single((await _node.StatusAsync(Cancel)).Members).Problem?.Contains("no other copy", StringComparison.Ordinal)
            == true
            == hasProblem
        );
}
