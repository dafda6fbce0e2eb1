using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Copies;
using Toystore.Storage;

namespace Toystore.Tests.Node.Copies;

/// <summary>Sweeps of single keys.</summary>
internal static class Sweeping
{
    public static Task<StoreWrite?> SweepAsync(this Replica replica, Key key, bool lastWriteWins) =>
        SweepOneAsync(replica, new KeySweep(key, Seen: null, lastWriteWins));

    public static Task<StoreWrite?> PurgeAsync(this Replica replica, Key key, Predicate<Sibling> isOrphan) =>
        SweepOneAsync(replica, new KeySweep(key, Seen: null, LastWriteWins: false, isOrphan));

    private static async Task<StoreWrite?> SweepOneAsync(Replica replica, KeySweep sweep)
    {
        using var watch = replica.WatchWrites();
        return Assert.Single(await replica.SweepAsync([sweep], watch));
    }
}
