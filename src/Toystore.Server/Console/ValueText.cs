using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;

namespace Toystore.Server.Console;

/// <summary>The form in which the console shows a value.</summary>
public enum ValueForm
{
    /// <summary>UTF-8 text.</summary>
    Text,

    /// <summary>JSON, indented unless that makes it too long.</summary>
    Json,

    /// <summary>Hexadecimal digits, sixteen bytes a line.</summary>
    Hex,
}

/// <summary>Values as text that people read and edit.</summary>
internal static class ValueText
{
    /// <summary>The largest value that the console shows whole and can edit, in bytes.</summary>
    public const int BytesMax = 256 << 10;

    private static readonly JsonSerializerOptions Indented = new()
    {
        WriteIndented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };
    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Returns the form that suits a value best. An editor for text would hide the characters that reorder it.</summary>
    public static ValueForm FormOf(ReadOnlyMemory<byte> value) =>
        !Utf8.IsValid(value.Span) || value.Span.IndexOfAnyInRange((byte)0, (byte)8) >= 0 ? ValueForm.Hex
        : IsDocument(value) ? ValueForm.Json
        : Encoding.UTF8.GetString(value.Span[..Math.Min(value.Length, BytesMax)]).Any(static letter => Printable.Reorders(letter))
            ? ValueForm.Hex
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
            if (form == ValueForm.Json)
            {
                using var document = JsonDocument.Parse(value);
            }
        }
        catch (FormatException)
        {
            problem = "Hexadecimal digits come in pairs, from 00 to ff.";
        }
        catch (EncoderFallbackException)
        {
            problem = "This text contains an incomplete character.";
        }
        catch (JsonException wrong)
        {
            problem = $"This is not valid JSON: {wrong.Message}";
        }

        return problem is null;
    }

    /// <summary>
    /// Returns in one form what was typed in another one. If that fails, returns false, and <paramref name="problem"/> says in a sentence
    /// why: the text is wrong, or what it stands for would not come back whole from the other form.
    /// </summary>
    public static bool TryTurn(string text, ValueForm from, ValueForm to, out string turned, [NotNullWhen(false)] out string? problem)
    {
        turned = text;
        if (!TryRead(text, from, out var value, out problem))
        {
            return false;
        }

        if (to != ValueForm.Hex && !Utf8.IsValid(value))
        {
            problem = "These bytes are not UTF-8 text, and can only be edited as Hex.";
            return false;
        }

        if (value.Length > BytesMax)
        {
            problem = $"This is longer than {Figures.Bytes(BytesMax)}, and cannot be shown whole in another form.";
            return false;
        }

        turned = Write(value, to);
        return true;
    }

    private static bool IsDocument(ReadOnlyMemory<byte> value) =>
        value.Length is > 1 and <= BytesMax && value.Span[0] is (byte)'{' or (byte)'[' && TryIndent(value, out _);

    private static bool TryIndent(ReadOnlyMemory<byte> value, [NotNullWhen(true)] out string? indented)
    {
        try
        {
            using var document = JsonDocument.Parse(value);
            indented = Printable.InOrder(JsonSerializer.Serialize(document.RootElement, Indented));
            return indented.Length <= BytesMax; // a longer text could not be sent back
        }
        catch (JsonException)
        {
            indented = null;
            return false;
        }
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
