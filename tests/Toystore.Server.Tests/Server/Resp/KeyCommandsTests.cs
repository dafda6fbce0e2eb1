using System.Globalization;

namespace Toystore.Tests.Server.Resp;

/// <summary>Commands for keys of any type.</summary>
public sealed class KeyCommandsTests : SingleNodeTests
{
    [Fact]
    public async Task A_rename_to_another_slot_loses_no_push_that_comes_meanwhile()
    {
        await using var client = Server.Connect();
        await using var other = Server.Connect();
        for (var round = 0; round < 5; round++)
        {
            var items = 5000; // so many that pushes come while they are copied
            await AskAsync(client, $"DEL a b; RPUSH a{string.Concat(Enumerable.Repeat(" 0", items))}");
            var renaming = Task.Run(() => client.AskAsync("RENAME a b"), Cancel); // a node in memory would end it on this thread
            for (; !renaming.IsCompleted; items++)
            {
                await other.AskAsync("RPUSH a 1");
            }

            Assert.Equal("+OK", await renaming);
            var lengths = (await AskAsync(client, "LLEN a; LLEN b")).Split("; ");
            Assert.Equal(items, lengths.Sum(static length => int.Parse(length[1..], CultureInfo.InvariantCulture)));
        }
    }

    [Theory]
    [InlineData(499, 0)]
    [InlineData(500, 1)]
    public async Task EXPIRETIME_rounds_to_the_nearest_second(int milliseconds, int seconds)
    {
        await using var client = Server.Connect();
        Assert.Equal($":1; :410244490{seconds}", await AskAsync(client, $"PEXPIREAT n 4102444900{milliseconds}; EXPIRETIME n"));
    }

    [Theory]
    [InlineData("set", "[s]")]
    [InlineData("STRING", "[n]")]
    [InlineData("list", "[]")]
    public async Task A_scan_returns_the_keys_of_one_type(string type, string keys)
    {
        await using var client = Server.Connect();
        Assert.Equal($":2; [0 {keys}]", await AskAsync(client, $"SADD s a b; SCAN 0 TYPE {type}"));
    }
}
