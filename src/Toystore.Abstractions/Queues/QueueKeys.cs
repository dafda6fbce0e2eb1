using System.Diagnostics.CodeAnalysis;
using System.Text;
using Toystore.Core;

namespace Toystore.Queues;

/// <summary>The keys of a work queue. Its name is their hash tag. Scores are Unix milliseconds by the leader's clock.</summary>
internal sealed class QueueKeys
{
    /// <summary>The prefix of the keys of all queues.</summary>
    public const string Prefix = "queue:{";

    private const string JobsSuffix = "}:jobs";
    private const string StatesPart = ":states";
    private const string WaitingPart = ":waiting";
    private const string LeasedPart = ":leased";
    private const string DeadPart = ":dead";
    private const string CompletedPart = ":completed";
    private const string SignalPart = ":signal";
    private const string ClockPart = ":clock";
    private const string ReceiptPart = ":receipt:";
    private const int NameLengthMax = 200;

    /// <summary>Creates the keys of a queue.</summary>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    public QueueKeys(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        Name = IsValid(name)
            ? name
            : throw new ArgumentException($"The name of a queue must have 1 to {NameLengthMax} characters, and no braces.", nameof(name));
    }

    /// <summary>The name of the queue.</summary>
    public string Name { get; }

    /// <summary>A hash from id to payload, with every job that is waiting, leased or dead.</summary>
    public Key Jobs => Prefix + Name + JobsSuffix;

    /// <summary>A hash from id to JSON: a job's type, attempts, lease token, last error and trace context.</summary>
    public Key States => KeyOf(StatesPart);

    /// <summary>A sorted set of ids, by the time when they are due.</summary>
    public Key Waiting => KeyOf(WaitingPart);

    /// <summary>A sorted set of ids, by the end of their leases.</summary>
    public Key Leased => KeyOf(LeasedPart);

    /// <summary>A sorted set of ids, by the time when they were dead-lettered.</summary>
    public Key Dead => KeyOf(DeadPart);

    /// <summary>A sorted set of the ids of completed jobs, by the time when they can be used again.</summary>
    public Key Completed => KeyOf(CompletedPart);

    /// <summary>A list that has an item while idle receivers should check the queue.</summary>
    public Key Signal => KeyOf(SignalPart);

    /// <summary>
    /// A hash with the latest time at which the queue was written, by which receivers notice that the clock stepped back.
    /// </summary>
    public Key Clock => KeyOf(ClockPart);

    /// <summary>A hash from the name of a recurring job to the time up to which its occurrences were enqueued.</summary>
    public Key Recurring => KeyOf(":recurring");

    /// <summary>A hash from the name of a recurring job to JSON: its expressions and zones, and since when each applies.</summary>
    public Key Schedules => KeyOf(":schedules");

    /// <summary>Returns the key of an expiring string that records what a caller's last script did.</summary>
    public Key ReceiptOf(string caller) => KeyOf(ReceiptPart + caller);

    /// <summary>Recognizes the key <see cref="Jobs"/>, so that a listing of <see cref="Prefix"/> finds each queue with jobs once.</summary>
    public static bool TryParse(Key key, [NotNullWhen(true)] out QueueKeys? queue)
    {
        var text = key.ToString();
        var matches = text.StartsWith(Prefix, StringComparison.Ordinal) && text.EndsWith(JobsSuffix, StringComparison.Ordinal);
        var name = matches ? text[Prefix.Length..^JobsSuffix.Length] : "";
        queue = IsValid(name) ? new QueueKeys(name) : null;
        return queue is not null;
    }

    /// <summary>
    /// True for the keys that workers write to drain a queue, and for their elements. These may use the reserve of a full disk: they hold
    /// no payloads, and their size is bounded by the jobs that are already there.
    /// </summary>
    public static bool IsBookkeeping(Key key)
    {
        var name = Databases.NameOf((ElementKeys.TryGetCollection(key, out var collection) ? collection : key).Span);
        if (!name.StartsWith("queue:{"u8))
        {
            return false;
        }

        var part = Encoding.Latin1.GetString(name[(name.IndexOf((byte)'}') + 1)..]);
        return part is StatesPart or WaitingPart or LeasedPart or DeadPart or CompletedPart or SignalPart or ClockPart
            || part.StartsWith(ReceiptPart, StringComparison.Ordinal);
    }

    /// <summary>Returns the queues of a database that have any key, at most <paramref name="limit"/>, by name.</summary>
    /// <exception cref="ToystoreException">The keys could not be listed.</exception>
    public static async Task<List<QueueKeys>> FindAsync(Func<ListOptions, ValueTask<ListOutcome>> list, int database, int limit)
    {
        var found = new List<QueueKeys>();
        var options = new ListOptions
        {
            Prefix = Databases.Join(database, Encoding.UTF8.GetBytes(Prefix)),
            Order = ListOrder.Name,
            Delimiter = "}:"u8.ToArray(),
        };
        do
        {
            var outcome = await list(options);
            var page = outcome as ListOutcome.Page ?? throw ToystoreException.Of(outcome);
            var names = page.Prefixes.Select(static prefix => Encoding.UTF8.GetString(Databases.NameOf(prefix.Span))[Prefix.Length..^2]);
            found.AddRange(names.Where(IsValid).Take(limit - found.Count).Select(static name => new QueueKeys(name)));
            options = options with { After = page.Next };
        } while (options.After is not null && found.Count < limit);

        return found;
    }

    /// <summary>True if a queue can have this name.</summary>
    public static bool IsValid(string name) => name.Length is > 0 and <= NameLengthMax && !name.AsSpan().ContainsAny('{', '}');

    private Key KeyOf(string part) => $"{Prefix}{Name}}}{part}";
}
