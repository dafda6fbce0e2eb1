using System.Net;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging.Abstractions;
using Toystore.Client;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Storage;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Server.Resp;

/// <summary>
/// The nodes that clients are told of (regions.md, rule 14), on real nodes: three in the east, three in the west, and a witness. Nothing
/// connects to the addresses that they announce, whose hosts are the names of their regions.
/// </summary>
[Slow]
public sealed partial class RegionClientTests : IAsyncLifetime
{
    private const int West = 3;
    private const int Witness = 6;

    private static readonly string[] Regions = ["east", "east", "east", "west", "west", "west", "north"];

    private List<ToystoreNode> _nodes = [];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        var members = Regions
            .Select(
                static (region, index) =>
                    new MemberOptions
                    {
                        Id = $"n{index + 1}",
                        Region = region,
                        Peer = BrokenNode.Nobody().Authority,
                        Http = $"{region}.invalid:{8101 + index}",
                        Redis = $"{region}.invalid:{6379 + index}",
                    }
            )
            .ToList();
        _nodes = members.ConvertAll(member => MemoryNodes.NodeOf(member, members, copies: 3, new MemoryStore(), static options =>
            {
                options.R = 2;
                options.W = 2;
                Regions.Distinct().ToList().ForEach(options.VotingRegions.Add);
                options.Witnesses.Add("north");
                options.LocalPrefixes.Add("local/");
            }));
        _nodes.ForEach(static node => node.SentinelPortOffset = 20_000);
        await Task.WhenAll(_nodes.Select(static node => node.StartAsync(Cancel)));
        await RedisServer.UntilAsync("all nodes know their slots", async () =>
            !_nodes.Exists(static node => node.IsStarting)
            && (await _nodes[West].StatusAsync(Cancel)).Members.All(static member => member.Node is { SlotsUnknown: 0 })
        );
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_nodes.Select(static node => node.DisposeAsync().AsTask()));

    [Fact]
    public async Task Clients_are_sent_only_to_their_own_region_which_stays_healthy_without_the_others()
    {
        await using var client = Connect(West);
        await using var sentinel = Connect(West, sentinelName: "main");
        await CheckAsync();
        await Task.WhenAll(_nodes.Where(static (_, index) => Regions[index] != "west").Select(static node => node.StopAsync(Cancel)));
        await CheckAsync();

        async Task CheckAsync()
        {
            Assert.Equal((null, null), (_nodes[West].Problem, _nodes[West].WriteProblem));
            Assert.Equal("west west west", RegionsIn(await client.AskAsync("CLUSTER SLOTS")));
            Assert.Equal("west west west", RegionsIn(await client.AskAsync("CLUSTER NODES")));
            Assert.Equal("west west west west west west", RegionsIn(await client.AskAsync("CLUSTER SHARDS")));
            Assert.Matches("(?s)cluster_state:ok.*cluster_known_nodes:3", await client.AskAsync("CLUSTER INFO"));
            Assert.Contains("role:master", await client.AskAsync("INFO"), StringComparison.Ordinal);
            Assert.Equal("west", RegionsIn(await sentinel.AskAsync("SENTINEL GET-MASTER-ADDR-BY-NAME main")));
            Assert.Equal("west west", RegionsIn(await sentinel.AskAsync("SENTINEL SENTINELS main")));
            Assert.Equal("west west west", RegionsIn(string.Join(' ', await OwnersForDotnetClientAsync())));
            Assert.Equal("+OK", await client.AskAsync("SET local/k v"));
            Assert.Equal("[local/k]", await client.AskAsync("KEYS local/*"));
        }
    }

    [Fact]
    public async Task A_witness_refuses_keys_and_serves_operators()
    {
        var witness = _nodes[Witness];
        await using var client = Connect(Witness);
        foreach (var request in (string[])["GET k", "SET local/k v", "INCR n", "HGET h f", "MGET a b", "SCAN 0", "CLUSTER SLOTS"])
        {
            Assert.Matches("^-.*witness region", await client.AskAsync(request));
        }

        Assert.IsType<ReadOutcome.Unavailable>(await witness.GetAsync("k", cancellationToken: Cancel));
        Assert.Null(witness.Problem);
        Assert.Contains("witness region", witness.WriteProblem, StringComparison.Ordinal);
        Assert.Contains("redis_version", await client.AskAsync("INFO"), StringComparison.Ordinal);
        Assert.Equal(7, (await witness.CopiesAsync("k", Cancel)).Copies.Count);
    }

    [Fact]
    public async Task A_cached_local_key_is_invalidated_after_the_clients_own_write_even_with_noloop()
    {
        await using var cache = Connect(West);
        await cache.AskAsync("HELLO 3");
        await cache.AskAsync("CLIENT TRACKING ON NOLOOP");
        Assert.Equal("_", await cache.AskAsync("GET local/k"));
        Assert.Equal("+OK", await cache.AskAsync("SET local/k v"));
        Assert.Equal("[invalidate [local/k]]", await TrackingTests.PushesAsync(cache));
    }

    private static string RegionsIn(string reply) => string.Join(' ', RegionOfHost().Matches(reply).Select(static match => match.Value));

    [GeneratedRegex(@"\w+(?=\.invalid)")]
    private static partial Regex RegionOfHost();

    private RespClient Connect(int node, string? sentinelName = null) =>
        new RespServer(
            self: $"n{node + 1}",
            store: _nodes[node],
            node: _nodes[node],
            time: TimeProvider.System,
            sentinelName: sentinelName,
            cluster: _nodes[node]
        ).Connect();

    // The client's map knows nothing of regions, so released clients choose the same.
    private async Task<IReadOnlyList<Uri>> OwnersForDotnetClientAsync()
    {
        var options = new ToystoreHttpOptions
        {
            Nodes = [new Uri($"http://127.0.0.1:{8101 + West}")],
            Timeout = TimeSpan.FromMinutes(1),
            Seams = new ClientSeams
            {
                CreateHandler = () => new NodesByPort(_nodes),
                LookUp = static (_, _) => Task.FromResult<IPAddress[]>([]),
            },
        };
        using var sender = new NodeSender(options, NullLogger.Instance);
        sender.NoteUse();
        var slot = Slot.Of((Key)"k");
        await RedisServer.UntilAsync("the client has its map", () => Task.FromResult(sender.Nodes.OwnersOf(slot).Up.Length >= 3));
        return [.. sender.Nodes.OwnersOf(slot).Up.Union(sender.Nodes.Discovered).Select(static node => node.Address)];
    }

    private sealed class NodesByPort(IReadOnlyList<ToystoreNode> nodes) : HttpMessageHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var node = nodes[request.RequestUri!.Port - 8101];
            var body =
                request.RequestUri.PathAndQuery == "/v1/cluster/ring"
                    ? JsonSerializer.SerializeToUtf8Bytes(await node.RingAsync(cancellationToken), Wire.Default.RingStatus)
                    : JsonSerializer.SerializeToUtf8Bytes(await node.StatusAsync(cancellationToken), Wire.Default.ClusterStatus);
            return new HttpResponseMessage { Content = new ByteArrayContent(body) };
        }
    }
}
