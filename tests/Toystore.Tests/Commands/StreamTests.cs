using System.Text;
using Toystore.Commands;
using Toystore.Core;

namespace Toystore.Tests.Commands;

/// <summary>Streams in states that Redis never has, and what they store. The clock stands at 1,000 ms.</summary>
public sealed class StreamTests
{
    [Fact]
    public void The_stored_bytes_are_those_of_the_documentation()
    {
        var side = new Side("xadd s 1-2 a b", $"xadd s 3-4 f {new string('v', 130)}", "xdel s 1-2", "xgroup create s g 0");
        side.Run("xreadgroup group g c streams s >");

        var id = Number(3) + Number(4);
        var now = Number(1000);
        string[] expected =
        [
            $"63016763={now}",
            $"65{id}{Convert.ToHexString(side.Elements[1].Name.Span[^8..])}=01668201{string.Concat(Enumerable.Repeat("76", 130))}",
            $"66={id}{Number(1)}{Number(2)}{Number(1)}",
            $"6767={id}{Number(2)}",
            $"700167{id}={now}{Number(1)}0163",
        ];
        Assert.Equal(
            expected,
            side.Elements.Select(each => $"{Convert.ToHexString(each.Name.Span)}={Convert.ToHexString(each.Value.Span)}")
        );

        static string Number(long number) => $"{number:X16}";
    }

    [Theory]
    [InlineData("xclaim s g c 0 1-1")]
    [InlineData("xautoclaim s g c 0 0")]
    [InlineData("xreadgroup group g c streams s 0")]
    public void The_number_of_deliveries_stops_at_the_largest(string delivery)
    {
        var side = new Side("xadd s 1-1 a b", "xgroup create s g 0", $"xclaim s g c 0 1-1 force retrycount {long.MaxValue - 1}");
        for (var count = 0; count < 2; count++)
        {
            side.Run(delivery);
            Assert.Equal($"[[1-1 c 0 {long.MaxValue}]]", side.Run("xpending s g - + 1"));
        }
    }

    [Fact]
    public void An_ID_from_the_clock_goes_on_from_the_last_if_the_clock_is_behind()
    {
        var side = new Side();

        Assert.Equal("1000-0", side.Run("xadd s * n 1"));
        Assert.Equal("1000-1", side.Run("xadd s * n 2"));
        side.Run($"xsetid s 2000-{ulong.MaxValue}");
        Assert.Equal("2001-0", side.Run("xadd s * n 3"));
    }

    [Theory]
    [InlineData("xadd s * f v", false)]
    [InlineData("xadd s nomkstream maxlen ~ 5 limit 9 * f v", false)]
    [InlineData("xadd s maxlen x * f v", false)]
    [InlineData("xadd s 5-* f *", true)]
    [InlineData("xadd s minid 3 5-1 * v", true)]
    public void Adding_is_atomic_if_the_client_names_the_ID(string request, bool isAtomic) =>
        Assert.Equal(isAtomic, StoreCommands.Find("xadd"u8)!.IsAtomic(Words.Of(request.Split(' '))));

    [Fact]
    public void Entries_that_two_sides_gave_one_ID_are_both_kept() =>
        Assert.Contains(
            Twins().Run("xrange s 1000-0 1000-0"),
            (string[])["[[1000-0 [side left]] [1000-0 [side right]]]", "[[1000-0 [side right]] [1000-0 [side left]]]"]
        );

    [Theory]
    [InlineData("xrange s (1-0 + count 1")]
    [InlineData("xrevrange s (2000-0 - count 1")]
    [InlineData("xread count 1 streams s 1-0")]
    [InlineData("xreadgroup group g c count 1 streams s >")]
    [InlineData("xclaim s g c 0 1000-0 force")]
    public void A_page_does_not_end_between_twins(string request)
    {
        var page = Twins().Run(request);

        Assert.Contains("left", page);
        Assert.Contains("right", page);
        Assert.DoesNotContain("alone", page);
    }

    [Fact]
    public void Twins_are_pending_and_acknowledged_as_one()
    {
        var side = Twins();
        var delivered = side.Run("xreadgroup group g c count 1 streams s >");

        Assert.Equal("[1 1000-0 1000-0 [[c 1]]]", side.Run("xpending s g"));
        Assert.Equal(delivered, side.Run("xreadgroup group g c count 1 streams s 0"));
        Assert.Equal("1", side.Run("xack s g 1000-0"));
        Assert.Equal("[[s []]]", side.Run("xreadgroup group g c streams s 0"));
    }

