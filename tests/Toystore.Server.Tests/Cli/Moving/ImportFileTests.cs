using System.IO.Compression;
using System.IO.Pipelines;
using System.Text;
using Toystore.Cli.Moving;
using Toystore.Cli.Moving.Lines;
using static Toystore.Tests.Cli.Moving.MovedKeys;

namespace Toystore.Tests.Cli.Moving;

/// <summary>Files as other programs compress and encode them, and files that are too large or of another kind.</summary>
public sealed class ImportFileTests
{
    private const string Line = """{"key":"k","type":"string","values":[{"value":"é"}]}""" + "\n";
    private const string Shown = "k: \u00c3\u00a9";
    private const string Rdb = "REDIS0004\0\u0001k\u0001v\u00ff";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    public async Task Lines_are_read_with_a_byte_order_mark_and_in_gzip(string encoding)
    {
        var file = Encoding.GetEncoding(encoding).GetBytes('\uFEFF' + Line);
        Assert.Equal([Shown], await ReadAsync(file, "keys.jsonl"));
        Assert.Equal([Shown], await ReadAsync(Packed(file), "keys.jsonl.gz"));
    }

    [Fact]
    public async Task An_RDB_file_is_read_in_gzip() => Assert.Equal(["k: v"], await ReadAsync(Packed(Bytes(Rdb)), "dump.rdb.gz"));

    [Fact]
    public async Task All_members_of_a_gzip_file_are_read()
    {
        var member = Packed(Encoding.UTF8.GetBytes(Line));
        Assert.Equal([Shown, Shown], await ReadAsync([.. member, .. member], "keys.gz"));
    }

    [Theory]
    [InlineData(CompressionLevel.NoCompression)]
    [InlineData(CompressionLevel.Optimal)]
    public async Task A_gzip_file_that_is_cut_anywhere_is_refused(CompressionLevel level)
    {
        var whole = Packed(Encoding.UTF8.GetBytes(Line + Line), level);
        for (var length = 2; length < whole.Length; length++)
        {
            Assert.Contains("gzip: The file is cut short", await RefusalAsync(whole[..length]), StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("\u0028\u00b5\u002f\u00fd", "Unpack it if it is an archive")]
    [InlineData("PK\u0003\u0004", "Unpack it if it is an archive")]
    [InlineData("{\0\"\0", "save it as UTF-8")]
    [InlineData("\0{\0\"", "save it as UTF-8")]
    [InlineData("\u00ff\u00fe\0\0{\0\0\0", "save it as UTF-8")]
    [InlineData("*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n", "This is an append-only file")]
    [InlineData("#TS:1798615409\r\n", "This is an append-only file")]
    [InlineData("\n[{}]", "line 2: This is a JSON array")]
    [InlineData("key,value\n", "line 1: This is neither")]
    [InlineData("\u00ff\u00feR\0E\0D\0I\0S\0", "converted to UTF-16")]
    [InlineData("\u00ff\u00fe{\0}", "reading UTF-16: The file is cut short")]
    public async Task A_file_in_an_unsupported_format_is_refused_with_a_specific_message(string file, string problem) =>
        Assert.Contains(problem, await RefusalAsync(Bytes(file)), StringComparison.Ordinal);

    [Fact]
    public async Task An_empty_input_is_refused() => Assert.Contains("is empty", await RefusalAsync([]), StringComparison.Ordinal);

    [Fact]
    public async Task A_gzipped_tar_file_is_refused() =>
        Assert.Contains(
            "Unpack it if it is an archive",
            await RefusalAsync(Packed(Bytes(new string('x', 257) + "ustar\0" + new string('x', 999)))),
            StringComparison.Ordinal
        );

    [Fact]
    public async Task A_pipe_of_something_else_is_refused_before_it_ends()
    {
        var pipe = new Pipe();
        await pipe.Writer.WriteAsync(new byte[1024], Token);
        var parts = new FileSource("-", DatabaseChoice.All, new MoveReport()).ReadAsync(pipe.Reader.AsStream(), Token);
        await Assert.ThrowsAsync<MoveStoppedException>(async () => await parts.ToListAsync(Token));
    }

    [Theory]
    [InlineData("""{"key":"k","values":[{"value":" """, "x", "more than 128 KiB")]
    [InlineData("""{"key":"k","values":[""", "0,", "more than 8192 parts")]
    [InlineData("""{"key":"k",""", """ "a":0, """, "'a' is not a known property")]
    public void A_line_that_is_too_large_is_refused_before_it_is_read_to_its_end(string start, string repeated, string problem)
    {
        using var file = new MemoryStream(Encoding.UTF8.GetBytes(Line + start + string.Concat(Enumerable.Repeat(repeated, 1 << 18))));
        var refusal = Assert.Throws<InvalidDataException>(() => new LinesReader(file, 128 << 10).Read().Count());
        Assert.StartsWith("line 2,", refusal.Message, StringComparison.Ordinal);
        Assert.Contains(problem, refusal.Message, StringComparison.Ordinal);
        Assert.InRange(file.Position, 0, 129 << 10);
    }

    [Fact]
    public void A_collection_whose_key_and_type_come_first_is_not_limited()
    {
        var elements = string.Join(',', Enumerable.Repeat("""{"value":"v"}""", 20_000));
        using var file = new MemoryStream(Bytes($$"""{"key":"k","type":"list","elements":[{{elements}}]}"""));
        Assert.Equal(20_000, new LinesReader(file, 128 << 10).Read().Cast<KeyPart.Page>().Sum(static page => page.Elements.Count));
    }

    private static async Task<string> RefusalAsync(byte[] file) =>
        (await Assert.ThrowsAsync<MoveStoppedException>(() => ReadAsync(file, "file"))).Message;

    private static byte[] Packed(byte[] plain, CompressionLevel level = CompressionLevel.Optimal)
    {
        using var packed = new MemoryStream();
        using (var writer = new GZipStream(packed, level))
        {
            writer.Write(plain);
        }

        return packed.ToArray();
    }
}
