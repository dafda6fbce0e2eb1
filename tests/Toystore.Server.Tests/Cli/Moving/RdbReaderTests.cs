using System.Text.RegularExpressions;
using Toystore.Cli.Moving;
using Toystore.Cli.Moving.Rdb;
using Toystore.Commands.Rdb;
using static Toystore.Tests.Cli.Moving.MovedKeys;

namespace Toystore.Tests.Cli.Moving;

/// <summary>Records that are put together by hand: those that Redis 7.0 does not write, too.</summary>
public sealed class RdbReaderTests
{
    private const string Id = "0000000000000005 0000000000000001";
    private const string Ziplist = "<14000000 0d000000 0200 00 01'a' 03 d0 70110100 ff>";
    private const string Node = $"01 <{Id}> <1e000000 0a00 0101 0001 0101 81'f'02 0001 0201 0201 dfff02 81'v'02 0401 ff>";

    // SAVE of Redis 8.8.0: the arrays a and b, the vector set vs, a hash h whose field a expires, a stream i with XADD IDMP, and a stream s
    // of whose two pending entries XNACK has released the first.
    private const string OfRedis8 = """
        UkVESVMwMDE0+glyZWRpcy12ZXIFOC44LjD6CnJlZGlzLWJpdHPAQPoFY3RpbWXCcbE0a/oIdXNlZC1tZW3C0AoSAPoIYW9mLWJhc2XAAP4A+wYAGwFpARAAAAGixdUd
        TAAAAAAAAAAAHR0AAAAKAAEBAAEBAYFmAgABAgEAAQABgXYCBAH/AYEAAAGixdUdTACBAAABosXVHUwAAAABAEBkQGQBAnAxAQNpZDGBAAABosXVHUwAAQAZAWh72MMs
        uwMAAB8fAAAABgCBYQKBYgL0e9jDLLsDAAAJgWMCgWQCAAH/HAFiAgEBAAMBeAEDAXkHAnZzgb3nLaK7HrQAAgICAQJQAQIABQFlBQI/fwIGAgECgAEAAAACAAIgAgAC
        gT9k+S5ADxu9ABsBcwEQAAAAAAAAAAEAAAAAAAAAASgoAAAADwACAQABAQGBZgIAAQIBAAEAAYF2AgQBAgEBAQABgXYCBAH/AgIBAQEAAAIBAWcCAQICAAAAAAAAAAEA
        AAAAAAAAAQAAAAAAAAAAAQAAAAAAAAACAAAAAAAAAAFWGtXFogEAAAEBAWNWGtXFogEAAFYa1cWiAQAAAQAAAAAAAAACAAAAAAAAAAEBAAAAAAAAAAEAAAAAAAAAAUBk
        QGQAAAAcAWEEAAMDBWhlbGxvBAEMAAAAAAAAAAUCAAAAAAAA+D8GABlhLW11Y2gtbG9uZ2VyLXN0cmluZy1oZXJl/xVyo/3N3fUY
        """;

    // SAVE of Valkey 9.1.0, with the same hash.
    private const string OfValkey9 = """
        VkFMS0VZMDgw+gp2YWxrZXktdmVyBTkuMS4w+gpyZWRpcy1iaXRzwED6BWN0aW1lwnGxNGv6CHVzZWQtbWVtwqAREQD6CGFvZi1iYXNlwAD+APsBABYBaAIBYQFie9jD
        LLsDAAABYwFk////////////b4KGTJ56x+Y=
        """;

