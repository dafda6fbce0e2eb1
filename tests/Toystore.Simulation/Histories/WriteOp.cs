using System.Globalization;
using Toystore.Core;
using Toystore.Core.Versions;

namespace Toystore.Simulation.Histories;

/// <summary>How a write ended, as its client was told.</summary>
internal enum Told
{
    /// <summary>Nothing yet.</summary>
    Nothing,

    Done,

    /// <summary>It did not happen, and will not.</summary>
    NotDone,

    /// <summary>Not done, because the key was not as the client asked.</summary>
    PreconditionFailed,

    /// <summary>The node did not know, or the connection to it broke.</summary>
    Unknown,
}

/// <summary>A put or a delete. A put's value begins with its name; a delete has a name too, which nobody ever sees.</summary>
internal sealed class WriteOp(int client, int node, Key key, string name) : Operation(client, node, key)
{
    private static readonly IReadOnlySet<string> Nothing = new HashSet<string>();

    public string Name => name;

    /// <summary>The whole value; null for a delete.</summary>
    public ReadOnlyMemory<byte>? Payload { get; init; }

    public bool IsDelete => Payload is null;

    public WriteOptions Options { get; init; } = new();

    /// <summary>What its client had seen; null if it wrote without a context.</summary>
    public SeenContext? Seen { get; init; }

    public DateTimeOffset? ExpiresAt { get; init; }

    public string? ContentEncoding { get; init; }

    /// <summary>True if the last write of the key wins.</summary>
    public bool IsLastWrite { get; init; }

    /// <summary>True if the policy of its key is to replace what is there.</summary>
    public bool IsOfReplacedKey { get; init; }

    /// <inheritdoc cref="Groups.SkipsLog"/>
    public bool SkipsLog { get; init; }

    /// <summary>
    /// True if it goes straight to the copies in any cluster: a write of a local key, or an unconditional one with its own W, with a
    /// context, or under the policy <c>siblings</c>.
    /// </summary>
    public bool IsQuorumRequest =>
        Group.IsLocal
        || SkipsLog
        || (Options.Precondition is null && (Options.W is not null || Seen is not null || !(IsLastWrite || IsOfReplacedKey)));

    /// <summary>True if the log's leader has made it, and so no copy need have it yet.</summary>
    public bool IsOfLog => !IsQuorumRequest && Dots.TrueForAll(static dot => dot.Actor.Node == default);

    /// <summary>The moment at which the log got it, if it was done without the log; <see cref="long.MaxValue"/> until then.</summary>
    public long LoggedAt { get; set; }

    /// <summary>Owners that have to hold it.</summary>
    public int Needed { get; set; }

    /// <summary>True if its region may have acknowledged it in the place of the voters (regions.md, rule 3).</summary>
    public bool MayHaveFallenBack { get; set; }

    /// <summary>When an owner may say that it does.</summary>
    public WriteDurability Durability { get; init; }

    /// <summary>
    /// True if the coordinator reads the versions to replace: for a delete without a context, for any write without one under the Replace
    /// policy, and for a put-if-present.
    /// </summary>
    public bool SeesForItself =>
        !IsLastWrite
        && (
            Options.Precondition is Precondition.Present || ((IsDelete || IsOfReplacedKey) && Seen is null && Options.Precondition is null)
        );

    /// <summary>
    /// True if it was retried without the first try's context, so that coordinators may have read the key more than once.
    /// </summary>
    public bool LooksAgain { get; set; }

    /// <summary>The number of timeouts, one after the other, that the timeout in its options stands for.</summary>
    public int Timeouts { get; set; } = 1;

    /// <summary>When its first dot reached a disk: what began later, it did not see.</summary>
    public long FirstDotAt { get; set; } = long.MaxValue;

    /// <summary>Values that it replaces for certain if its coordinator hears enough owners.</summary>
    public IReadOnlySet<string> ToReplace { get; set; } = Nothing;

    /// <summary>Values that it replaces for certain if it happens.</summary>
    public IReadOnlySet<string> Replaces { get; set; } = Nothing;

    /// <summary>How often it was sent.</summary>
    public int Attempts { get; set; } = 1;

    /// <summary>When it was sent last.</summary>
    public long AttemptBegan { get; set; }

    public Told Told { get; set; }

    /// <summary>The answer; null if there was none.</summary>
    public WriteOutcome? Outcome { get; set; }

    /// <summary>
    /// The write's dots, in the order in which they reached a disk. There is usually one, but each retry or new mint may add another.
    /// </summary>
    public List<Dot> Dots { get; } = [];

    /// <summary>Owners that were told to hold it: W, or fewer, where others do in their place.</summary>
    public int OwnersTold =>
        Outcome is WriteOutcome.Done { StandIns: > 0 } done ? done.Copies - done.StandIns
        : Outcome is WriteOutcome.Done { Copies: var copies } ? Math.Max(Needed, copies)
        : Needed;

    /// <summary>Since when how many owners know of it, as far as that was promised.</summary>
    public List<Fact> Facts { get; } = [];

    /// <summary>True if somebody who may have seen it may have replaced it: nobody need ever see it again.</summary>
    public bool MayBeReplaced { get; set; }

    /// <summary>What the wall clocks said when it began, by node.</summary>
    public IReadOnlyList<DateTimeOffset> ClocksAtBegin { get; set; } = [];

    /// <summary>The latest time that any wall clock had shown when it ended last.</summary>
    public DateTimeOffset LatestClockAtEnd { get; set; }

    public bool MayHaveHappened => Told is not (Told.NotDone or Told.PreconditionFailed);

    /// <summary>
    /// True if its coordinator may still read the key, although the client has stopped waiting with an unknown outcome. The read is over
    /// once its dots are on disks.
    /// </summary>
    public bool MayLookLater =>
        SeesForItself
        && MayHaveHappened
        && (LooksAgain ? IsPending || Dots.Count < Attempts : Dots.Count == 0 && (IsPending || Told != Told.Done));

    /// <summary>True if it may replace another write: its client, or its coordinator, may have seen that.</summary>
    public bool MayReplace(WriteOp other) =>
        other != this
        && (
            (Seen?.Perhaps.Contains(other.Name) ?? false)
            || (SeesForItself && (MayLookLater || other.Begin < (LooksAgain ? End : Math.Min(End, FirstDotAt))))
        );

    /// <summary>The highest of its dots; default if none was seen.</summary>
    public Dot Highest => Dots.Count == 0 ? default : Dots.Max();

    /// <summary>The lowest of its dots; default if none was seen.</summary>
    public Dot Lowest => Dots.Count == 0 ? default : Dots.Min();

    /// <summary>Describes the write for reports.</summary>
    public override string ToString()
    {
        var after =
            Seen is null ? ""
            : Seen.Shown.Count == 0 ? " with a context"
            : $" over {string.Join(", ", Seen.Shown)}";
        var condition = Options.Precondition is { } precondition ? $" if {precondition.GetType().Name.ToLowerInvariant()}" : "";
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{name} ({(IsDelete ? "delete" : "put")} of {Key} by {Who}{after}{condition}, {Where}, W = {Needed}, {Durability.ToString().ToLowerInvariant()}{(Attempts > 1 ? $", sent {Attempts} times" : "")}, told {Told.ToString().ToLowerInvariant()}{(Outcome is WriteOutcome.Done done ? $" with {done.Copies} copies{(done.StandIns > 0 ? $", {done.StandIns} of them stand-ins'" : "")}" : "")}; dots: {(Dots.Count == 0 ? "none seen" : string.Join(" ", Dots))})"
        );
    }
}
