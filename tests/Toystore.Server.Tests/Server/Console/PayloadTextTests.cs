using System.Text;
using System.Text.Json;
using Toystore.Server.Console;

namespace Toystore.Tests.Server.Console;

public sealed class PayloadTextTests
{
    [Theory]
    [InlineData("Müller & Söhne <😀>", """["Müller & Söhne <😀>"]""")]
    [InlineData("C:\\u0041 \"a\"\n", """["C:\\u0041 \"a\"\n"]""")]
    [InlineData("a\u202eb\u0001", """["a\u202Eb\u0001"]""")]
    public void Json_is_shown_as_the_same_document_without_needless_escapes(string value, string shown)
    {
        Assert.Equal(shown, PayloadText.Of(JsonSerializer.SerializeToUtf8Bytes((string[])[value]), isWhole: true));
        Assert.Equal([value], JsonSerializer.Deserialize<string[]>(shown)!);
    }

    [Theory]
    [InlineData(@"C:\u0041\temp", true, @"C:\u0041\temp")]
    [InlineData("a\0\\", true, @"a\x00\\")]
    [InlineData("""{"a":"M\u00FCller \uD83D\uDE""", false, """{"a":"Müller \uD83D\uDE…""")]
    public void Other_text_stays_as_it_is_and_a_beginning_reads_as_the_whole_does(string payload, bool isWhole, string shown) =>
        Assert.Equal(shown, PayloadText.Of(Encoding.UTF8.GetBytes(payload), isWhole));

    [Fact]
    public void A_beginning_that_ends_within_a_character_is_still_text() =>
        Assert.Equal(@"a\b…", PayloadText.Of(@"a\b€"u8[..^1], isWhole: false));
}
