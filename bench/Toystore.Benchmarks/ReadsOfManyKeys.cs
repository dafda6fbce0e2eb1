using System.Globalization;
using Toystore.Storage;

namespace Toystore.Benchmarks;

/// <summary>
/// What a read of one small record takes from the disk and from the processor once the indexes and filters of the store no longer fit into
/// its cache. The system's own cache is not counted as one: what is read through it is what would come from a disk.
/// </summary>
internal static class ReadsOfManyKeys
{
    private const int Reads = 50_000;

    public static async Task<int> RunAsync(TextWriter output, string[] args)
    {
        var keys = args.Length > 0 ? int.Parse(args[0], CultureInfo.InvariantCulture) : 5_000_000;
        var cacheBytes = (args.Length > 1 ? long.Parse(args[1], CultureInfo.InvariantCulture) : 8) << 20;
        var directory = Directory.CreateTempSubdirectory("toystore-reads-").FullName;
        try
        {
            await RebuildComparison.FillAsync(directory, keys, valueBytes: 20);
            await RebuildComparison.RestAsync(directory);
            var options = RebuildComparison.Options(directory) with { BlockCacheBytes = cacheBytes, RecordCacheBytes = 0 };
            await using var store = RocksDbStore.Open(options, TimeProvider.System);
            var random = new Random(1);
            await ReadAsync(store, random, keys); // fills the cache
            var bytes = BytesRead();
            var processor = Environment.CpuUsage.TotalTime;
            await ReadAsync(store, random, keys);
            output.WriteLine(
                FormattableString.Invariant(
                    $"{keys} keys, {cacheBytes >> 20} MiB of cache: {(BytesRead() - bytes) / 1024.0 / Reads:0.0} KiB read for each GET, {(Environment.CpuUsage.TotalTime - processor).TotalMicroseconds / Reads:0.0} us of processor time"
                )
            );
            return 0;
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    private static async Task ReadAsync(RocksDbStore store, Random random, int keys)
    {
        for (var read = 0; read < Reads; read++)
        {
            var found = await store.GetAsync(StoreKey.Data($"key:{random.Next(keys):000000000000}"), CancellationToken.None);
            if (found.Status != StoreReadStatus.Found)
            {
                throw new InvalidOperationException($"a key that was written is {found.Status}");
            }
        }
    }

    // What this process has asked the system to read so far.
    private static long BytesRead() =>
        long.Parse(File.ReadLines("/proc/self/io").First().AsSpan("rchar: ".Length), CultureInfo.InvariantCulture);
}
