using System.Text;
using CsCheck;
using Toystore.Server.Console;

namespace Toystore.Tests.Server.Console;

/// <summary>A value in the editor keeps every byte that was not edited.</summary>
public sealed class KeyDraftTests
{
    private static readonly string[] Pieces =
    [
        "{",
        "}",
        "[",
        "]",
        "\"a\"",
        "\"😀\\u00fc\"",
        ":",
        ",",
        " ",
        "1.0",
        "\r",
        "\n",
        "\ufeff",
        "\0",
    ];

    [Fact]
    public void Looking_at_a_value_in_any_forms_changes_no_byte() =>
        Gen.Select(
                Gen.OneOf(
                    Gen.Byte.Array[0, 20],
                    Gen.Int[0, Pieces.Length - 1]
                        .Select(static index => Pieces[index])
                        .Array[0, 6]
                        .Select(static pieces => Encoding.UTF8.GetBytes(string.Concat(pieces)))
                ),
                Gen.Enum<ValueForm>().Array[0, 5]
            )
            .Sample(
                (bytes, forms) =>
                {
                    var draft = new KeyDraft(new Value(bytes));
                    Array.ForEach(forms, form => draft.TryShow(form, out _));
                    Assert.False(draft.IsEdited);
                    Assert.True(draft.TryRead(out var value, out _));
                    Assert.Equal(bytes, value.Bytes.ToArray());
                }
            );

    [Theory]
    [InlineData("""{"a":[1,{}],"b":"😀\u00fc, \":","c":1.50}""", "[\n    1", "[\n    2", """{"a":[2,{}],"b":"😀\u00fc, \":","c":1.50}""")]
    [InlineData("""{"a": 1, "b": []}""", "1", "2", """{"a": 2, "b": []}""")]
    [InlineData("{\r\n\t\"a\" : 1\r\n}\n", "1", "2", "{\r\n\t\"a\" : 2\r\n}\n")]
    [InlineData("\ufeffa\r\nb\nc\rd", "b", "x", "\ufeffa\r\nx\nc\rd")]
    [InlineData("a\r\nb\nc\r\n", "b\n", "", "a\r\nc\r\n")]
    [InlineData("a\r\nb\r\n", "b", "b\nc", "a\r\nb\r\nc\r\n")]
    public void An_edit_keeps_the_layout_the_spelling_and_the_line_ends(string stored, string old, string typed, string saved)
    {
        var draft = DraftOf(stored);
        draft.Text = draft.Text.Replace(old, typed, StringComparison.Ordinal);
        Assert.True(draft.TryRead(out var value, out _));
        Assert.Equal(saved, Encoding.UTF8.GetString(value.Bytes.Span));
    }

    [Theory]
    [InlineData("")]
    [InlineData("\0")]
    [InlineData("Ünï\r\ncode")]
    public void A_text_comes_back_from_hexadecimal_digits_as_it_was(string text)
    {
        var draft = DraftOf("before");
        Assert.True(draft.TryShow(ValueForm.Hex, out _));
        draft.Text = Convert.ToHexString(Encoding.UTF8.GetBytes(text));
        Assert.True(draft.TryShow(ValueForm.Text, out _));
        Assert.True(draft.TryRead(out var value, out _));
        Assert.Equal(text, Encoding.UTF8.GetString(value.Bytes.Span));
    }

    [Theory]
    [InlineData(ValueForm.Text)]
    [InlineData(ValueForm.Json)]
    public void Bytes_that_are_no_text_stay_hexadecimal(ValueForm form)
    {
        var draft = new KeyDraft(new Value(new byte[] { 0xff, 0xfe }));
        Assert.False(draft.TryShow(form, out var problem));
        Assert.Equal(("ff fe ", "These bytes are not UTF-8 text, and can only be edited as Hex."), (draft.Text, problem));
    }

    [Fact]
    public void What_is_too_long_to_be_shown_whole_stays_as_it_is()
    {
        var draft = DraftOf("");
        draft.Text = new string('x', ValueText.BytesMax + 1);
        Assert.False(draft.TryShow(ValueForm.Hex, out _));
    }

    private static KeyDraft DraftOf(string text) => new(new Value(Encoding.UTF8.GetBytes(text)));
}
