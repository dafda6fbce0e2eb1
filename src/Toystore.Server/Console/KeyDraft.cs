using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Unicode;

namespace Toystore.Server.Console;

/// <summary>
/// A value in the editor. The text is only a view of the bytes: they stay exactly as they are until it is edited, and an edit keeps their
/// line ends and their JSON layout.
/// </summary>
internal sealed class KeyDraft
{
    private ReadOnlyMemory<byte> _bytes; // the bytes from which the text was written
    private string _written = "";

    /// <summary>Starts from a value, in the form that suits it.</summary>
    public KeyDraft(Value original)
    {
        Original = original;
        ContentType = original.ContentType;
        Write(original.Bytes, ValueText.FormOf(original.Bytes));
    }

    /// <summary>The value from which the draft has started.</summary>
    public Value Original { get; }

    /// <summary>The form of <see cref="Text"/>.</summary>
    public ValueForm Form { get; private set; }

    /// <summary>The text in the editor; empty if the value <see cref="IsTooLarge"/>.</summary>
    public string Text { get; set; } = "";

    /// <summary>The content type in the editor.</summary>
    public string? ContentType { get; set; }

    /// <summary>True if the value can only be saved as it is.</summary>
    public bool IsTooLarge => Original.Bytes.Length > ValueText.BytesMax;

    /// <summary>True if the text or the content type has been edited.</summary>
    public bool IsEdited => Text != _written || !_bytes.Span.SequenceEqual(Original.Bytes.Span) || TypedType != Original.ContentType;

    private string? TypedType => ContentType == Original.ContentType || !string.IsNullOrWhiteSpace(ContentType) ? ContentType : null;

    /// <summary>Shows the draft in another form. If that fails, nothing changes, and <paramref name="problem"/> says why.</summary>
    public bool TryShow(ValueForm form, [NotNullWhen(false)] out string? problem)
    {
        // JSON that is broken while it is being edited is still text.
        if (
            !TryReadBytes(Form, out var bytes, out problem)
            && !(Form == ValueForm.Json && TryReadBytes(ValueForm.Text, out bytes, out problem))
        )
        {
            return false;
        }

        problem =
            form != ValueForm.Hex && !Utf8.IsValid(bytes.Span) ? "These bytes are not UTF-8 text, and can only be edited as Hex."
            : IsTooLarge ? null
            : bytes.Length > ValueText.BytesMax
                ? $"This is longer than {Figures.Bytes(ValueText.BytesMax)}, and cannot be shown in another form."
            : form == ValueForm.Json && !bytes.IsEmpty ? ValueText.ProblemOfJson(bytes)
            : null;
        if (problem is null)
        {
            Write(bytes, form);
        }

        return problem is null;
    }

    /// <summary>Returns the value to save, with the original's expiry. If it is invalid, <paramref name="problem"/> says why.</summary>
    public bool TryRead(out Value value, [NotNullWhen(false)] out string? problem)
    {
        var isValid = TryReadBytes(Form, out var bytes, out problem);
        var encoding = bytes.Span.SequenceEqual(Original.Bytes.Span) ? Original.ContentEncoding : null;
        value = Original with { Bytes = bytes, ContentType = TypedType, ContentEncoding = encoding };
        return isValid;
    }

    private void Write(ReadOnlyMemory<byte> bytes, ValueForm form)
    {
        _bytes = bytes;
        _written = IsTooLarge ? "" : KeyLineEnds.Normalize(ValueText.Write(bytes, form));
        Form = form;
        Text = _written;
    }

    private bool TryReadBytes(ValueForm form, out ReadOnlyMemory<byte> bytes, [NotNullWhen(false)] out string? problem)
    {
        bytes = _bytes;
        problem = null;
        if (Text == _written)
        {
            return true;
        }

        var before = form == ValueForm.Hex ? "" : Encoding.UTF8.GetString(_bytes.Span);
        if (!ValueText.TryRead(KeyLineEnds.Restore(before, Text), form, out var typed, out problem))
        {
            return false;
        }

        var layout = form == ValueForm.Json && !_bytes.IsEmpty ? KeyJsonLayout.Of(before) : null;
        bytes = layout is null ? typed : Encoding.UTF8.GetBytes(layout.Apply(Text));
        return true;
    }
}
