using System.Text;
using Toystore.Cli.Moving;
using Toystore.Cli.Moving.Lines;
using Toystore.Cli.Moving.Rdb;
using Toystore.Commands.Streams;
using static Toystore.Tests.Cli.Moving.MovedKeys;

namespace Toystore.Tests.Cli.Moving;

/// <summary>RDB files and lines of JSON, written and read again.</summary>
public sealed class FileSinkTests : IDisposable
{
    private static readonly KeyPart.Values Siblings = new(
        Bytes("cart"),
        [new Value(Bytes("eggs"), "text/plain", Later), new Value(Bytes("\u00ff")) { ContentEncoding = "gzip" }]
    );

    private readonly string _directory = Directory.CreateTempSubdirectory("toystore-test-").FullName;
    private readonly MoveReport _report = new();

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("keys.rdb", 3)]
    [InlineData("keys.rdb", 2100)]
    [InlineData("keys.jsonl", 3)]
    [InlineData("keys.jsonl", 2100)]
    public async Task An_exported_file_reads_back_the_same(string name, int size)
    {
        Assert.Equal(Show(All(size)), await ReadAsync(await WriteAsync(name, All(size)), name));
        Assert.Equal(7, _report.Tally.Moved);
    }

    [Theory]
    [InlineData("keys.rdb")]
    [InlineData("valkey.rdb")]
    [InlineData("keys.jsonl")]
    public async Task Databases_and_the_expiries_of_fields_are_written_and_read(string name)
    {
        // The field that expires is on the second page.
        var fields = Enumerable
            .Range(0, 1200)
            .Select(n => CollectionElement.Field($"f{n}", "v") with { ExpiresAt = n == 1100 ? Later : null });
        List<KeyPart> parts =
        [
            .. Collection("hash", CollectionType.Hash, fields).Select(part => part with { Database = 15 }),
            new KeyPart.Values(Bytes("hash"), [new Value(Bytes("v"))]),
        ];
        Assert.Equal(Show(parts), await ReadAsync(await WriteAsync(name, parts), name));
    }

    [Theory]
    [InlineData("keys.rdb")]
    [InlineData("keys.jsonl")]
    public async Task A_collection_that_breaks_off_is_named_and_not_in_the_file(string name)
    {
        var first = All(1001)[1];
        var broken = new KeyPart.Broken(Bytes("hash"), "Gone.");
        Assert.Equal(Show([.. All(1), .. All(2)]), await ReadAsync(await WriteAsync(name, [.. All(1), first, broken, .. All(2)]), name));
        Assert.Equal(["hash"], Assert.Single(_report.LeftOut).Names);
    }

    // The expected value has the layout of a DUMP by Valkey 9.1: the count, then the name, value and expiry of each field.
    [Fact]
    public async Task A_file_for_valkey_has_its_header_and_its_encoding_of_expiring_fields()
    {
        var expiring = CollectionElement.Field("a", "b") with { ExpiresAt = DateTimeOffset.FromUnixTimeMilliseconds(0x05A2_CB90_656A) };
        var file = await WriteAsync("valkey.rdb", Collection("h", CollectionType.Hash, [expiring, CollectionElement.Field("c", "d")]));
        Assert.Equal("VALKEY080", Encoding.ASCII.GetString(file[..9]));
        Assert.EndsWith(
            "160168" + "02016101626A6590CBA205000001630164FFFFFFFFFFFFFFFF",
            Convert.ToHexString(file[..^9]),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task In_a_pipe_a_collection_that_breaks_off_says_so()
    {
        using var pipe = new MemoryStream();
        await MoveAsync([All(1001)[1], new KeyPart.Broken(Bytes("hash"), "Gone.")], new LinesSink(pipe, _report), _report);
        Assert.Equal(["hash: The export could not read the whole collection."], await ReadAsync(pipe.ToArray(), "-"));
    }

    [Theory]
    [InlineData("keys.rdb")]
    [InlineData("keys.jsonl")]
    public async Task An_export_that_stops_leaves_the_file_before_it_and_no_other(string name)
    {
        var before = await WriteAsync(name, All(1));
        await Assert.ThrowsAsync<IOException>(() =>
            WriteAsync(name, All(2).Select((part, index) => index < 3 ? part : throw new IOException()))
        );
        Assert.Equal(
            before,
            await File.ReadAllBytesAsync(Assert.Single(Directory.GetFiles(_directory)), TestContext.Current.CancellationToken)
        );
    }

    [Fact]
    public async Task Redis_gets_the_last_of_several_values_and_that_is_counted()
    {
        Assert.Equal(["cart: \u00ff"], await ReadAsync(await WriteAsync("keys.rdb", [Siblings]), "keys.rdb"));
        Assert.Equal(["cart"], _report.LeftOut.SelectMany(lost => lost.Names));
        Assert.Equal(["cart"], _report.Remarks.SelectMany(remark => remark.Names));
    }

    [Fact]
    public async Task Redis_gets_no_member_and_no_ID_twice()
    {
        var members = Enumerable.Range(0, 1001).Select(number => CollectionElement.Member($"{number % 1000}", number));
        var entry = StreamState.EntryOf(new StreamId(1, 0), [CollectionElement.Field("a", "b")]);
        var state = new StreamState(new StreamId(1, 0), default, 2, []);
        var file = await WriteAsync(
            "keys.rdb",
            [.. Collection("z", CollectionType.SortedSet, members), .. Collection("s", CollectionType.Stream, [entry, entry], state)]
        );
        Assert.Equal(
            Show([
                .. Collection("z", CollectionType.SortedSet, members.Take(1000)),
                .. Collection("s", CollectionType.Stream, [entry], state),
            ]),
            await ReadAsync(file, "keys.rdb")
        );
        Assert.Equal(["s"], Assert.Single(_report.LeftOut).Names);
    }

    [Fact]
    public async Task An_exported_line_has_all_siblings_with_their_type_encoding_and_expiry()
    {
        var file = await WriteAsync("keys.jsonl", [Siblings]);
        Assert.Equal(
            """{"key":"cart","type":"string","values":[{"value":"eggs","contentType":"text/plain","expiresAt":"2100-01-01T00:00:00.123Z"},{"value":{"base64":"/w=="},"contentEncoding":"gzip"}]}"""
                + "\n",
            Encoding.UTF8.GetString(file)
        );
        Assert.Equal(Show([Siblings]), await ReadAsync(file, "keys.jsonl"));
    }

    [Fact]
    public async Task Lines_are_read_despite_reordered_properties_CRLF_and_a_byte_order_mark()
    {
        var value = new string('v', 200_000);
        var text = $$"""
            {"elements": [{"value": "{{value}}"}], "expiresAt": null, "key": "sorted", "type": "list"}

            {"type":"set","key":"late","elements":[{"name":"a"}],"expiresAt":"2100-01-01T01:00:00.123+01:00"}
            """;
        Assert.Equal(
            [$"sorted: List ={value}", "late: Set until 4102444800123 a"],
            await ReadAsync(Encoding.UTF8.GetBytes("\uFEFF" + text.ReplaceLineEndings("\r\n")), "keys.jsonl")
        );
    }

    [Theory]
    [InlineData("""{"key":"k","type":"string","values":[{"value":"v","expires":"never"}]}""", "'expires' is not a known property")]
    [InlineData("""{"key":"k","type":"string","values":[]}""", "at least one value")]
    [InlineData("""{"key":"k","type":"tree","elements":[]}""", "The type must be")]
    [InlineData("""{"key":"k","type":"stream","elements":[{"name":"x","fields":[]}]}""", "An entry needs an ID")]
    [InlineData("""{"type":"set","elements":[]}""", "'key' is missing")]
    [InlineData("""{"key":k}""", "invalid start of a value")]
    public async Task A_wrong_line_is_refused_with_its_number(string line, string problem)
    {
        byte[] file = [.. await WriteAsync("keys.jsonl", [Siblings]), .. Bytes(line)];
        var refusal = await Assert.ThrowsAsync<MoveStoppedException>(() => ReadAsync(file, "keys.jsonl"));
        Assert.StartsWith("keys.jsonl, line 2, after byte ", refusal.Message, StringComparison.Ordinal);
        Assert.Contains(problem, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_line_that_is_cut_is_refused_and_one_that_is_changed_is_read_or_refused()
    {
        var whole = await WriteAsync("keys.jsonl", All(1));
        var random = new Random(1);
        for (var at = 1; at < whole.Length; at++)
        {
            Assert.Equal(whole[at] != '\n' && whole[at - 1] != '\n', IsRefused(whole[..at]));
            var changed = whole.ToArray();
            changed[at] = (byte)random.Next(256);
            IsRefused(changed);
        }

        static bool IsRefused(byte[] file)
        {
            var problem = Record.Exception(() => new LinesReader(new MemoryStream(file), 1 << 20).Read().Count());
            Assert.True(problem is null or InvalidDataException, $"{problem}");
            return problem is not null;
        }
    }

    private async Task<byte[]> WriteAsync(string name, IEnumerable<KeyPart> parts)
    {
        var path = Path.Combine(_directory, name);
        IKeySink sink = name.EndsWith(".rdb", StringComparison.Ordinal)
            ? new RedisForm(new RdbSink(new NewFile(path), _report, isForValkey: name == "valkey.rdb"), _report)
            : new LinesSink(new NewFile(path), _report);
        await MoveAsync(parts, sink, _report);
        return await File.ReadAllBytesAsync(path, TestContext.Current.CancellationToken);
    }
}
