using System.Text.RegularExpressions;
using Toystore.Commands;
using Toystore.Commands.Streams;
using Toystore.Core;
using Toystore.Node.Runtime;
using Toystore.Tests.Node.Collections;

namespace Toystore.Tests.Commands;

/// <summary>Short requests that ask for much memory or time, where a reply may take 1 MiB and a collection 4 MiB.</summary>
public sealed partial class CommandLimitTests
{
    private const string TooLarge = "ERR The result would take more than 1 MiB";
    private const string TimeIsUp = "TRYAGAIN The request timed out before it finished";

    private readonly RacingTime _time = new();
    private readonly Keyspace _keys;

    public CommandLimitTests()
    {
        var limits = new KeyspaceLimits(1 << 20, 4 << 20) { ReplyBytesMax = 1 << 20 };
        _keys = new Keyspace(DateTimeOffset.UnixEpoch, new NodeRandom(new Random(1)), limits)
        {
            Until = (Deadline.After(TimeSpan.FromSeconds(1), _time).Timestamp, _time),
        };
        foreach (
            var name in "set zset hash list stream bits hll none".Split(' ').Concat(Enumerable.Range(0, 20).Select(static at => $"{at}"))
        )
        {
            _keys.Open(new OpenKey(name, default));
        }

        var numbers = Enumerable.Range(0, 1000).ToList();
        Run($"sadd set {string.Join(' ', numbers)}");
        Run($"rpush list {string.Join(' ', numbers)}");
        Run($"geoadd zset {string.Join(' ', numbers.Select(static at => $"1 1 {at}"))}");
        Run("hset hash a b");
        Run("xadd stream 1-1 <a b>*5000");
        Run("xgroup create stream g 0");
        Run("setbit bits 8000000 1");
        Run("pfadd hll a");
    }

