using System.Text;
using CsCheck;
using Toystore.Core;
using Toystore.Server.Console;

namespace Toystore.Tests.Server.Console;

/// <summary>What is shown can be typed again.</summary>
public sealed class TextTests
{
    [Fact]
    public void Every_key_is_read_as_it_was_written() =>
        Gen
            .Byte.Array[1, 60]
            .Sample(bytes =>
            {
                var key = Key.TryCreate(bytes, out var made) ? made : throw new InvalidOperationException();
                Assert.True(KeyName.TryRead(KeyName.Of(key), out var again, out var problem), problem);
                Assert.Equal(key, again);
            });

    [Theory]
    [InlineData("toy:1", "toy:1")]
    [InlineData("Ünïcode ☃ 🎉", "Ünïcode ☃ 🎉")]
    [InlineData("a\\b", @"a\\b")]
    [InlineData("a\nb", @"a\x0ab")]
    [InlineData("a\u202eb", @"a\xe2\x80\xaeb")]
    public void Keys_are_as_readable_as_they_can_be(string key, string shown) => Assert.Equal(shown, KeyName.Of(key));

    [Theory]
    [InlineData("")]
    [InlineData(@"a\")]
    [InlineData(@"a\x")]
    [InlineData(@"a\xg1")]
    [InlineData(@"a\n")]
    public void An_invalid_key_is_explained(string text)
    {
        Assert.False(KeyName.TryRead(text, out _, out var problem));
        Assert.EndsWith(".", problem, StringComparison.Ordinal);
    }

    [Fact]
    public void Every_value_is_read_as_it_was_written_in_the_form_that_suits_it() =>
        Gen
            .Byte.Array[0, 60]
            .Sample(value =>
            {
                var form = ValueText.FormOf(value);
                Assert.True(ValueText.TryRead(ValueText.Write(value, form), form, out var again, out var problem), problem);
                Assert.Equal(value, again);
            });

    [Theory]
    [InlineData("""{"a":[1,2]}""", ValueForm.Json)]
    [InlineData("{not json}", ValueForm.Text)]
    [InlineData("""{"half a character":"\ud800"}""", ValueForm.Json)]
    [InlineData("hello\nyou", ValueForm.Text)]
    [InlineData("\0", ValueForm.Hex)]
    [InlineData("a\u202eb", ValueForm.Hex)]
    public void The_display_format_is_detected_from_the_value(string value, ValueForm form) =>
        Assert.Equal(form, ValueText.FormOf(Encoding.UTF8.GetBytes(value)));

    [Fact]
    public void Characters_that_reverse_text_are_escaped_in_JSON_and_in_sentences()
    {
        var json = ValueText.Write(Encoding.UTF8.GetBytes("[\"a\u202eb\"]"), ValueForm.Json);
        Assert.Contains(@"a\u202eb", json, StringComparison.OrdinalIgnoreCase);
        Assert.Equal(@"~a\u2067* 🎉", Printable.InOrder("~a\u2067* 🎉"));
    }

    [Fact]
    public void A_JSON_document_is_not_indented_if_that_would_make_it_too_large_to_save()
    {
        var document = Encoding.UTF8.GetBytes($"[{string.Join(',', Enumerable.Repeat("[1,2]", 40_000))}]");
        Assert.Equal(ValueForm.Text, ValueText.FormOf(document));
        Assert.Equal(document.Length, ValueText.Write(document, ValueForm.Json).Length);
    }

    [Theory]
    [InlineData("{", ValueForm.Json, "This is not valid JSON")]
    [InlineData("0", ValueForm.Hex, "Hexadecimal")]
    [InlineData("xy", ValueForm.Hex, "Hexadecimal")]
    public void Input_that_is_invalid_in_its_format_is_explained(string text, ValueForm form, string part)
    {
        Assert.False(ValueText.TryRead(text, form, out _, out var problem));
        Assert.Contains(part, problem, StringComparison.Ordinal);
    }

    [Fact]
    public void Text_with_a_lone_surrogate_is_refused() => Assert.False(ValueText.TryRead("\ud800", ValueForm.Text, out _, out _));

    [Fact]
    public void Figures_are_short()
    {
        Assert.Equal(
            ["0 B", "999 B", "1.95 KiB", "12.5 MiB", "1 GiB"],
            new double[] { 0, 999, 2000, 12 << 20 | 1 << 19, 1 << 30 }.Select(Figures.Bytes)
        );
        Assert.Equal(["–", "120 µs", "1.5 ms", "2.25 s"], new[] { 0, 0.00012, 0.0015, 2.25 }.Select(Figures.Brief));
        Assert.Equal(["5 s", "2 min 5 s", "3 h", "2 d 1 h"], new double[] { 5, 125, 10800, 176400 }.Select(Figures.Long));
        Assert.Equal(["2 min", "1 h", "1 d", "29 d"], new[] { 119.7, 3599, 86_399, 2_505_000 }.Select(Figures.Duration));
        Assert.Equal(
            ["0.4", "12,300", "1 byte", "2,000 bytes"],
            [Figures.Count(0.4), Figures.Count(12300), Figures.Count(1, "byte"), Figures.Count(2000, "byte")]
        );
    }
}
