using System.Text.Json;
using System.Text.Json.Serialization;

namespace Toystore;

/// <summary>The slowest recent commands of the whole cluster, slowest first.</summary>
internal sealed record SlowReport(IReadOnlyList<SlowCommand> Commands, IReadOnlyList<MissingMember> Missing);

/// <summary>A slow command, without its values.</summary>
/// <param name="At">The time at which it ended.</param>
/// <param name="Node">The node that the client sent it to.</param>
/// <param name="Command">The name, in lower case.</param>
/// <param name="Database">The database of the key.</param>
/// <param name="Key">The first key (<see cref="Printable.Escaped"/>); null if it names none.</param>
/// <param name="Script">The SHA-1 of its script; null for other commands.</param>
/// <param name="Client">The sender.</param>
/// <param name="Seconds">The duration.</param>
/// <param name="Spent">The parts of that duration that were measured.</param>
internal sealed record SlowCommand(
    DateTimeOffset At,
    string Node,
    string Command,
    int Database,
    string? Key,
    string? Script,
    RequestClient Client,
    double Seconds,
    TimeSpent Spent
)
{
    /// <summary>Returns the parts that took at least a tenth of the time, longest first.</summary>
    public IEnumerable<(string Name, double Seconds)> MainParts() =>
        new (string Name, double Seconds)[]
        {
            ("leader", Spent.Leader),
            ("load", Spent.Load),
            ("run", Spent.Run),
            ("disk", Spent.Disk),
            ("other", Seconds - Spent.Sum()),
        }
            .Where(part => part.Seconds >= Seconds / 10)
            .OrderByDescending(static part => part.Seconds);
}

/// <summary>The sender of a request. Fields that do not apply are empty.</summary>
/// <param name="Protocol"><c>redis</c>, <c>http</c>, <c>console</c> or <c>embedded</c>.</param>
/// <param name="Address">The IP address and port.</param>
/// <param name="Name">The name from <c>CLIENT SETNAME</c>.</param>
/// <param name="User">The user.</param>
internal sealed record RequestClient(string Protocol, string Address, string Name, string User)
{
    /// <inheritdoc/>
    public override string ToString() => string.Join(' ', new[] { Protocol, User, Address, Name }.Where(static part => part.Length > 0));
}

/// <summary>The parts of a request's duration, in seconds.</summary>
/// <param name="Leader">Waiting for the leader: elections, the network, and the commands ahead.</param>
/// <param name="Load">Loading keys and collections into the leader's memory.</param>
/// <param name="Run">Running the command or script.</param>
/// <param name="Disk">Waiting for a quorum to store a write, or for this node's disk to read a value.</param>
internal readonly record struct TimeSpent(double Leader = 0, double Load = 0, double Run = 0, double Disk = 0)
{
    /// <summary>Returns the sum of the parts.</summary>
    public double Sum() => Leader + Load + Run + Disk;

    /// <summary>Shortens the parts to fit into a duration, the least specific one first.</summary>
    public TimeSpent Within(double seconds)
    {
        var run = Math.Min(Run, seconds);
        var load = Math.Min(Load, seconds - run);
        var disk = Math.Min(Disk, seconds - run - load);
        return new TimeSpent(Math.Min(Leader, seconds - run - load - disk), load, run, disk);
    }
}

/// <summary>The busiest keys and commands of the whole cluster, busiest first. All figures are estimates.</summary>
internal sealed record HotReport(IReadOnlyList<HotKey> Keys, IReadOnlyList<HotCommand> Commands, IReadOnlyList<MissingMember> Missing);

/// <summary>A busy key, with the commands that use it, most frequent first.</summary>
internal sealed record HotKey(int Database, string Key, long Requests, double PerSecond, IReadOnlyList<string> Commands);

/// <summary>A frequent command.</summary>
internal sealed record HotCommand(string Command, long Requests, double PerSecond);

/// <summary>The result of a size scan so far. Bytes are those of one copy's records, and each list has the largest first.</summary>
/// <param name="Done">True for the last report of a scan.</param>
/// <param name="SlotsScanned">The number of slots that are counted in full.</param>
/// <param name="SlotsMissed">The number of slots that no owner could scan.</param>
/// <param name="Keys">The number of keys.</param>
/// <param name="Bytes">Their size.</param>
/// <param name="Largest">The largest keys.</param>
/// <param name="Prefixes">The largest prefixes.</param>
/// <param name="Types">The totals of each type.</param>
/// <param name="Databases">The totals of each database.</param>
/// <param name="PrefixesAreExact">False if there were too many prefixes to track, so that their figures may be too low.</param>
/// <param name="Missing">The members that did not answer. Other owners have scanned their slots, where possible.</param>
internal sealed record BigReport(
    bool Done,
    int SlotsScanned,
    int SlotsMissed,
    long Keys,
    long Bytes,
    IReadOnlyList<BigKey> Largest,
    IReadOnlyList<SizeGroup> Prefixes,
    IReadOnlyList<SizeGroup> Types,
    IReadOnlyList<SizeGroup> Databases,
    bool PrefixesAreExact,
    IReadOnlyList<MissingMember> Missing
)
{
    /// <summary>The totals of each database, of those keys that a cache with the scanned prefix would have.</summary>
    public IReadOnlyList<SizeGroup> Evictable { get; init; } = [];

    /// <summary>True if the caller may not read every key, so that some may be left out.</summary>
    public bool Filtered { get; init; }

    /// <summary>Returns a sentence for each reason why figures may be too low.</summary>
    public IEnumerable<string> Caveats()
    {
        if (SlotsMissed > 0)
        {
            yield return $"No owner could scan {SlotsMissed} of the slots, so the figures are too low. Scan again when the cluster is healthy.";
        }

        if (!PrefixesAreExact)
        {
            yield return "There are too many prefixes to track them all, so the figures by prefix may be too low.";
        }
    }
}

/// <summary>A key and its size, including all its elements.</summary>
internal sealed record BigKey(int Database, string Key, string Type, long Bytes);

/// <summary>The keys of one prefix, type or database.</summary>
internal sealed record SizeGroup(string Name, long Keys, long Bytes);

/// <summary>A member that has not contributed to a report. <paramref name="Problem"/>: a sentence that names it.</summary>
internal sealed record MissingMember(string Id, string Problem);

/// <summary>The limits of the reports on slow, hot and big keys.</summary>
internal static class InsightLimits
{
    /// <summary>The default number of rows in a list.</summary>
    public const int Rows = 20;

    /// <summary>The largest number of rows in a list.</summary>
    public const int RowsMax = 100;

    /// <summary>The length of the longest prefix, in bytes.</summary>
    public const int PrefixBytesMax = 256;

    /// <summary>The age of the oldest slow command, in seconds.</summary>
    public const int SecondsMax = 3600;
}

/// <summary>The JSON format of these reports over HTTP.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(SlowReport))]
[JsonSerializable(typeof(HotReport))]
[JsonSerializable(typeof(BigReport))]
internal sealed partial class InsightWire : JsonSerializerContext;
