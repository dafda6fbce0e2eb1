using System.Text;
using System.Text.Unicode;

namespace Toystore.Queues;

/// <summary>The error of a failed attempt, as a queue stores it.</summary>
internal static class ErrorText
{
    /// <summary>The bytes that every job keeps. Each job of a full queue may have an error.</summary>
    public const int BriefBytesMax = 400;

    /// <summary>The bytes that a queue's newest 1,000 failures keep.</summary>
    public const int DetailBytesMax = 8192;

    /// <summary>The mark at the end of a text that was cut.</summary>
    public const string CutMark = " [cut]";

    /// <summary>Describes an exception and its causes. The innermost comes first, since that says what went wrong.</summary>
    public static string Of(Exception problem)
    {
        if (problem is not { InnerException: { } cause })
        {
            return problem.ToString();
        }

        var trace = problem.StackTrace is null ? "" : $"{Environment.NewLine}{problem.StackTrace}";
        return $"{Of(cause)}{Environment.NewLine}Wrapped in {problem.GetType()}: {problem.Message}{trace}";
    }

    /// <summary>Returns a text in UTF-8. One that does not fit ends with <see cref="CutMark"/>.</summary>
    public static byte[] Cut(string text, int bytesMax)
    {
        if (Encoding.UTF8.GetByteCount(text) <= bytesMax)
        {
            return Encoding.UTF8.GetBytes(text);
        }

        var beginning = new byte[bytesMax - CutMark.Length];
        Utf8.FromUtf16(text, beginning, out _, out var length);
        return [.. beginning.AsSpan(0, length), .. Encoding.UTF8.GetBytes(CutMark)];
    }
}