    [Fact]
    public void Twins_are_deleted_as_one()
    {
        var side = Twins();

        Assert.Equal("1", side.Run("xdel s 1000-0"));
        Assert.Equal("2", side.Run("xlen s"));
        Assert.Contains("entries-added 4", side.Run("xinfo stream s"));
    }

    [Fact]
    public void Figures_that_are_behind_the_entries_do_not_lower_the_last_ID()
    {
        var side = new Side("xadd s 1-0 n 1").Merged(["xadd s 5000-0 n 2"], ["xtrim s maxlen 0"]);

        Assert.Contains("last-generated-id 5000-0 max-deleted-entry-id 0-0 entries-added 2", side.Run("xinfo stream s"));
        Assert.Equal("5000-1", side.Run("xadd s * n 3"));
    }

    [Fact]
    public void A_side_that_never_saw_the_stream_leaves_its_figures_alone()
    {
        var side = new Side().Merged(["xadd s 5000-0 n 1", "xdel s 5000-0"], ["xadd s * n 2"]);

        Assert.Contains("last-generated-id 5000-0 max-deleted-entry-id 5000-0 entries-added 2", side.Run("xinfo stream s"));
    }

    [Fact]
    public void A_group_skips_an_entry_merged_before_its_position_until_it_is_moved_back()
    {
        var side = new Side("xgroup create s g 0 mkstream").Merged(
            ["xadd s 2000-0 n 1", "xreadgroup group g c streams s >"],
            ["xadd s * n 2"]
        );

        Assert.Equal("nil", side.Run("xreadgroup group g c streams s >"));
        Assert.EndsWith("lag 1]]", side.Run("xinfo groups s"));
        side.Run("xgroup setid s g 999");
        Assert.Equal("[[s [[1000-0 [n 2]] [2000-0 [n 1]]]]]", side.Run("xreadgroup group g c streams s >"));
    }

    [Fact]
    public void Lag_is_not_negative_when_a_merge_has_lost_count_of_removals()
    {
        var side = new Side("xadd s 1-0 n 1", "xadd s 2-0 n 2", "xgroup create s g 0").Merged(
            ["xadd s 3-0 n 3", "xreadgroup group g c streams s >", "xtrim s maxlen 0"],
            ["xtrim s maxlen 1"]
        );

        Assert.EndsWith("entries-read 3 lag 0]]", side.Run("xinfo groups s"));
    }

    [Fact]
    public void A_new_group_does_not_inherit_what_a_merge_left_of_an_old_one()
    {
        var side = new Side("xadd s 1-0 n 1", "xgroup create s g 0").Merged(["xclaim s g c 0 1-0 force"], ["del s"]);

        Assert.Equal("[]", side.Run("xinfo groups s"));
        Assert.StartsWith("NOGROUP", side.Run("xpending s g"));
        side.Run("xgroup create s g 0");
        Assert.StartsWith("[[name g consumers 0 pending 0 ", side.Run("xinfo groups s"));
    }

    [Fact]
    public void A_pending_entry_whose_consumer_was_removed_can_be_found_and_claimed()
    {
        var side = new Side("xadd s 1-0 n 1", "xgroup create s g 0", "xreadgroup group g gone streams s >");
        side.Stream.Remove("c\u0001ggone"u8);

        Assert.Equal("[]", side.Run("xinfo consumers s g"));
        Assert.Equal("[1 1-0 1-0 [[gone 1]]]", side.Run("xpending s g"));
        Assert.Equal("[0-0 [[1-0 [n 1]]] []]", side.Run("xautoclaim s g other 0 0"));
    }

    [Fact]
    public void Elements_that_are_cut_short_or_of_unknown_kinds_fail_no_command()
    {
        var whole = new Side("xadd s 1-0 n 1", "xadd s 2-0 n 2", "xadd s 3-0 n 3", "xdel s 3-0", "xgroup create s g 0");
        whole.Run("xreadgroup group g c count 1 streams s >");
        var damaged =
            from element in whole.Elements
            from cut in Enumerable.Range(0, element.Length)
            from fill in (byte[][])
                [
                    [],
                    [255, 255, 255, 255, 255, 255],
                ]
            select cut < element.Name.Length
                ? Element.Of([.. element.Name.Span[..cut], .. fill], element.Value.Span)
                : Element.Of(element.Name.Span, [.. element.Value.Span[..(cut - element.Name.Length)], .. fill]);
        string[] requests =
        [
            "xinfo stream s full",
            "xinfo consumers s g",
            "xrevrange s + -",
            "xpending s g",
            "xpending s g - + 9 c",
            "xreadgroup group g c streams s s 0 >",
            "xautoclaim s g d 0 0",
            "xgroup delconsumer s g d",
            "xtrim s minid 9",
        ];

        foreach (var element in damaged)
        {
            var side = whole.Merged([], []);
            side.Stream.Put(element.Name.Span, element.Value.Span);
            Assert.All(requests, request => Assert.DoesNotMatch("^[A-Z]+ ", side.Run(request)));
        }
    }

