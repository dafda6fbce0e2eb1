using Toystore.Tests.Server.Access;

namespace Toystore.Tests.Server;

/// <summary>The endpoints while purging is behind. The test plays the late sweep.</summary>
public sealed class PurgeGateTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_transaction_waits_once_for_all_its_writes(bool isRedis)
    {
        await using var server = await GuardedServer.StartAsync();
        await using var client = await server.ConnectAsync();
        var gate = server.Node.Caches!.Purges;
        var keys = Enumerable.Range(0, 300).Select(static number => $"{{t}}{number}").ToList();

        // The first transactions make the garbage that engages the gate.
        var waits = 0L;
        for (var attempt = 0; attempt < 200 && waits == 0; attempt++)
        {
            gate.NoteLateStep(purged: 2);
            gate.Enter(records: 1000)?.Dispose(); // uses up the allowance
            var before = gate.Waits;
            var transaction = isRedis ? OverRedisAsync() : InProcessAsync();
            do
            {
                await Task.Delay(100, Cancel);
                if (gate.Waits > before)
                {
                    gate.NoteLateStep(purged: 2);
                }
            } while (!transaction.IsCompleted);

            await transaction;
            waits = gate.Waits - before;
        }

        Assert.Equal(1, waits);

        async Task OverRedisAsync()
        {
            Assert.Equal("+OK", await client.AskAsync("MULTI"));
            foreach (var key in keys)
            {
                Assert.Equal("+QUEUED", await client.AskAsync($"SET {key} v PX 1"));
            }

            Assert.Contains("OK", await client.AskAsync("EXEC"), StringComparison.Ordinal);
        }

        async Task InProcessAsync()
        {
            var request = new CommandRequest([.. keys.Select(static key => ToystoreCommand.Of("SET", key, "v", "PX", 1))])
            {
                IsTransaction = true,
            };
            Assert.IsType<CommandOutcome.Many>(await server.Node.RunAsync(request, Cancel));
        }
    }
}
