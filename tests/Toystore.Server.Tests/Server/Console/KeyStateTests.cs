using System.Text;
using Toystore.Core;
using Toystore.Core.Access;
using Toystore.Server;
using Toystore.Server.Console;

namespace Toystore.Tests.Server.Console;

/// <summary>The states of a key's card that no condition of the store covers.</summary>
public sealed class KeyStateTests : IAsyncLifetime
{
    private ToystoreTestNode _node = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _node = await ToystoreTestNode.StartAsync(null, Cancel);

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Theory]
    [InlineData("shown", "typed")]
    [InlineData("theirs", "theirs")]
    public async Task A_local_key_is_saved_only_if_it_has_the_shown_value_whatever_its_context(string meanwhile, string result)
    {
        var store = new LocalKeys(_node.Store);
        await RunAsync("SET", "shown");
        var shown = await KeyState.ReadAsync(store, "k", Cancel);
        await RunAsync("SET", meanwhile);
        await shown.SaveAsync(store, new Value("typed"u8.ToArray()), Cancel);
        var now = await KeyState.ReadAsync(store, "k", Cancel);
        Assert.Equal(result, Encoding.UTF8.GetString(Assert.Single(now.Values).Bytes.Span));
    }

    [Fact]
    public async Task A_value_beside_a_later_delete_is_marked_as_hidden_from_Redis()
    {
        await RunAsync("SET", "1");
        var first = Assert.IsType<ReadOutcome.Found>(await _node.Store.GetAsync("k", null, Cancel));
        await RunAsync("SET", "2");
        Assert.False((await KeyState.ReadAsync(_node.Store, "k", Cancel)).IsHiddenFromRedis);
        await _node.Store.DeleteAsync("k", new WriteOptions { Context = first.Context }, Cancel);
        Assert.True((await KeyState.ReadAsync(_node.Store, "k", Cancel)).IsHiddenFromRedis);
    }

    [Fact]
    public async Task A_user_without_transactions_deletes_a_collection_only_as_it_was_shown()
    {
        var permit = Permit.Of(new User("u", 0).With(["+@read", "+@write", "~*"]), static _ => null);
        await RunAsync("SADD", "a");
        var stale = await KeyState.ReadAsync(_node.Store, "k", Cancel);
        await RunAsync("SADD", "b");
        Assert.IsType<WriteOutcome.PreconditionFailed>(await stale.DeleteAsync(_node.Store, permit, Cancel));

        var fresh = await KeyState.ReadAsync(_node.Store, "k", Cancel);
        await fresh.DeleteAsync(_node.Store, permit, Cancel);
        Assert.True((await KeyState.ReadAsync(_node.Store, "k", Cancel)).IsAbsent);
    }

    private async Task RunAsync(string command, string argument) =>
        Assert.Null(Outcomes.Say(await _node.Store.RunAsync(new CommandRequest([ToystoreCommand.Of(command, "k", argument)]), Cancel)));

    private sealed class LocalKeys(IToystore store) : DelegatingToystore(store)
    {
        public override async ValueTask<ReadOutcome> GetAsync(
            Key key,
            ReadOptions? options = null,
            CancellationToken cancellationToken = default
        ) => await base.GetAsync(key, options, cancellationToken) with { IsLocal = new(true) };
    }
}
