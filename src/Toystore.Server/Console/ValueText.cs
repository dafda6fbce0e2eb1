using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;

namespace Toystore.Server.Console;

/// <summary>The form in which the console shows a value.</summary>
public enum ValueForm
{
    /// <summary>UTF-8 text.</summary>
    Text,

    /// <summary>JSON. A document on one line is indented, unless that makes it too long.</summary>
    Json,

    /// <summary>Hexadecimal digits, sixteen bytes a line.</summary>
    Hex,
}

/// <summary>Values as text that people read and edit.</summary>
internal static class ValueText
{
    /// <summary>The largest value that the console shows whole and can edit, in bytes.</summary>
    public const int BytesMax = 256 << 10;

    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Returns the form that suits a value best. An editor for text would hide the characters that reorder it.</summary>
    public static ValueForm FormOf(ReadOnlyMemory<byte> value) =>
        !Utf8.IsValid(value.Span) || value.Span.IndexOfAnyInRange((byte)0, (byte)8) >= 0 ? ValueForm.Hex
        : Encoding.UTF8.GetString(value.Span[..Math.Min(value.Length, BytesMax)]).Any(static letter => Printable.Reorders(letter))
            ? ValueForm.Hex
        : IsDocument(value) ? ValueForm.Json
        : ValueForm.Text;

    /// <summary>Returns a value as text in a form; only its beginning, if it is longer than <see cref="BytesMax"/>.</summary>
    public static string Write(ReadOnlyMemory<byte> value, ValueForm form)
    {
        var shown = value[..Math.Min(value.Length, BytesMax)];
        return form switch
        {
            ValueForm.Hex => Hex(shown.Span),
            ValueForm.Json when shown.Length == value.Length && TryIndent(value, out var indented) => indented,
            _ => Encoding.UTF8.GetString(shown.Span),
        };
    }

    /// <summary>
    /// Parses text that was typed in a form. If that fails, returns false, and <paramref name="problem"/> says in a sentence what is wrong.
    /// </summary>
    public static bool TryRead(string text, ValueForm form, out byte[] value, [NotNullWhen(false)] out string? problem)
    {
        value = [];
        problem = null;
        try
        {
            value =
                form == ValueForm.Hex
                    ? Convert.FromHexString(string.Concat(text.Where(static letter => !char.IsWhiteSpace(letter))))
                    : Strict.GetBytes(text);
            problem = form == ValueForm.Json ? ProblemOfJson(value) : null;
        }
        catch (FormatException)
        {
            problem = "Hexadecimal digits come in pairs, from 00 to ff.";
        }
        catch (EncoderFallbackException)
        {
            problem = "This text contains an incomplete character.";
        }

        return problem is null;
    }

    /// <summary>Returns the reason why a value is not JSON, in a sentence; null if it is.</summary>
    public static string? ProblemOfJson(ReadOnlyMemory<byte> value)
    {
        try
        {
            using var document = JsonDocument.Parse(value);
            return null;
        }
        catch (JsonException wrong)
        {
            return $"This is not valid JSON: see line {wrong.LineNumber + 1}, byte {wrong.BytePositionInLine + 1}. Text takes anything.";
        }
    }

    private static bool IsDocument(ReadOnlyMemory<byte> value) =>
        value.Length is > 1 and <= BytesMax && value.Span[0] is (byte)'{' or (byte)'[' && TryIndent(value, out _);

    private static bool TryIndent(ReadOnlyMemory<byte> value, [NotNullWhen(true)] out string? indented)
    {
        indented = null;
        if (ProblemOfJson(value) is not null)
        {
            return false;
        }

        // A layout that could not be restored after an edit is shown as it is.
        var document = Encoding.UTF8.GetString(value.Span);
        indented = Printable.InOrder(KeyJsonLayout.Of(document) is null ? document : KeyJsonLayout.Indented.Apply(document));
        return indented.Length <= BytesMax; // a longer text could not be sent back
    }

    private static string Hex(ReadOnlySpan<byte> value)
    {
        var text = new StringBuilder(value.Length * 3);
        for (var i = 0; i < value.Length; i++)
        {
            text.Append(CultureInfo.InvariantCulture, $"{value[i]:x2}").Append(i % 16 == 15 ? '\n' : ' ');
        }

        return text.ToString();
    }
}
