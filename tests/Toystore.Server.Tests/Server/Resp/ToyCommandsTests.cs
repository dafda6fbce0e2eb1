namespace Toystore.Tests.Server.Resp;

/// <summary>The commands that Redis does not have, over a store that keeps concurrent values.</summary>
public sealed class ToyCommandsTests
{
    private readonly RespServer _server = new(store: new InMemoryToystore());

    [Fact]
    public async Task Concurrent_values_are_shown_and_replaced_by_a_write_with_their_context()
    {
        await using var client = _server.Connect();
        Assert.Equal("[]", await client.AskAsync("TOY.SIBLINGS cart"));
        await client.AskAsync("TOY.PUT cart bread");
        await client.AskAsync("TOY.PUT cart milk");
        Assert.Equal("[bread milk]", await client.AskAsync("TOY.SIBLINGS cart"));
        var context = (await client.AskAsync("TOY.GET cart"))[1..].Split(' ')[0];
        await client.AskAsync("TOY.PUT cart eggs");
        await client.AskAsync($"TOY.PUT cart both CONTEXT {context}");
        Assert.Equal("[eggs both]", await client.AskAsync("TOY.SIBLINGS cart"));
    }

    [Fact]
    public async Task A_delete_with_a_context_leaves_what_came_later()
    {
        await using var client = _server.Connect();
        var context = await client.AskAsync("TOY.PUT cart bread");
        await client.AskAsync("TOY.PUT cart milk");
        await client.AskAsync($"TOY.DEL cart CONTEXT {context}");
        Assert.Equal("[milk]", await client.AskAsync("TOY.SIBLINGS cart"));
    }

    [Theory]
    [InlineData("TOY.PUT cart bread CONTEXT", "-ERR syntax error")]
    [InlineData("TOY.DEL cart SOMETHING else", "-ERR syntax error")]
    [InlineData("TOY.CONSISTENCY 1 x", "-ERR R and W must be ")]
    [InlineData("TOY.CONSISTENCY 1 1 TOY.CONSISTENCY 1 1", "-ERR toy.consistency asks no owners of a key")]
    [InlineData("TOY.CONSISTENCY 1 1 NONSENSE", "-ERR unknown command")]
    public async Task Invalid_arguments_are_refused(string request, string reply)
    {
        await using var client = _server.Connect();
        Assert.StartsWith(reply, await client.AskAsync(request), StringComparison.Ordinal);
    }
}