    private static readonly (string Record, string Key)[] Records =
    [
        ("00 <'k'> c0 fe", "k: -2"),
        ("00 c1 0001 c2 00000080", "256: -2147483648"),
        ("00 <'k'> c3 06 0e 01'ab' e00301", "k: ababababababab"),
        ("fd 00943577 00 <'k'> 4001'v'", "k: v until 2000000000000"),
        ("fc 0100000000010000 f8 05 f9 07 00 <'k'> 8000000001'v'", "k: v until 1099511627777"),
        ("fa <'redis-ver'> <'9'> fb 01 00 f4 01 02 03 01 <'k'> 02 <'a'> c0 07", "k: List =a =7"),
        ("02 <'k'> 01 <'a'>", "k: Set a"),
        ("03 <'k'> 03 <'a'> <'1.5'> <'b'> fe <'c'> ff", "k: SortedSet a@1.5 b@Infinity c@-Infinity"),
        ("04 <'k'> 01 <'a'> <'b'>", "k: Hash a=b"),
        ("05 <'k'> 01 <'a'> 000000000000f83f", "k: SortedSet a@1.5"),
        ("09 <'k'> <02 01'a' 01 02 'b' 0000 fe01000000'c' 01 00 'd' ff>", "k: Hash a=b c=d"),
        (
            "0a <'k'> <32000000 00000000 0700 00f1 02fefe 03c00080 04f0ffff7f 05e00000000001000000 fe0a000000 4001'a' 08 8000000001'b' ff>",
            "k: List =0 =-2 =-32768 =8388607 =4294967296 =a =b"
        ),
        ("0b <'k'> <02000000 02000000 ffff 0100>", "k: Set -1 1"),
        ($"0c <'k'> {Ziplist}", "k: SortedSet a@70000"),
        ($"0d <'k'> {Ziplist}", "k: Hash a=70000"),
        ($"0e <'k'> 02 {Ziplist} {Ziplist}", "k: List =a =70000 =a =70000"),
        ($"0f <'k'> {Node} 01 07 00 01 <'g'> 07 00 00 00", "k: Stream 7-0(f=v) last 7-0 deleted 0-0 added 1 g 7-0 -1  "),
        ("10 <'k'> <0f000000 0200 81'a'02 f2ffffff04 ff>", "k: Hash a=-1"),
        ("11 <'k'> <0f000000 ffff 81'a'02 83'inf'04 ff>", "k: SortedSet a@Infinity"),
        ("12 <'k'> 02 01 <'plain'> 02 <0b000000 0100 e001'a'03 ff>", "k: List =plain =a"),
        ("14 <'k'> <0e000000 0100 f001000000'a'06 ff>", "k: Set a"),
        (
            $"15 <'k'> {Node} 01 0700 0700 0102 09 01 <'g'> 0700 04 01 {Id} 0800000000000000 02 01 <'c'> 0900000000000000 0a00000000000000 01 {Id}",
            "k: Stream 7-0(f=v) last 7-0 deleted 1-2 added 9 g 7-0 4 c@9 5-1:c@8x2"
        ),
        ($"1a <'k'> {Node} 01 0700 0700 0000 01 00 4064 4064 00 00 00", "k: Stream 7-0(f=v) last 7-0 deleted 0-0 added 1 "),
        (
            $"1b <'k'> {Node} 01 0700 0700 0000 01 01 <'g'> 0700 01 01 {Id} 0000000000000000 02 00 01 {Id} 4064 4064 00 00 00",
            "k: Stream 7-0(f=v) last 7-0 deleted 0-0 added 1 g 7-0 1  5-1:@0x2"
        ),
        ("18 <'k'> 0000000000000000 01 00 <'a'> <'b'>", "k: Hash a=b"),
        ("19 <'k'> 0000000000000000 <0f000000 0300 81'a'02 81'b'02 0001 ff>", "k: Hash a=b"),
    ];

    private static readonly (string Record, string Name, string Reason)[] Lacking =
    [
        ("f5 <'#!lua name=carts' 0a 'code'>", "carts", "no functions"),
        ("f6 <'old'> <'LUA'> 01 <'about'> <'code'>", "old", "no functions"),
        ("f7 81 45e25238df912c03 02 02 05 <'x'> 00", "ReJSON-RL", "no modules"),
        ("07 <'json'> 81 45e25238df912c03 0101 0202 03 00000000 04 0000000000000000 05 <'x'> 00", "json", "no type ReJSON-RL"),
        ("1c <'a'> 02 01 01 00 03 <'x'> 01 01 0c00000000000000", "a", "no type array"),
        ("f3 01 01020304 02 07 05 <'x'> 00 00 <'tagged'> <'v'>", "tagged", "modules attached"),
        ("fe 03 02 <'other'> 01 <'a'> fe 00", "other", "only database 0 was chosen"),
    ];

    private static readonly byte[] Whole = FileOf(
        string.Join(' ', Records.Select(each => each.Record).Concat(Lacking.Select(each => each.Record)))
    );

    [Fact]
    public void The_checksum_is_that_of_Redis() => Assert.Equal(0xe9c6d914c4b8d9ca, Crc64.Add(0, "123456789"u8));

    [Fact]
    public async Task Every_encoding_is_read()
    {
        foreach (var (record, key) in Records)
        {
            var report = new MoveReport();
            Assert.Equal([key], await ReadAsync(FileOf(record), "dump.rdb", report));
            Assert.Empty(report.LeftOut.Concat(report.Remarks));
        }
    }

