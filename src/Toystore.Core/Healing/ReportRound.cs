using Toystore.Core.Placement;
using Toystore.Core.Versions;

namespace Toystore.Core.Healing;

/// <summary>
/// The reports of all members of a topology, gathered in one pass. If one member does not answer, the round is void: ask all of them again.
/// </summary>
internal sealed class ReportRound(Topology topology)
{
    private readonly Dictionary<NodeId, MemberReport> _reports = [];

    /// <summary>True once every member has reported.</summary>
    public bool IsComplete => _reports.Count == topology.Members.Length;

    /// <summary>The processes that have reported; meaningless until all have.</summary>
    public ProcessSet Processes => ProcessSet.Of(topology.Epoch.Lineage, _reports.Values.Select(report => report.Process));

    /// <summary>The lowest mark of all reports.</summary>
    public HybridTime LowestMark => _reports.Values.Min(report => report.Mark);

    /// <summary>The lowest clock of all reports.</summary>
    public HybridTime LowestClock => _reports.Values.Min(report => report.Clock);

    /// <summary>The number of the oldest topology that a member followed.</summary>
    public ulong OldestDocument => _reports.Values.Min(report => report.Document);

    /// <summary>The number of the newest topology that a member followed.</summary>
    public ulong NewestDocument => _reports.Values.Max(report => report.Document);

    /// <summary>True if <paramref name="other"/> has exactly the members that have reported.</summary>
    public bool IsOfAllIn(Topology other) =>
        other.Members.Length == _reports.Count && Array.TrueForAll(other.Members.ToArray(), member => _reports.ContainsKey(member.Id));

    /// <summary>The slots of which some member holds an undelivered copy.</summary>
    public SlotSet Held { get; } = new();

    /// <summary>
    /// The slots in which this member's copies lack something that the log had after the last report. They get no ticket from this round.
    /// </summary>
    public SlotSet BehindLog { get; set; } = new();

    /// <summary>Adds a report. Ignores it if the sender is no member, or if the report names another node.</summary>
    public void Add(NodeId from, MemberReport report)
    {
        if (report.Process.Node != from || topology.Member(from) is null)
        {
            return;
        }

        _reports[from] = report;
        Held.UnionWith(report.Held);
    }

    /// <summary>True if the same processes have reported as in an earlier round, and none of them has dropped a copy since.</summary>
    public bool HasNoDropsSince(ReportRound earlier) =>
        _reports.All(report =>
            earlier._reports.TryGetValue(report.Key, out var before)
            && before.Process == report.Value.Process
            && before.Drops == report.Value.Drops
        );
}