    [Theory]
    [InlineData("zrandmember zset -16000000 withscores")]
    [InlineData("zrandmember zset -11000 withscores")]
    [InlineData("hrandfield hash -11000 withvalues")]
    [InlineData("srandmember set -22000")]
    [InlineData("sort list <get #>*2000")]
    [InlineData("sort list <get #>*2000 store none")]
    [InlineData("sort_ro list get a* get b* get c*")]
    [InlineData("xread streams <stream>*1000 <0>*1000")]
    [InlineData("xclaim stream g c 0 <1-1>*1000 force")]
    [InlineData("geopos zset <1>*50000")]
    [InlineData("eval return(redis.call('srandmember','set',-16000000)) 0")]
    public void A_reply_that_is_too_large_is_refused_before_it_is_built(string request)
    {
        var words = WordsOf(request);
        var changes = _keys.Journal.Count;
        var before = GC.GetAllocatedBytesForCurrentThread();
        AssertError(TooLarge, _keys.Run(words));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 8 << 20);
        Assert.Equal(changes, _keys.Journal.Count);
    }

    [Theory]
    [InlineData("srandmember set -21000", 21_000)]
    [InlineData("srandmember none -16000000", 0)]
    [InlineData("sort list limit 0 10 <get #>*2000", 20_000)]
    public void Each_reply_may_use_all_of_the_limit(string request, int items) =>
        Assert.All([Run(request), Run(request)], reply => Assert.Equal(items, Assert.IsType<Reply.Array>(reply).Items.Count));

    [Fact]
    public void A_collection_can_be_read_whole_whatever_the_limit_of_replies()
    {
        Run($"hset hash {string.Join(' ', Enumerable.Range(0, 40_000))}");
        Assert.Equal(40_002, Assert.IsType<Reply.Map>(Run("hgetall hash")).KeysAndValues.Count);
    }

    [Fact]
    public void A_page_of_a_stream_builds_only_the_entries_that_it_returns()
    {
        var field = new string('x', 60);
        for (var entry = 2; entry <= 6; entry++)
        {
            Run($"xadd stream {entry}-1 <{field} {field}>*5000");
        }

        var page = ElementCommands.PageOf(_keys.Run(ElementCommands.ToRead("stream", new() { Limit = 100 })), isRaw: false)!;
        Assert.Equal((6, 2, "2-1"), (page.Count, page.Elements.Count, page.Next));
    }

    [Theory]
    [InlineData("smembers set", 1000, TooLarge)]
    [InlineData("get bits", 3, TooLarge)]
    [InlineData("sunionstore none set", 1000, "OOM A transaction has written more than 4 MiB")]
    [InlineData("setrange # 1000000 x", 20, "OOM A transaction has written more than 4 MiB")]
    public void A_transaction_that_takes_too_much_memory_has_done_nothing(string request, int times, string error)
    {
        var changes = _keys.Journal.Count;
        var repeated = Enumerable.Range(0, times).Select(at => WordsOf(request.Replace("#", $"{at}", StringComparison.Ordinal)));
        AssertError(error, _keys.RunAll([WordsOf("del hash"), .. repeated]));
        Assert.Equal((changes, Reply.One), (_keys.Journal.Count, Run("hlen hash")));
    }

    [Fact]
    public void A_string_that_a_transaction_changes_again_and_again_counts_once() =>
        Assert.IsType<Reply.Array>(_keys.RunAll([.. Enumerable.Repeat(WordsOf("setbit none 8000000 1"), 20)]));

    [Theory]
    [InlineData("sunion <set>*2000")]
    [InlineData("sinterstore none <set>*2000")]
    [InlineData("sintercard 2000 <set>*2000")]
    [InlineData("sdiff set <none>*2000")]
    [InlineData("zunion 2000 <zset>*2000")]
    [InlineData("zinter 2000 <zset>*2000")]
    [InlineData("zdiff 2001 zset <none>*2000")]
    [InlineData("bitop or none <bits>*2000")]
    [InlineData("pfcount <hll>*5000")]
    public void A_command_that_repeats_its_work_ends_at_its_deadline(string request)
    {
        _time.Races = true;
        AssertError(TimeIsUp, Run(request));
    }

    [Fact]
    public void A_sort_ends_at_its_deadline_while_it_compares()
    {
        Run("rpush none <bits>*20");
        _time.Races = true;
        AssertError(TimeIsUp, Run("sort none by * alpha"));
    }

    [Fact]
    public void A_transaction_whose_time_is_up_has_done_nothing()
    {
        var changes = _keys.Journal.Count;
        _time.Races = true;
        AssertError(TimeIsUp, _keys.RunAll([.. Enumerable.Repeat(WordsOf("rpush list x"), 100)]));
        Assert.Equal(changes, _keys.Journal.Count);
    }

    [Fact]
    public void A_short_command_runs_although_it_begins_after_its_deadline()
    {
        var keys = new Keyspace(_keys.Now, _keys.Random, new KeyspaceLimits(1, 1)) { Until = (-1, _time) };
        keys.Open(new OpenKey("none", default));
        _time.Races = true;
        Assert.Equal("[0 0]", Asking.Text(keys.RunAll([WordsOf("llen none"), WordsOf("llen none")])));
    }

    [Fact]
    public void A_pattern_that_nearly_matches_everywhere_is_refused_and_a_plain_one_is_not()
    {
        var name = new string('a', 1_000_000);
        Run($"sadd none {name}");
        AssertError("ERR The pattern takes too long", Run($"sscan none 0 match *{name[..500_000]}b"));
        Assert.Equal($"[0 [{name}]]", Asking.Text(Run($"sscan none 0 match {name[..500_000]}*[a-z]?a")));
    }

    [Fact]
    public async Task Reads_that_are_gathered_end_at_the_limit()
    {
        var value = new Reply.Bulk(new byte[8 << 20]);
        var reads = 0;
        var many = new OrderedReads(1000, _ =>
        {
            reads++;
            return new(value);
        });
        AssertError("ERR The result would take more than 20 MiB", await many.WholeAsync([], new ReplyLimit(20 << 20)));
        Assert.InRange(reads, 3, 16);
    }

    [Fact]
    public async Task A_read_of_streams_in_several_slots_ends_at_the_limit()
    {
        Run("xadd 0 1-1 a b");
        var runner = new CountingRunner(_keys);
        AssertError(
            TooLarge,
            await ReadCommands.InTurnAsync(runner, WordsOf("xread streams <stream 0>*50 <0>*100"), new ReplyLimit(1 << 20))
        );
        Assert.Equal(5, runner.Requests); // every other reply takes 490 KB
    }

    [Fact]
    public async Task A_group_that_reads_streams_in_several_slots_gets_what_was_delivered_before_the_limit()
    {
        foreach (var key in Enumerable.Range(0, 5))
        {
            Run($"xadd {key} 1-1 <a b>*5000");
            Run($"xgroup create {key} g 0");
        }

        var request = WordsOf("xreadgroup group g c streams 0 1 2 3 4 > > > > >");
        var reply = await ReadCommands.InTurnAsync(new CountingRunner(_keys), request, new ReplyLimit(1 << 20));
        Assert.Equal(3, Assert.IsType<Reply.Array>(Assert.IsType<Reply.Either>(reply).InVersion2).Items.Count);
        Assert.Equal("11100", string.Concat(Enumerable.Range(0, 5).Select(key => Asking.Text(Run($"xpending {key} g"))[1])));
    }

    private static void AssertError(string beginning, Reply reply) =>
        Assert.StartsWith(beginning, Assert.IsType<Reply.Error>(reply).Text, StringComparison.Ordinal);

    // "<a b>*2" stands for "a b a b".
    private static WordList WordsOf(string request) =>
        Asking.WordsOf(
            Repetition()
                .Replace(request, static match =>
                    string.Join(' ', Enumerable.Repeat(match.Groups[1].Value, int.Parse(match.Groups[2].Value, provider: null)))
                )
        );

    [GeneratedRegex(@"<([^>]+)>\*(\d+)")]
    private static partial Regex Repetition();

    private Reply Run(string request) => _keys.Run(WordsOf(request));

    private sealed class CountingRunner(Keyspace keys) : ICommandRunner
    {
        public int Requests { get; private set; }

        public ValueTask<Reply> RunAsync(Words request)
        {
            Requests++;
            return new(keys.Run(request));
        }
    }

    // Once it races, a tenth of a second passes whenever somebody looks.
    private sealed class RacingTime : TimeProvider
    {
        private long _now;

        public bool Races { get; set; }

        public override long TimestampFrequency => 10;

        public override long GetTimestamp() => Races ? ++_now : _now;
    }
}
