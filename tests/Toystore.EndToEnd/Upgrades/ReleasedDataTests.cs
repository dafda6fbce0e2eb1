using System.Security.Cryptography;
using System.Text;
using Toystore.Client;
using Toystore.Core;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;

namespace Toystore.EndToEnd.Upgrades;

/// <summary>
/// The data directories and the backup that a release wrote, in <c>tests/Released</c>. Each cluster had three nodes; n3 was killed and
/// missed the keys under <c>missed/</c>. The first release had no backups.
/// </summary>
public sealed class ReleasedDataTests : RealProcessTests
{
    private const int PortOffset = 600; // the addresses are part of the stored topology

    private static readonly (Key Key, string Text)[] Strings =
    [
        .. Enumerable.Range(1, 400).Select(i => ((Key)$"plain/{i}", $"value {i}")),
        .. Enumerable.Range(1, 20).Select(i => ((Key)$"missed/{i}", $"missed {i}")),
        ("json", """{"a":1}"""),
        ("expires-2126", "never gone"),
        (Key.From(Convert.FromHexString("610062ff")), "bin"),
        ("grüße/日本", "täglich"),
        ("redis:string", "hello"),
        ("redis:counter", "42"),
        ("redis:append", "abcdef"),
        ("redis:empty", ""),
    ];

    // Requests, and the words of their replies.
    private static readonly (string Request, string Reply)[] Replies =
    [
        ("EXISTS deleted", "0"),
        ("EXPIRE redis:ttl 100 GT", "0"),
        ("EXISTS redis:ttl", "1"),
        ("INCRBY redis:counter 0", "42"),
    ];

    // The release of level 5 added collections and users.
    private static readonly (string Request, string Reply)[] RepliesFromLevel5 =
    [
        ("EXISTS c:gone", "0"),
        ("HGET c:hash a", "1"),
        ("HLEN c:hash", "2"),
        ("SMISMEMBER c:set x y z", "1 0 1"),
        ("ZRANGE c:zset 0 -1 WITHSCORES", "low -inf one 1.5 three 3"),
        ("LRANGE c:list 0 -1", "b c between d"),
        ("SCARD c:expires", "1"),
        ("EXPIRE c:expires 100 NX", "0"),
        ("GET c:was-set", "string"),
        ("PFCOUNT c:hll", "3"),
        ("BITPOS c:bits 1", "100"),
        ("GEOHASH c:places berlin", "u33d8vmddt0"),
        ("XRANGE c:stream - +", "1-1 f one 2-1 f two"),
        ("XPENDING c:stream workers", "1 1-1 1-1 w1 1"),
        ("SCARD c:large", "5000"),
        ("AUTH shop a-secret-of-this-sample", "OK"),
        ("HGET c:hash a", "1"),
    ];

    // Level 6 added databases, fields that expire, and atomic operations across slots.
    private static readonly (string Request, string Reply)[] RepliesFromLevel6 =
    [
        ("SELECT 3", "OK"),
        ("GET d:string", "three"),
        ("HGET d:hash f", "v"),
        ("SELECT 0", "OK"),
        ("EXISTS d:string", "0"),
        ("HEXPIRETIME c:fields FIELDS 2 stays expires", "-1 4900000000"),
        ("HEXPIRETIME c:all-fields FIELDS 1 f", "4900000000"),
        ("SETNX c:lock you", "0"),
        ("LRANGE c:to 0 -1", "a"),
        ("INCRBY c:payer 0", "-30"),
        ("INCRBY c:payee 0", "30"),
    ];

    [Theory]
    [InlineData("5999143", 1, "f4c129578b54677b5b9a80d78380fa0ac2e3bc4c97bcbaca791e45749ef26a2b")]
    [InlineData("056d2e3", 5, "5d723c7d48a7043cbfee55f1e914905fbccceec782406ec4062c34b8a66d728c")]
    [InlineData("f0b1760", 6, "36ba69a2252d7a869d4b038dbd22d139c3e503089e1fee2bfacecba677091b26")]
    [InlineData("cecd115", 7, "f24035c76d697bdb23191e84aeade920918078f0751e1dc0ce7a8eecdb990896")]
    [InlineData("0.8.0", 7, "f24035c76d697bdb23191e84aeade920918078f0751e1dc0ce7a8eecdb990896")]
    [InlineData("0.9.0", 7, "b2bc7d3f8b652d2ec96865b68ad8f80e22cca174abe1aed7889e242a747d590f")]
    [InlineData("0.10.0", 8, "b2bc7d3f8b652d2ec96865b68ad8f80e22cca174abe1aed7889e242a747d590f")]
    public async Task Data_of_a_release_opens_whole_and_its_backup_restores(string release, int level, string bigSha256)
    {
        await new ReleasedArchive(release, "data.tgz").ExtractAsync(Root);
        var dev = Keep(RunningProcess.Toystore("dev", "--data", Path.Combine(Root, "data"), "--port-offset", $"{PortOffset}"));
        await Polling.UntilAsync(
            "the nodes have started",
            () => dev.Text.Contains("Ctrl-C stops", StringComparison.Ordinal) || !dev.IsRunning,
            Cancel
        );
        Assert.True(dev.IsRunning, dev.Text);
        foreach (var node in Enumerable.Range(1, 3))
        {
            Assert.Equal(ClusterLevel.Newest, RealNode.LevelOf(Path.Combine(Root, "data", $"n{node}")));
            await ExpectAllAsync(node, level, bigSha256);
        }

        if (level >= 5)
        {
            await DeleteAndRestoreAsync(release, level);
            await ExpectAllAsync(2, level, bigSha256);
        }

        dev.Interrupt();
        (await dev.EndAsync(Cancel)).Expect(0);
    }

