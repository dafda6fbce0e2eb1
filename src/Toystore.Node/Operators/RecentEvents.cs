using Microsoft.Extensions.Logging;

namespace Toystore.Node.Operators;

/// <summary>
/// The recent messages of this node, for operators who look for a cause: the last <see cref="Most"/> from level Information on.
/// </summary>
internal sealed class RecentEvents(TimeProvider time)
{
    /// <summary>The number of messages that are kept; the oldest go first.</summary>
    public const int Most = 500;

    /// <summary>The longest text of a message, in characters; the rest is cut off.</summary>
    public const int TextCharsMax = 1000;

    private readonly Lock _lock = new(); // guards the queue
    private readonly Queue<NodeEvent> _events = new();

    /// <summary>True if messages of this level are remembered.</summary>
    public static bool Takes(LogLevel level) => level is >= LogLevel.Information and < LogLevel.None;

    /// <summary>Remembers a message.</summary>
    public void Add(LogLevel level, int number, string text)
    {
        var said = new NodeEvent(time.GetUtcNow(), NameOf(level), AreaOf(number), number, text[..Math.Min(text.Length, TextCharsMax)]);
        lock (_lock)
        {
            if (_events.Count == Most)
            {
                _events.Dequeue();
            }

            _events.Enqueue(said);
        }
    }

    /// <summary>Returns the messages since a moment, oldest first.</summary>
    public IReadOnlyList<NodeEvent> Since(DateTimeOffset moment)
    {
        lock (_lock)
        {
            return [.. _events.Where(said => said.At >= moment)];
        }
    }

    /// <summary>Returns the <see cref="NodeEvent.Area"/> of a message. Each area has a hundred numbers of its own.</summary>
    public static string AreaOf(int number) =>
        (number / 100) switch
        {
            1 => "identity",
            2 => "storage",
            10 => "network",
            11 => "membership",
            12 => "hints",
            13 or 17 => "healing", // 17: data of a former member are offered to the owners
            15 => "topology",
            16 => "moves",
            _ when number is 3 or 4 or 5 => "storage",
            _ => "node",
        };

    private static string NameOf(LogLevel level) =>
        level switch
        {
            LogLevel.Information => "information",
            LogLevel.Warning => "warning",
            _ => "error",
        };
}