    [Fact]
    public async Task An_unsupported_type_is_named_once_and_the_next_key_is_read()
    {
        foreach (var (record, name, reason) in Lacking)
        {
            var report = new MoveReport();
            var store = new InMemoryToystore();
            var parts = new FileSource("dump", new DatabaseChoice(Only: 0), report).ReadAsync(
                new MemoryStream(FileOf($"{record} 00 <'next'> <'v'>")),
                Token
            );
            await MoveAsync(await parts.ToListAsync(Token), ClusterSinkTests.SinkOf(store, report), report);
            var lost = Assert.Single(report.LeftOut);
            Assert.Equal((1, name), (lost.Count, Assert.Single(lost.Names)));
            Assert.Contains(reason, lost.Reason, StringComparison.Ordinal);
            Assert.IsType<ReadOutcome.Found>(await store.GetAsync("next", null, Token));
        }
    }

    [Fact]
    public async Task Another_database_can_be_chosen() =>
        Assert.Equal(["b: 2"], await ReadAsync(FileOf("00 <'a'> <'1'> fe 03 00 <'b'> <'2'>"), "dump.rdb", choice: new(Only: 3)));

    [Theory]
    [InlineData("16 <'h'> 01 09 <'a'> <'b'>")]
    [InlineData("19 <'h'> 0900000000000000 <0f000000 0300 81'a'02 81'b'02 0901 ff>")]
    public async Task Fields_keep_their_expiries(string record) =>
        Assert.Equal(["h: Hash a=b until 9"], await ReadAsync(FileOf(record), "dump.rdb"));

    [Fact]
    public async Task Keys_stay_in_their_databases() =>
        Assert.Equal(["a: 1", "b in 3: 2"], await ReadAsync(FileOf("00 <'a'> <'1'> fe 03 00 <'b'> <'2'>"), "dump.rdb"));

    [Fact]
    public async Task A_file_without_a_checksum_is_read_and_that_is_said()
    {
        var report = new MoveReport();
        Assert.Equal(["k: v"], await ReadAsync(BytesOf("'REDIS0001' fe00 00 <'k'> <'v'> ff"), "dump.rdb", report));
        Assert.Single(report.Remarks);
    }

    [Fact]
    public async Task A_file_of_Redis_8_is_read_and_its_new_types_are_named()
    {
        var report = new MoveReport();
        Assert.Equal(
            [
                "a: Toystore has no type array.",
                "b: Toystore has no type array.",
                "h: Hash a=b until 4102444800123 c=d",
                "i: Stream 1798615407948-0(f=v) last 1798615407948-0 deleted 0-0 added 1 ",
                "s: Stream 1-1(f=v) 2-1(f=v) last 2-1 deleted 0-0 added 2 g 2-1 2 c@1798615407190 2-1:c@1798615407190x1 1-1:@0x1",
                "vs: Toystore has no type vectorset.",
            ],
            (await ReadAsync(Convert.FromBase64String(OfRedis8), "dump.rdb", report)).Order(StringComparer.Ordinal)
        );
        Assert.Empty(report.LeftOut);
        Assert.Equal(["i"], Assert.Single(report.Remarks).Names);
    }

    [Fact]
    public async Task A_file_of_Valkey_9_is_read_with_its_own_form_of_a_hash()
    {
        var report = new MoveReport();
        Assert.Equal(["h: Hash a=b until 4102444800123 c=d"], await ReadAsync(Convert.FromBase64String(OfValkey9), "dump", report));
        Assert.Empty(report.LeftOut);
        Assert.Empty(report.Remarks);
    }