    [Theory]
    [InlineData("5999143", 1, "f4c129578b54677b5b9a80d78380fa0ac2e3bc4c97bcbaca791e45749ef26a2b", Traits = ["Category", "FullCheck"])]
    [InlineData("f0b1760", 6, "36ba69a2252d7a869d4b038dbd22d139c3e503089e1fee2bfacecba677091b26")]
    public async Task Data_waits_for_a_missing_member_until_one_command_opens_it_without(string release, int level, string bigSha256)
    {
        await new ReleasedArchive(release, "data.tgz").ExtractAsync(Root);
        var cluster = OpenCluster(Path.Combine(Root, "data"));
        RealNode[] present = [cluster[1], cluster[2]];
        Array.ForEach(present, static node => node.Start());
        foreach (var node in present)
        {
            await RealCluster.UntilStatusAsync(
                node,
                "it waits for n3",
                static status => status.Summary.Contains("toystore cluster upgrade --finish --without n3", StringComparison.Ordinal),
                Cancel
            );
            Assert.False(await node.IsReadyAsync(Cancel));
            using var redis = await RawRedis.ConnectAsync(node.RedisPort, Cancel);
            Assert.Contains($"The cluster is at level {level}", redis.Ask("SET", "plain/1", "refused"), StringComparison.Ordinal);
            Assert.Equal(level, node.Level);
        }

        await Polling.UntilAsync(
            "the level is raised without n3",
            async () => (await cluster[1].RunAsync("cluster", "upgrade", "--finish", "--without", "n3")).ExitCode == 0,
            Cancel
        );
        await Task.WhenAll(present.Select(static node => node.ReadyAsync(Cancel))); // without n3, each read needs both
        await ExpectAllAsync(1, level, bigSha256);

        await cluster[3].StartAsync(Cancel);
        await ExpectAllAsync(3, level, bigSha256);
    }

    private async Task DeleteAndRestoreAsync(string release, int level)
    {
        using var redis = await RawRedis.ConnectAsync(7101 + PortOffset, Cancel);
        Assert.Equal(":6\r\n", redis.Ask("DEL", "plain/1", "big", "siblings", "c:list", "c:stream", "c:large"));
        if (level >= 6)
        {
            Assert.Equal(":3\r\n", redis.Ask("DEL", "c:fields", "c:all-fields", "c:payer"));
            Assert.Equal("+OK\r\n", redis.Ask("SELECT", "3"));
            Assert.Equal(":2\r\n", redis.Ask("DEL", "d:string", "d:hash"));
        }

        await new ReleasedArchive(release, "backup.tgz").ExtractAsync(Root);
        (await ToystoreAsync("restore", Path.Combine(Root, "backup"), "--node", $"127.0.0.1:{8101 + PortOffset}")).Expect(0);
    }

    private static async Task ExpectAllAsync(int node, int level, string bigSha256)
    {
        using var client = new ToystoreHttpClient(
            new ToystoreHttpOptions
            {
                Nodes = [new Uri($"http://127.0.0.1:{8100 + PortOffset + node}")],
                Timeout = Polling.Limit,
                RingInterval = null,
            }
        );
        foreach (var (key, text) in Strings)
        {
            Assert.Equal((key, text), (key, Encoding.UTF8.GetString(Assert.Single(await ReadAsync(client, key)))));
        }

        Assert.Equal(["first", "second"], (await ReadAsync(client, "siblings")).Select(Encoding.UTF8.GetString).Order());
        Assert.Equal(bigSha256, Convert.ToHexStringLower(SHA256.HashData(Assert.Single(await ReadAsync(client, "big")))));

        using var redis = await RawRedis.ConnectAsync(7100 + PortOffset + node, Cancel);
        (string Request, string Reply)[] replies =
        [
            .. Replies,
            .. level >= 6 ? RepliesFromLevel6 : [],
            .. level >= 5 ? RepliesFromLevel5 : [],
        ];
        Assert.All(replies, each => Assert.Equal(each.Reply, RawRedis.Words(redis.Ask(each.Request.Split(' ')))));
    }

    private static async Task<IEnumerable<byte[]>> ReadAsync(ToystoreHttpClient client, Key key) =>
        Assert
            .IsType<ReadOutcome.Found>(await client.GetAsync(key, cancellationToken: Cancel))
            .Values.Select(value => value.Bytes.ToArray());
}
