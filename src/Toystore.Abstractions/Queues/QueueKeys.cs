using System.Text;
using Toystore.Core;

namespace Toystore.Queues;

/// <summary>The keys of a work queue. Its name is their hash tag. Scores are Unix milliseconds by the leader's clock.</summary>
internal sealed class QueueKeys
{
    /// <summary>The prefix of the keys of all queues.</summary>
    public const string Prefix = "queue:{";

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
    public Key Jobs => KeyOf(":jobs");

    /// <summary>A hash from id to JSON: a job's type, attempts, lease token and host, last error and trace context.</summary>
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
    /// A hash with the latest time at which the queue was written, by which receivers notice that the clock stepped back, and a
    /// counter of completed jobs.
    /// </summary>
    public Key Clock => KeyOf(ClockPart);

    /// <summary>
    /// A sorted set of the waiting jobs that a host has passed over, by type. Stored queues have it under the name of a receipt, which
    /// also lets it use the reserve of a full disk.
    /// </summary>
    public Key Index => ReceiptOf("index");

    /// <summary>
    /// A hash with the field <c>paused</c> while the queue is, and <c>parkings</c>, which goes up when the index gets jobs of another type.
    /// The field <c>reindexed</c> says that a host has dropped the index once.
    /// </summary>
    /// <remarks>Named like a receipt, as <see cref="Index"/> is.</remarks>
    public Key Control => ReceiptOf("control");

    /// <summary>A hash from each name of a registered type to the name by which it is shown.</summary>
    public Key Types => KeyOf(":types");

    /// <summary>
    /// A hash from the id of a host to JSON: its name, its types, and when it last announced itself. It is named like <see cref="Index"/>.
    /// </summary>
    public Key Hosts => ReceiptOf("hosts");

    /// <summary>A hash from the name of a recurring job to the time up to which its occurrences were enqueued.</summary>
    public Key Recurring => KeyOf(":recurring");

    /// <summary>A hash from the name of a recurring job to JSON: its expressions and zones, and since when each applies.</summary>
    public Key Schedules => KeyOf(":schedules");

    /// <summary>A hash from the name of a recurring job to the time at which an operator has triggered it.</summary>
    public Key Triggers => KeyOf(":triggers");

    /// <summary>Returns the key of a list that gets an item when the parkings in <see cref="Control"/> go up from a number.</summary>
    public Key SignalAfter(long parkings) => ReceiptOf(FormattableString.Invariant($"parked:{parkings}"));

    /// <summary>Returns the key of an expiring string that records what a caller's last script did.</summary>
    public Key ReceiptOf(string caller) => KeyOf(ReceiptPart + caller);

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

    /// <summary>Returns up to <paramref name="limit"/> queues of a database that have any key, by name, or those with a prefix.</summary>
    /// <exception cref="ToystoreException">The keys could not be listed.</exception>
    public static async Task<List<QueueKeys>> FindAsync(
        Func<ListOptions, ValueTask<ListOutcome>> list,
        int database,
        int limit,
        byte[]? prefix = null
    )
    {
        var found = new List<QueueKeys>();
        var options = new ListOptions
        {
            Prefix = Databases.Join(database, (byte[])[.. Encoding.UTF8.GetBytes(Prefix), .. prefix ?? []]),
            Order = ListOrder.Name,
            Delimiter = "}:"u8.ToArray(),
        };
        do
        {
            var outcome = await list(options);
            var page = outcome as ListOutcome.Page ?? throw ToystoreException.Of(outcome);
            var names = page.Prefixes.Select(static each => Encoding.UTF8.GetString(Databases.NameOf(each.Span))[Prefix.Length..^2]);
            found.AddRange(names.Where(IsValid).Take(limit - found.Count).Select(static name => new QueueKeys(name)));
            options = options with { After = page.Next };
        } while (options.After is not null && found.Count < limit);

        return found;
    }

    /// <summary>True if a queue can have this name.</summary>
    public static bool IsValid(string name) => name.Length is > 0 and <= NameLengthMax && !name.AsSpan().ContainsAny('{', '}');

    private Key KeyOf(string part) => $"{Prefix}{Name}}}{part}";
}
