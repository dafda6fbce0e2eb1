using Toystore.Commands;
using Toystore.Core;
using Toystore.Tests.Node.Collections;

namespace Toystore.Tests.Commands;

/// <summary>The key <c>k</c> holds a collection that has reached its memory limit, or is far beyond it, as after a merge.</summary>
public sealed class FullCollectionTests
{
    private const int BytesMax = 50_000;
    private const string AddEntry = "xadd k 1-* f v";

    private Keyspace _keys = null!;

    [Theory]
    [InlineData("hset k # v", "hscan k 0; hdel k 1; hgetdel k fields 1 2; hexpire k 9 fields 1 3; hgetex k ex 9 fields 1 4; expire k 9")]
    [InlineData("sadd k #", "sscan k 0; srem k 1; smove k other 2; spop k; spop k 5; del k")]
    [InlineData("zadd k # #", "zscan k 0; zincrby k 1 9; zrem k 1; zpopmin k; bzpopmax k 1; zmpop 1 k min; zremrangebyscore k 0 20")]
    [InlineData("rpush k #", "rpoplpush k k; lmove k k left right; lmove k other left left; lpop k; brpop k 1; lrem k 0 9; ltrim k 0 9")]
    [InlineData(AddEntry, "xdel k 1-0; xdelex k ids 1 1-1; xtrim k minid 1-5; xtrim k maxlen 9")]
    [InlineData(AddEntry, "xadd k minid 1-1 * f v; xadd k maxlen ~ 9 * f v; xadd k maxlen 9 * f v")]
    [InlineData(AddEntry, "xgroup create k g 0; xgroup createconsumer k g a; xreadgroup group g b noack streams k >; xgroup setid k g 0")]
    [InlineData(AddEntry, "xgroup create k g 0; xreadgroup group g a count 9 streams k >; xclaim k g longer 0 1-0; xackdel k g ids 1 1-0")]
    [InlineData(AddEntry, "xgroup create k g 0; xreadgroup group g a streams k >")]
    public void Every_command_that_drains_a_full_collection_succeeds(string add, string requests)
    {
        foreach (var bytes in (int[])[BytesMax, 2 * BytesMax])
        {
            Fill(add, bytes);
            Assert.All(requests.Split("; "), request => Assert.Null((Run(request) as Reply.Error)?.Text));
        }
    }

    [Theory]
    [InlineData(AddEntry, "xadd k maxlen 100000 * f v")]
    [InlineData(AddEntry, "xadd k minid 1-1 * f longer")]
    [InlineData("rpush k #", "lmove other k left left")]
    [InlineData("rpush k #", "eval return(redis.call('rpush',KEYS[1],'item')) 1 k")]
    [InlineData("hset k # v", "hset k 1 a-longer-value")]
    [InlineData("hset k # v", "toy.add k 0 0 99000 field value")] // with an expiry, which runs a second command
    public void A_command_that_grows_a_full_collection_is_refused_and_undone(string add, string request)
    {
        Fill(add, BytesMax);
        Run("rpush other item");
        var changes = _keys.Journal.Count;
        Assert.Equal(("OOM", changes), (Ask(request), _keys.Journal.Count));
    }

    [Theory]
    [InlineData(BytesMax)]
    [InlineData(2 * BytesMax)]
    public void Unacknowledged_deliveries_are_limited_and_a_new_consumer_can_claim_them(int bytes)
    {
        Fill(AddEntry, bytes);
        Run("xgroup create k g 0");
        var delivered = Enumerable
            .Range(0, 1000)
            .TakeWhile(_ => Run("xreadgroup group g a count 1 streams k >") is not Reply.Error)
            .Count();
        Assert.InRange(delivered, 10, 100);
        Assert.IsNotType<Reply.Error>(Run("xpending k g"));
        Assert.IsNotType<Reply.Error>(Run("xautoclaim k g successor 0 0"));
        Assert.Equal($"{delivered}", Ask($"xack k g {string.Join(' ', Enumerable.Range(0, delivered).Select(static id => $"1-{id}"))}"));
        Assert.IsNotType<Reply.Error>(Run("xreadgroup group g successor count 10 streams k >"));
        Assert.Equal("OOM", Ask(AddEntry));
    }

    [Fact]
    public void The_number_of_consumers_is_limited()
    {
        Fill(AddEntry, BytesMax);
        Run("xgroup create k g 0");
        Assert.Contains("OOM", Enumerable.Range(0, 200).Select(number => Ask($"xgroup createconsumer k g {number}")));
    }

    [Fact]
    public void A_full_stream_with_pending_entries_can_be_renamed()
    {
        Fill(AddEntry, BytesMax);
        Run("xgroup create k g 0");
        Assert.IsNotType<Reply.Error>(Run("xreadgroup group g a count 40 streams k >"));
        Assert.Equal("OK", Ask("rename k other"));
    }

    // Fills the key under a limit of `bytes`, and opens it under the usual one.
    private void Fill(string add, int bytes)
    {
        Open(bytes, default);
        Assert.Contains("OOM", Enumerable.Range(0, 1000).Select(number => Ask(add.Replace("#", $"{number}", StringComparison.Ordinal))));
        Open(BytesMax, _keys["k"].Content);
    }

    private void Open(int bytesMax, KeyContent content)
    {
        _keys = new Keyspace(DateTimeOffset.UnixEpoch, new NodeRandom(new Random(1)), new KeyspaceLimits(1000, bytesMax));
        _keys.Open(new OpenKey("k", content));
        _keys.Open(new OpenKey("other", default));
    }

    private Reply Run(string request) => _keys.Run(Asking.WordsOf(request));

    private string Ask(string request) => Asking.Text(Run(request));
}