    [Theory]
    [InlineData(1, "maxlen ~ 151", 0)]
    [InlineData(1, "maxlen ~ 150", 100)]
    [InlineData(1, "maxlen ~ 0", 250)]
    [InlineData(1, "maxlen ~ 0 limit 199", 100)]
    [InlineData(1, "minid ~ 1000-230", 200)]
    [InlineData(2048, "maxlen ~ 245", 4)]
    public void Approximate_trimming_removes_whole_blocks(int valueBytes, string options, int removed) =>
        Assert.Equal(
            $"{removed}",
            new Side([.. Enumerable.Repeat($"xadd s * f {new string('v', valueBytes)}", 250)]).Run($"xtrim s {options}")
        );

    [Theory]
    [InlineData("xadd s * n 2", 1)]
    [InlineData("xreadgroup group g new streams s >", 1)]
    [InlineData("xreadgroup group g c streams s >", 0)]
    [InlineData("xautoclaim s g c 5 0", 0)]
    [InlineData("xtrim s maxlen 1", 0)]
    public void A_command_writes_no_more_than_it_must(string request, int writes)
    {
        var side = new Side("xadd s 1-0 n 1", "xgroup create s g 0", "xreadgroup group g c streams s >");
        var before = side.Keys.Journal.Count;

        side.Run(request);

        Assert.Equal(writes, side.Keys.Journal.Count - before);
    }

    private static Side Twins() =>
        new Side("xadd s 1-0 is alone", "xgroup create s g $").Merged(
            ["xadd s * side left", "xadd s 2000-0 is alone"],
            ["xadd s * side right"]
        );

    /// <summary>The key <c>s</c> as one side of a partition has it.</summary>
    private sealed class Side
    {
        private static readonly Key Name = Words.Of("s").Key(0);

        public Side(params string[] requests)
            : this(seed: 0, [], requests) { }

        private Side(int seed, IEnumerable<Element> elements, string[] requests)
        {
            var stream = new Collection(KeyType.Stream);
            elements.ToList().ForEach(element => stream.Replace(stream.Find(element.Name.Span), element));
            Keys = new Keyspace(
                DateTimeOffset.FromUnixTimeMilliseconds(1000),
                new NodeRandom(new Random(seed)),
                new KeyspaceLimits(1 << 20, 1 << 30)
            );
            Keys.Open(new OpenKey(Name, new KeyContent(stream, expiresAt: null)));
            Assert.All(requests, request => Assert.IsNotType<Reply.Error>(Keys.Run(Words.Of(request.Split(' ')))));
        }

        public Keyspace Keys { get; }

        public Collection Stream => Keys.Find(Name, KeyType.Stream)!;

        public List<Element> Elements => [.. (Keys.Find(Name, KeyType.Stream)?.All ?? []).Order(Element.ByName)];

        public string Run(string request) => Shown(Keys.Run(Words.Of(request.Split(' '))));

        /// <summary>Runs requests on two copies, and merges these: a write wins over a removal and over an earlier write.</summary>
        public Side Merged(string[] earlier, string[] later)
        {
            var first = new Side(seed: 1, Elements, earlier).Elements;
            var second = new Side(seed: 2, Elements, later).Elements;
            return new Side(seed: 3, [.. first.Intersect(second), .. first.Except(Elements), .. second.Except(Elements)], []);
        }

        private static string Shown(Reply reply) =>
            reply switch
            {
                Reply.Bulk(var bytes) => Encoding.Latin1.GetString(bytes.Span),
                Reply.Integer(var number) => $"{number}",
                Reply.Simple(var text) => text,
                Reply.Error(var text) => text,
                Reply.Array(var items) => $"[{string.Join(' ', items.Select(Shown))}]",
                Reply.Map(var items) => Shown(new Reply.Array(items)),
                Reply.Either(var inVersion2, _) => Shown(inVersion2),
                Reply.Null or Reply.NullArray => "nil",
                _ => throw new InvalidOperationException($"No command for streams replies with {reply}."),
            };
    }
}
