using Toystore.Client;
using Toystore.EndToEnd.Dev;
using Toystore.EndToEnd.Processes;
using Toystore.Locks;

namespace Toystore.EndToEnd.Atomic;

/// <summary>Toystore.Locks on five nodes that are cut apart.</summary>
[ManyProcessors]
public sealed class LockPartitionTests : LocalClusterTests
{
    [Fact]
    public async Task A_holder_that_is_cut_off_is_told_before_another_gets_the_lock_with_a_higher_token()
    {
        var dev = await StartAsync();
        using var alone = Connect(0);
        using var others = Connect(4);
        var here = LockAt(alone);
        var there = LockAt(others);
        await using var first = await here.AcquireAsync(Polling.Limit, Cancel);
        Assert.Null(await there.TryAcquireAsync(TimeSpan.FromSeconds(1), Cancel));

        (await ToystoreAsync("dev", "cut", "n1", "--data", Data)).Expect(0);
        var second = await there.AcquireAsync(Polling.Limit, Cancel);
        Assert.True(first.HandleLostToken.IsCancellationRequested);
        Assert.True(second.FencingToken > first.FencingToken);
        await second.DisposeAsync();
        await Assert.ThrowsAsync<ToystoreException>(() => here.TryAcquireAsync(cancellationToken: Cancel).AsTask());

        (await ToystoreAsync("dev", "heal", "--data", Data)).Expect(0);
        await using (var third = await here.AcquireAsync(Polling.Limit, Cancel))
        {
            Assert.True(third.FencingToken > second.FencingToken);
        }

        dev.Interrupt();
        (await dev.EndAsync(Cancel)).Expect(0);
    }

    private static ToystoreLock LockAt(IToystore store) =>
        new ToystoreLockProvider(store, new() { Lease = TimeSpan.FromSeconds(10) }).CreateLock("report");

    private ToystoreHttpClient Connect(int member) => new(ToystoreHttpOptions.Parse($"{Members()[member].Http},ringInterval="));
}
