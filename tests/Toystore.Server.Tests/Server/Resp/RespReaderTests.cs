using System.Buffers;
using System.Text;
using CsCheck;
using Toystore.Commands;
using Toystore.Server.Resp;

namespace Toystore.Tests.Server.Resp;

/// <summary>Requests as bytes, whole and in pieces.</summary>
public sealed class RespReaderTests
{
    private const int BulkBytesMax = 1 << 20;

    private static readonly Gen<string[]> Words = Gen.String[Gen.Char[(char)0, (char)255], 0, 40].Array[1, 6];

    [Fact]
    public void Requests_are_the_same_however_they_are_cut() =>
        Gen.Select(Words.Array[1, 5], Gen.Int[1, 9])
            .Sample(
                (requests, size) =>
                {
                    var bytes = Encoding.Latin1.GetBytes(string.Concat(requests.Select(Encode)));
                    Assert.Equal(requests, ReadAll(bytes, size));
                }
            );

    [Fact]
    public void Requests_are_the_same_if_they_are_read_ahead() =>
        Gen.Select(Words.Array[1, 80], Gen.Int[1, 4000])
            .Sample(
                (requests, size) =>
                {
                    var bytes = Encoding.Latin1.GetBytes(string.Concat(requests.Select(Encode)));
                    Assert.Equal(requests, ReadAll(bytes, size, parsesAhead: true));
                }
            );

    [Fact]
    public void Requests_that_were_read_ahead_come_before_the_error_after_them()
    {
        using var reader = new RespReader(BulkBytesMax);
        var input = new ReadOnlySequence<byte>(Encoding.Latin1.GetBytes(Encode(["GET", "a"]) + Encode(["GET", "b"]) + "*1\r\nPING\r\n"));
        reader.ParseAhead(ref input);
        Assert.Equal(("a", "b"), (reader.Read(ref input)!.Text(1), reader.Read(ref input)!.Text(1)));
        Assert.Throws<RespException>(() => reader.Read(ref input));
    }

    [Theory]
    [InlineData("set  key 'a b'\r\n", "set|key|a b")]
    [InlineData("\r\n \r\nping\n", "ping")]
    [InlineData("a \"\\x41\\n\\\"\" ''\r\n", "a|A\n\"|")]
    public void An_inline_command_is_split_into_its_arguments(string line, string words) =>
        Assert.Equal([words.Split('|')], ReadAll(Encoding.Latin1.GetBytes(line), 1000));

    [Theory]
    [InlineData("*x\r\n", "invalid multibulk length")]
    [InlineData("*1\r\nPING\r\n", "expected '$', got 'P'")]
    [InlineData("*1\r\n$536870913\r\n", "invalid bulk length")]
    [InlineData("echo \"a\r\n", "unbalanced quotes in request")]
    public void A_malformed_request_gets_a_specific_error(string bytes, string problem) =>
        Assert.Equal(problem, Assert.Throws<RespException>(() => ReadAll(Encoding.Latin1.GetBytes(bytes), 1000)).Message);

    // Whatever comes, it is a request, an error, or not all that there will be; and it ends.
    [Fact]
    public void A_hundred_thousand_mutated_requests_do_no_harm()
    {
        var random = new Random(7);
        var whole = Encoding.Latin1.GetBytes(Encode(["SET", "key", "value", "EX", "10"]) + "PING 'x'\r\n" + Encode(["GET", "key"]));
        for (var i = 0; i < 100_000; i++)
        {
            var bytes = whole.ToArray();
            for (var changes = random.Next(1, 5); changes > 0; changes--)
            {
                bytes[random.Next(bytes.Length)] = random.Next(3) == 0 ? (byte)random.Next(256) : (byte)"*$-0129\r\n'\" "[random.Next(12)];
            }

            try
            {
                Assert.InRange(ReadAll(bytes, random.Next(1, 60)).Count, 0, whole.Length);
            }
            catch (RespException problem)
            {
                Assert.NotEqual("", problem.Message);
            }
        }
    }

    private static string Encode(string[] words) =>
        $"*{words.Length}\r\n" + string.Concat(words.Select(word => $"${word.Length}\r\n{word}\r\n"));

    // As they would come: so many bytes at a time, behind what was not taken before.
    private static List<string[]> ReadAll(byte[] bytes, int size, bool parsesAhead = false)
    {
        using var reader = new RespReader(BulkBytesMax);
        var found = new List<string[]>();
        var kept = Array.Empty<byte>();
        foreach (var piece in bytes.Chunk(size))
        {
            var input = new ReadOnlySequence<byte>([.. kept, .. piece]);
            while (true)
            {
                if (parsesAhead)
                {
                    reader.ParseAhead(ref input);
                }

                if (reader.Read(ref input) is not { } request)
                {
                    break;
                }

                found.Add([.. Enumerable.Range(0, request.Count).Select(i => Encoding.Latin1.GetString(request[i].Span))]);
                request.Recycle();
            }

            kept = input.ToArray();
        }

        return found;
    }
}