    [Theory]
    [InlineData("REDIS0015")]
    [InlineData("VALKEY081")]
    public async Task A_later_version_without_new_records_is_read_with_a_note(string header)
    {
        var report = new MoveReport();
        Assert.Equal(["k: v"], await ReadAsync(FileOf("00 <'k'> <'v'>", header), "dump", report));
        Assert.Contains("newer than this Toystore", Assert.Single(report.Remarks).Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_mark_that_redis_cli_leaves_after_a_file_in_a_pipe_is_ignored() =>
        Assert.Equal(["k: v"], await ReadAsync([.. FileOf("00 <'k'> <'v'>"), .. Bytes("5d455c34f443517f7a5e0cfcb4be76a6b9b46073")], "-"));

    [Fact]
    public async Task A_value_that_no_cluster_takes_is_skipped_without_unpacking_it()
    {
        byte[] file =
        [
            .. BytesOf("'REDIS0004' 00 <'k'> c3 80 00100000 80 04000001"),
            .. new byte[1 << 20],
            .. BytesOf("00 <'next'> <'v'> ff"),
        ];
        Assert.Equal(["k: The value has more than 64 MiB, which no cluster accepts.", "next: v"], await ReadAsync(file, "dump.rdb"));
    }

    [Theory]
    [InlineData("'REDIS0015' 1d <'cart'> 00 ff", "at byte 9: The key cart has the unknown type 29")]
    [InlineData("'VALKEY081' 17 <'cart'> 00 ff", "at byte 9: The key cart has the unknown type 23")]
    [InlineData("'VALKEY080' f3 <'job'> 01 00 09 ff", "at byte 9: Valkey wrote this file while")]
    [InlineData("'REDIS0010' fa <'aof-base'> c001 00 <'k'> <'v'> ff", "at byte 9: This is the base of append-only files")]
    [InlineData("'REDISXXXX' ff", "at byte 0: An RDB file begins")]
    [InlineData("'REDIS0004' 00 <'k'> <'v'> 63", "at byte 14: No record that Toystore knows begins with 99")]
    [InlineData("'REDIS0004' 00 <'k'> 80 7fffffff 'v' ff", "at byte 12: The file ends at byte 19")]
    [InlineData("'REDIS0004' 00 <'k'> c3 01 80 1fffffff 00 ff", "at byte 12: The length of a compressed")]
    [InlineData("'REDIS0004' 03 <'k'> 01 <'a'> fd ff", "at byte 15: A score is not a number")]
    [InlineData("'REDIS0009' 00 <'k'> <'v'> ff 0100000000000000", "at byte 15: The checksum")]
    [InlineData(
        "'REDIS0004' 00 <'k'> <'v'> ff '*2'",
        "at byte 15: The RDB file ends here, but is followed by 2 bytes. They are the commands"
    )]
    public async Task A_refusal_names_the_place_and_comes_before_the_first_key(string file, string problem)
    {
        await using var parts = new FileSource("x.rdb", DatabaseChoice.All, new())
            .ReadAsync(new MemoryStream(BytesOf(file)), Token)
            .GetAsyncEnumerator(Token);
        var refusal = await Assert.ThrowsAsync<MoveStoppedException>(async () => await parts.MoveNextAsync());
        Assert.StartsWith($"x.rdb, {problem}", refusal.Message, StringComparison.Ordinal);
        Assert.EndsWith("Nothing was imported.", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_file_that_is_cut_anywhere_is_refused()
    {
        Assert.False(IsRefused(Whole));
        Assert.All(Enumerable.Range(0, Whole.Length), length => Assert.True(IsRefused(Whole[..length])));
    }

    [Fact]
    public void A_file_with_any_byte_changed_is_refused()
    {
        var random = new Random(1);
        for (var at = 0; at < Whole.Length; at++)
        {
            foreach (var changed in (int[])[Whole[at] ^ 1, Whole[at] ^ 0x80, Whole[at] ^ 0xFF, 0x80, 0x81, 0xC3, random.Next(256)])
            {
                var file = Whole.ToArray();
                file[at] = (byte)changed;
                Assert.True(changed == Whole[at] || IsRefused(file), $"byte {at} as {changed}");
            }
        }
    }

    [Fact]
    public void A_large_collection_is_read_page_by_page()
    {
        using var file = new MemoryStream([.. BytesOf("'REDIS0004' 01 <'k'> 80 00100000"), .. new byte[1 << 20], 0xFF]);
        var first = Assert.IsType<KeyPart.Page>(new RdbReader(file, DatabaseChoice.All, new MoveReport()).Read().First());
        Assert.Equal((1000, false), (first.Elements.Count, first.IsLast));
        Assert.InRange(file.Position, 1000, 1100);
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    // Any exception but the refusal fails the test, and so does a large allocation.
    private static bool IsRefused(byte[] file)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        var problem = Record.Exception(() => new RdbReader(new MemoryStream(file), DatabaseChoice.All, new MoveReport()).Read().Count());
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 1 << 20);
        Assert.True(
            problem is null || (problem is InvalidDataException && problem.Message.StartsWith("at byte ", StringComparison.Ordinal)),
            $"{problem}"
        );
        return problem is not null;
    }

    private static byte[] FileOf(string records, string header = "REDIS0014")
    {
        var bytes = BytesOf($"'{header}' {records} ff");
        return [.. bytes, .. BitConverter.GetBytes(Crc64.Add(0, bytes))];
    }

    // Hexadecimal digits, 'text', and <a string of up to 63 bytes>, which gets its length.
    private static byte[] BytesOf(string notation)
    {
#pragma warning disable SYSLIB1045 // two short patterns of a test
        var digits = Regex.Replace(notation, "'([^']*)'| ", text => Convert.ToHexString(Bytes(text.Groups[1].Value)));
        return Convert.FromHexString(Regex.Replace(digits, "<([^>]*)>", text => $"{text.Groups[1].Length / 2:x2}{text.Groups[1]}"));
#pragma warning restore SYSLIB1045 // the end of them
    }
}
