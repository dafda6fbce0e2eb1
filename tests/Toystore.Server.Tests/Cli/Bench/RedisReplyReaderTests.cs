using System.Text;
using Toystore.Cli.Bench;

namespace Toystore.Tests.Cli.Bench;

public sealed class RedisReplyReaderTests
{
    [Theory]
    [InlineData("+OK\r\n", null, false)]
    [InlineData("$3\r\nabc\r\n", null, false)]
    [InlineData("$0\r\n\r\n", null, false)]
    [InlineData("$4\r\n\r\n\r\n\r\n", null, false)]
    [InlineData("$-1\r\n", null, true)]
    [InlineData("-TRYAGAIN too few owners\r\n", "TRYAGAIN", false)]
    [InlineData("-ERR\r\n", "ERR", false)]
    public void An_answer_is_found_however_it_arrives(string text, string? problem, bool isMiss)
    {
        var bytes = Encoding.ASCII.GetBytes(text);
        for (var part = 1; part <= bytes.Length; part++)
        {
            var reader = new RedisReplyReader();
            reader.Reset();
            for (int from = 0, to = part; ; to = Math.Min(bytes.Length, to + part))
            {
                var isWhole = reader.TryRead(bytes.AsSpan(from..to), out var consumed);
                Assert.Equal(to == bytes.Length, isWhole);
                from += consumed;
                if (isWhole)
                {
                    break;
                }
            }

            Assert.Equal((problem, isMiss, false), (reader.Problem, reader.IsMiss, reader.Closes));
        }
    }

    [Theory]
    [InlineData("HTTP/1.1 400 Bad Request\r\n")]
    [InlineData("\r\n")]
    [InlineData("$-2\r\n")]
    [InlineData("$x\r\n")]
    [InlineData("+OK\r\n+OK\r\n")]
    public void An_unexpected_reply_is_refused(string text) =>
        Assert.Throws<InvalidDataException>(() => new RedisReplyReader().TryRead(Encoding.ASCII.GetBytes(text), out _));
}
