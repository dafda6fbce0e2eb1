using System.Globalization;
using System.Text;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace Toystore.Cli;

/// <summary>
/// Keeps text from controlling the terminal. Keys, values, rules and other servers' messages may hold escape sequences, which could hide
/// output, retitle the window or set the clipboard, and characters that reverse text. <see cref="Terminal"/> passes all that verbs print
/// through <see cref="Of"/>.
/// </summary>
internal static class SafeText
{
    /// <summary>
    /// Returns the text with control characters written as in JSON, <c>\u001b</c>, so that JSON keeps its meaning. Tabs and line ends stay.
    /// </summary>
    public static string Of(string text) => Escape(text, keepsLayout: true);

    /// <summary>Returns the text as <see cref="Of"/> does, with tabs and line ends escaped too, so that it cannot forge a line.</summary>
    public static string InOneLine(string text) => Escape(text, keepsLayout: false);

    /// <summary>Returns a writer that makes text safe before it passes it on.</summary>
    public static TextWriter Around(TextWriter writer) => new Writer(writer);

    /// <summary>Returns a stream that reads bytes as UTF-8, and writes them as safe text.</summary>
    public static Stream StreamTo(TextWriter writer) => new DecodingStream(Around(writer));

    /// <summary>Makes a console render safe text. Its own colours and cursor movements stay.</summary>
    public static IAnsiConsole Around(IAnsiConsole console)
    {
        console.Pipeline.Attach(new Hook());
        return console;
    }

    private static string Escape(string text, bool keepsLayout)
    {
        StringBuilder? safe = null;
        var copied = 0;
        for (var at = 0; at < text.Length; at++)
        {
            var isControl = char.IsControl(text[at]) || Printable.Reorders(text[at]);
            if (isControl && !(keepsLayout && text.AsSpan(at) is ['\t' or '\n', ..] or ['\r', '\n', ..]))
            {
                safe ??= new StringBuilder();
                safe.Append(text, copied, at - copied).Append(CultureInfo.InvariantCulture, $"\\u{(int)text[at]:x4}");
                copied = at + 1;
            }
        }

        return safe?.Append(text, copied, text.Length - copied).ToString() ?? text;
    }

    // Writes synchronously, as the console does. The asynchronous methods of the base class would hop threads, and split lines.
    private sealed class Writer(TextWriter inner) : TextWriter(inner.FormatProvider)
    {
        public override Encoding Encoding => inner.Encoding;

        public override void Write(char value) => Write(value.ToString());

        public override void Write(char[] buffer, int index, int count) => Write(new string(buffer, index, count));

        public override void Write(string? value) => inner.Write(Of(value ?? ""));

        public override void WriteLine(string? value) => inner.WriteLine(Of(value ?? ""));

        public override Task WriteAsync(string? value) => inner.WriteAsync(Of(value ?? ""));

        public override Task WriteLineAsync(string? value) => inner.WriteLineAsync(Of(value ?? ""));

        public override void Flush() => inner.Flush();

        public override Task FlushAsync() => inner.FlushAsync();
    }

    private sealed class DecodingStream(TextWriter writer) : Stream
    {
        private readonly Decoder _decoder = Encoding.UTF8.GetDecoder(); // keeps the beginning of a character between two writes

        public override bool CanRead => false;

        public override bool CanSeek => false;

        public override bool CanWrite => true;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public override void Write(byte[] buffer, int offset, int count)
        {
            var letters = new char[Encoding.UTF8.GetMaxCharCount(count)];
            writer.Write(letters, 0, _decoder.GetChars(buffer, offset, count, letters, 0));
        }

        public override void Flush() => writer.Flush();

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();
    }

    private sealed class Hook : IRenderHook
    {
        public IEnumerable<IRenderable> Process(RenderOptions options, IEnumerable<IRenderable> renderables) =>
            renderables.Select(renderable => new Rendered(renderable is Table table ? WithSafeCells(table, options) : renderable));

        // Escapes are wider than what they replace, so cells get them before the columns are measured.
        private static Table WithSafeCells(Table table, RenderOptions options)
        {
            foreach (var (row, cells) in table.Rows.Index().ToList())
            {
                foreach (var (column, cell) in cells.Index().Where(static cell => cell.Item is Text).ToList())
                {
                    var segments = cell.Render(options, int.MaxValue).ToList();
                    if (segments.Exists(static segment => Of(segment.Text) != segment.Text))
                    {
                        var text = string.Concat(segments.Select(static segment => segment.Text));
                        table.Rows.Update(row, column, new Text(Of(text), segments[0].Style));
                    }
                }
            }

            return table;
        }
    }

    private sealed class Rendered(IRenderable inner) : IRenderable
    {
        public Measurement Measure(RenderOptions options, int maxWidth) => inner.Measure(options, maxWidth);

        public IEnumerable<Segment> Render(RenderOptions options, int maxWidth) =>
            inner
                .Render(options, maxWidth)
                .Select(static segment =>
                    segment.IsControlCode || Of(segment.Text) == segment.Text ? segment : new Segment(Of(segment.Text), segment.Style)
                );
    }
}
