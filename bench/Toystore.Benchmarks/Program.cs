using BenchmarkDotNet.Running;
using Toystore.Benchmarks;
using Toystore.Benchmarks.Elastic;
using Toystore.Benchmarks.Membership;
using Toystore.Benchmarks.Pictures;
using Toystore.Benchmarks.Programs;
using Toystore.Benchmarks.Soak;
using Toystore.Benchmarks.TwoDisks;

// bench/README.md says what each of these measures and how to read it.
switch (args)
{
    case ["headline"]:
        return await Headline.RunAsync(Console.Out);
    case ["programs", .. var rest]:
        return await ProgramRates.RunAsync(Console.Out, rest);
    case ["gates", .. var rest]:
        return await LogGates.RunAsync(Console.Out, rest);
    case ["two-disks", .. var rest]:
        return await TwoDiskComparison.RunAsync(Console.Out, rest);
    case ["client", .. var rest]:
        return await ClientCosts.RunAsync(Console.Out, rest);
    case ["scale-out", .. var rest]:
        return await ScaleOut.RunAsync(Console.Out, rest);
    case ["synced-writes", ..]:
        SyncedWritesComparison.Run(Console.Out);
        return 0;
    case ["http", .. var rest]:
        return await HttpComparison.RunAsync(Console.Out, rest);
    case ["membership", .. var rest]:
        return await MembershipComparison.RunAsync(Console.Out, rest);
    case ["pictures", var folder]:
        return SwimPictures.Draw(Console.Out, folder);
    case ["rebuild", .. var rest]:
        return await RebuildComparison.RunAsync(Console.Out, rest);
    case ["reads", .. var rest]:
        return await ReadsOfManyKeys.RunAsync(Console.Out, rest);
    case ["listing", .. var rest]:
        return await ListingCost.RunAsync(Console.Out, rest);
    case ["healing-p99", .. var rest]:
        return await HealingComparison.RunAsync(Console.Out, rest);
    case ["elastic", .. var rest]:
        return await ElasticComparison.RunAsync(Console.Out, rest);
    case ["moves-p99", .. var rest]:
        return await MovesComparison.RunAsync(Console.Out, rest);
    case ["transfer-speed", .. var rest]:
        return await TransferComparison.RunAsync(Console.Out, rest);
    case ["redis", .. var rest]:
        return await RedisComparison.RunAsync(Console.Out, rest);
    case ["redis-commands", .. var rest]:
        return await RedisCommandRates.RunAsync(Console.Out, rest);
    case ["cache-removal", .. var rest]:
        return await ExpiringCache.RemoveAsync(Console.Out, rest);
    case ["cache-churn", .. var rest]:
        return await ExpiringCache.ChurnAsync(Console.Out, rest);
    case ["soak", .. var rest]:
        return await MemorySoak.RunAsync(Console.Out, rest);
    case ["redis-latency", .. var rest]:
        return await RedisLatencies.RunAsync(Console.Out, rest is [var rounds] ? int.Parse(rounds, provider: null) : 5);
    case ["redis-keys", .. var rest]:
        return await RedisManyKeys.RunAsync(Console.Out, rest);
    case ["redis-builds", var other, .. var rest]:
        return await RedisBuilds.RunAsync(Console.Out, other, rest);
    case ["redis-users", .. var rest]:
        return await RedisUsers.RunAsync(Console.Out, rest);
    case ["backup", .. var rest]:
        return await BackupComparison.RunAsync(Console.Out, rest);
    case ["redis-patterns", .. var rest]:
        return await RedisPatterns.RunAsync(Console.Out, rest is [var times] ? int.Parse(times, provider: null) : 3);
    case ["etcd", "os" or "fsync", .. var rest]:
        return await EtcdComparison.RunAsync(Console.Out, args[1], rest is [var turns] ? int.Parse(turns, provider: null) : 3);
    case ["watch"]:
        return await WatchCosts.RunAsync(Console.Out);
    case ["regions", .. var rest]:
        return await RegionLatencies.RunAsync(Console.Out, rest);
    case ["failover"]:
        return await Failover.RunAsync(Console.Out);
    case ["collections", .. var rest]:
        return await RedisCollections.CompareAsync(Console.Out, rest);
    case ["collection-sizes", .. var rest]:
        return await RedisCollections.GrowAsync(Console.Out, rest);
    case ["redis-budget", .. var rest]:
        return await RedisBudget.RunAsync(Console.Out, rest);
    case ["rebuild-once", var directory, var keys]:
        return await RebuildComparison.RunOnceAsync(
            Console.Out,
            directory,
            int.Parse(keys, System.Globalization.CultureInfo.InvariantCulture)
        );
    case ["bare-endpoint", var port]:
        return await BareEndpoint.RunAsync(int.Parse(port, System.Globalization.CultureInfo.InvariantCulture));
    case ["micro", .. var rest]:
        BenchmarkSwitcher.FromAssembly(typeof(SyncedWritesComparison).Assembly).Run(rest);
        return 0;
    default:
        Console.Error.WriteLine(
            "dotnet run -c Release --project bench/Toystore.Benchmarks -- headline | programs [--help] | gates [--help] | two-disks [--help] | client [--help] | scale-out [--help] | micro [BenchmarkDotNet's options] | synced-writes | rebuild [keys] [bytes of a value] | reads [keys] [MiB] | listing [keys] | healing-p99 [pairs] [keys] | elastic [MiB] | moves-p99 [pairs] | transfer-speed [MiB] | http [os|fsync] [rounds] | redis [rounds] [keys] [setting] | redis-commands [--help] | cache-removal [--help] | cache-churn [--help] | soak [--help] | redis-latency [rounds] | redis-keys [rounds] [most keys] | redis-budget [nodes] [pipeline] | redis-patterns [rounds] | etcd os|fsync [rounds] | failover | regions [--help] | watch | redis-builds OTHER.dll [rounds] [nodes] | redis-users [rounds] | backup [keys] [pairs] | collections [rounds] [nodes] | collection-sizes [most elements] | membership [--members n] [--sealed] ... | pictures docs/protocols"
        );
        return 2;
}
