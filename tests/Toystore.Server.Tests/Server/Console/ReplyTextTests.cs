using System.Text;
using Toystore.Server.Console;

namespace Toystore.Tests.Server.Console;

/// <summary>Replies as the command line shows them.</summary>
public sealed class ReplyTextTests
{
    [Theory]
    [InlineData("+OK|", "OK")]
    [InlineData("-ERR no|", "(error) ERR no")]
    [InlineData(":-7|", "(integer) -7")]
    [InlineData("$-1|", "(nil)")]
    [InlineData("*-1|", "(nil)")]
    [InlineData("*0|", "(empty array)")]
    [InlineData("$0||", "\"\"")]
    [InlineData("$6|a\"\\|\u00ff|", "\"a\\\"\\\\\\r\\n\\xff\"")]
    [InlineData("*3|*2|+a|*2|+b|+c|*0|+d|", "1) 1) a\n   2) 1) b\n      2) c\n2) (empty array)\n3) d")]
    [InlineData("*10|+|+|+|+|+|+|+|+|+|*2|+a|+b|", " 1) \n 2) \n 3) \n 4) \n 5) \n 6) \n 7) \n 8) \n 9) \n10) 1) a\n    2) b")]
    public async Task A_reply_is_formatted_as_in_redis_cli(string reply, string text)
    {
        using var stream = StreamOf(reply);
        var output = await ReplyText.ReadAsync(stream, isRaw: false, TestContext.Current.CancellationToken);
        Assert.Equal(new CommandOutput(text) { IsError = reply[0] == '-' }, output);
    }

    [Theory]
    [InlineData("*200000|", ":1|")]
    [InlineData("$200000|", "\0")]
    [InlineData("+", "x")]
    [InlineData("", "*1|")]
    public async Task A_long_reply_is_truncated_without_reading_the_rest(string head, string repeated)
    {
        using var stream = StreamOf(head + string.Concat(Enumerable.Repeat(repeated, 200_000)));
        var output = await ReplyText.ReadAsync(stream, isRaw: false, TestContext.Current.CancellationToken);
        Assert.True(output.IsTruncated);
        Assert.InRange(output.Text.Length, 1, ReplyText.CharsMax);
        Assert.InRange(output.Text.Split('\n').Length, 1, ReplyText.LinesMax);
        Assert.InRange(stream.Position, 1, stream.Length / 2);
    }

    private static MemoryStream StreamOf(string reply) =>
        new(Encoding.Latin1.GetBytes(reply.Replace("|", "\r\n", StringComparison.Ordinal)));
}
