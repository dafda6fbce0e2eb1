namespace Toystore.Tests.Server.Resp;

/// <summary>Who is let in by the door for Redis clients.</summary>
public sealed class AdmissionTests
{
    private const string Token = "a-token-that-nobody-guesses";
    private const string Refused = "-NOAUTH Authentication required.";

    private readonly RespServer _server = new(Token);

    [Theory]
    [InlineData("GET a")]
    [InlineData("PING")]
    [InlineData("CLIENT LIST")]
    [InlineData("CLIENT KILL TYPE normal")]
    [InlineData("CLIENT PAUSE 1000")]
    [InlineData("CLUSTER SLOTS")]
    [InlineData("CONFIG GET *")]
    [InlineData("INFO")]
    [InlineData("MULTI")]
    [InlineData("SLOWLOG GET")]
    [InlineData("TOY.CONSISTENCY 1 1 GET a")]
    public async Task An_unauthenticated_client_learns_nothing(string request)
    {
        await using var client = _server.Connect();
        Assert.Equal(Refused, await client.AskAsync(request));
        Assert.Empty(_server.Store.TakeBegun());
    }

    [Fact]
    public async Task RESET_logs_the_client_out()
    {
        await using var client = _server.Connect();
        Assert.Equal("+OK", await client.AskAsync($"AUTH {Token}"));
        Assert.Equal("+PONG", await client.AskAsync("PING"));
        Assert.Equal("+RESET", await client.AskAsync("RESET"));
        Assert.Equal(Refused, await client.AskAsync("PING"));
    }

    [Fact]
    public async Task RESET_locks_nobody_out_without_authentication()
    {
        await using var client = new RespServer().Connect();
        Assert.Equal("+RESET", await client.AskAsync("RESET"));
        Assert.Equal("+PONG", await client.AskAsync("PING"));
    }

    [Fact]
    public async Task A_wrong_token_lets_nobody_in_and_shuts_nobody_out()
    {
        await using var client = _server.Connect();
        Assert.StartsWith("-WRONGPASS", await client.AskAsync($"AUTH {Token[1..]}"), StringComparison.Ordinal);
        Assert.StartsWith("-WRONGPASS", await client.AskAsync($"AUTH somebody {Token}"), StringComparison.Ordinal);
        Assert.StartsWith("-WRONGPASS", await client.AskAsync("HELLO 3 AUTH default wrong"), StringComparison.Ordinal);
        Assert.StartsWith("-NOAUTH", await client.AskAsync("HELLO 3"), StringComparison.Ordinal);
        Assert.Equal(Refused, await client.AskAsync("PING"));
        Assert.Equal("+OK", await client.AskAsync($"AUTH default {Token}"));
        Assert.StartsWith("-WRONGPASS", await client.AskAsync("AUTH wrong"), StringComparison.Ordinal);
        Assert.Equal("+PONG", await client.AskAsync("PING"));
    }
}
