using System.ComponentModel;
using System.Diagnostics;
using dotnet_etcd;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;
using StackExchange.Redis;

namespace Toystore.Benchmarks;

/// <summary>
/// Compare-and-set and locks at three nodes, and at the leader of three members of etcd with the same durability, in turn.
/// </summary>
internal static class EtcdComparison
{
    private const int FirstPort = 20_900;
    private const int Callers = 50;
    private static readonly TimeSpan Length = TimeSpan.FromSeconds(5);

    // One call of a caller, who has a key of its own. Its calls are numbered from 0.
    private delegate Task<bool> Call(string key, int number);

    public static async Task<int> RunAsync(TextWriter output, string durability, int rounds)
    {
        await using var cluster = new BenchCluster(3, FirstPort, durability) { IsStandalone = true };
        var members = new List<Process>();
        try
        {
            members.AddRange(
                Enumerable.Range(1, 3).Select(member => StartEtcd("etcd", member, cluster.PathOf($"etcd{member}"), durability))
            );
            await cluster.StartAsync();
            using var etcd = await LeaderAsync();
            await using var redis = await ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{cluster.RedisPortOf(1)}");
            var store = redis.GetDatabase();
            var lease = (await etcd.LeaseGrantAsync(new LeaseGrantRequest { TTL = 3600 })).ID;
            await CompareAsync(
                "compare-and-set",
                async (key, number) =>
                    !(await store.ExecuteAsync("SET", number == 0 ? [key, 1, "NX"] : [key, number + 1, "IFEQ", number])).IsNull,
                (key, number) => IfVersionAsync(etcd, key, number, new RequestOp { RequestPut = Put(key, 0) })
            );
            await CompareAsync(
                "lock and unlock",
                async (key, _) =>
                    await store.LockTakeAsync(key, "mine", TimeSpan.FromHours(1)) && await store.LockReleaseAsync(key, "mine"),
                async (key, _) =>
                    await IfVersionAsync(etcd, key, 0, new RequestOp { RequestPut = Put(key, lease) })
                    && await IfVersionAsync(
                        etcd,
                        key,
                        1,
                        new RequestOp { RequestDeleteRange = new() { Key = ByteString.CopyFromUtf8(key) } }
                    )
            );
            return 0;
        }
        catch (Win32Exception)
        {
            output.WriteLine("etcd is not on the PATH. Debian has it as etcd-server, and conda-forge as etcd.");
            return 2;
        }
        finally
        {
            members.ForEach(static member => member.Kill());
            await Task.WhenAll(members.Select(static member => member.WaitForExitAsync()));
        }

        async Task CompareAsync(string name, Call ours, Call theirs)
        {
            var rates = new List<(double Ours, double Theirs)>();
            for (var round = 0; round <= rounds; round++)
            {
                rates.Add((await RateAsync($"{name} {round}", ours), await RateAsync($"{name} {round}", theirs)));
            }

            output.WriteLine(
                FormattableString.Invariant(
                    $"{name}: Toystore {Median(static each => each.Ours):N0}/s, etcd {Median(static each => each.Theirs):N0}/s, ratio {Median(static each => each.Ours / each.Theirs):0.00}"
                )
            );

            // The first round warms up.
            double Median(Func<(double Ours, double Theirs), double> figure) => BenchCluster.Median(rates.Skip(1).Select(figure));
        }
    }

    private static async Task<double> RateAsync(string prefix, Call call)
    {
        var watch = Stopwatch.StartNew();
        var counts = await Task.WhenAll(
            Enumerable
                .Range(0, Callers)
                .Select(async caller =>
                {
                    var number = 0;
                    while (watch.Elapsed < Length)
                    {
                        number += await call($"{prefix} {caller}", number)
                            ? 1
                            : throw new InvalidOperationException("A condition has failed.");
                    }

                    return number;
                })
        );
        return counts.Sum() / watch.Elapsed.TotalSeconds;
    }

    private static PutRequest Put(string key, long lease) =>
        new()
        {
            Key = ByteString.CopyFromUtf8(key),
            Value = ByteString.CopyFromUtf8("mine"),
            Lease = lease,
        };

    private static async Task<bool> IfVersionAsync(EtcdClient etcd, string key, long version, RequestOp write)
    {
        var condition = new Compare
        {
            Key = ByteString.CopyFromUtf8(key),
            Target = Compare.Types.CompareTarget.Version,
            Version = version,
        };
        return (await etcd.TransactionAsync(new TxnRequest { Compare = { condition }, Success = { write } })).Succeeded;
    }

    private static string AddressOf(int member, bool isForPeers) => $"http://127.0.0.1:{FirstPort + (isForPeers ? 60 : 50) + member}";

    /// <summary>Starts one of the members 1 to 3.</summary>
    public static Process StartEtcd(string program, int member, string directory, string durability)
    {
        var clients = AddressOf(member, isForPeers: false);
        var peers = AddressOf(member, isForPeers: true);
        string[] words =
        [
            $"--name=e{member}",
            $"--data-dir={directory}",
            $"--listen-client-urls={clients}",
            $"--advertise-client-urls={clients}",
            $"--listen-peer-urls={peers}",
            $"--initial-advertise-peer-urls={peers}",
            $"--initial-cluster={string.Join(',', Enumerable.Range(1, 3).Select(static each => $"e{each}={AddressOf(each, isForPeers: true)}"))}",
            $"--unsafe-no-fsync={durability == "os"}",
            "--logger=zap",
            "--log-level=fatal",
        ];
        return Process.Start(program, words);
    }

    /// <summary>Waits for an election, and returns a client of the leader.</summary>
    public static async Task<EtcdClient> LeaderAsync()
    {
        for (var attempt = 0; attempt < 30; attempt++)
        {
            var client = new EtcdClient(AddressOf((attempt % 3) + 1, isForPeers: false), configureChannelOptions: static options =>
                options.Credentials = ChannelCredentials.Insecure
            );
            var status = await client.StatusAsync(new StatusRequest());
            if (status.Leader == status.Header.MemberId)
            {
                return client;
            }

            client.Dispose();
            await Task.Delay(300);
        }

        throw new InvalidOperationException("etcd has elected no leader.");
    }
}
