namespace Toystore.Tests.Server.Resp;

/// <summary>The settings that <c>CONFIG SET</c> accepts.</summary>
public sealed class ConfigCommandTests : SingleNodeTests
{
    [Theory]
    [InlineData("maxmemory-policy noeviction", "+OK")]
    [InlineData("APPENDONLY Yes maxmemory 0gb save \"\"", "+OK")]
    [InlineData("maxmemory 1gb", "-ERR CONFIG SET failed (possibly related to argument 'maxmemory') - can't set immutable config")]
    [InlineData("nothing 0", "-ERR Unknown option")]
    public async Task A_fixed_setting_accepts_only_its_present_value(string pairs, string reply)
    {
        await using var client = Server.Connect();
        Assert.StartsWith(reply, await client.AskAsync($"CONFIG SET {pairs}"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("timeout 0", "gE")]
    [InlineData("tracking-table-max-keys 5", "gE")]
    [InlineData("tracking-table-max-keys x", "AKE")]
    [InlineData("timeout 5", "AKE")]
    public async Task Several_settings_change_together_or_not_at_all(string other, string flags)
    {
        await using var client = Server.Connect();
        await client.AskAsync($"CONFIG SET notify-keyspace-events Eg {other}");
        Assert.Equal($"[notify-keyspace-events {flags}]", await client.AskAsync("CONFIG GET notify-*"));
    }
}
