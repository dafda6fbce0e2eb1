using static Toystore.Core.Logs.LogMessage;

namespace Toystore.Core.Logs;

/// <summary>One question to all voters, as a fold over their answers. The question is repeated until the asker moves on.</summary>
/// <param name="id">A random number, so that no answer from before the survey counts.</param>
/// <param name="began">The time of the first question.</param>
/// <param name="options">The pauses between the questions.</param>
internal sealed class Survey(ulong id, Instant began, LogOptions options)
{
    private readonly Dictionary<NodeId, Status> _answers = [];
    private readonly HashSet<NodeId> _unreachable = [];
    private TimeSpan _pause = options.FirstPause;

    /// <summary>The number that the questions carry, and their answers repeat.</summary>
    public ulong Id => id;

    /// <summary>The time of the first question.</summary>
    public Instant Began { get; } = began;

    /// <summary>The time of the next question.</summary>
    public Instant AskAt { get; private set; } = began;

    /// <summary>True if some voter knows of a leader or a candidate.</summary>
    public bool ShowsLeader => _answers.Values.Any(static answer => answer.IsLed);

    /// <summary>The voter with the best log, and the end of that log.</summary>
    public (NodeId Voter, LogPosition Last) Best =>
        _answers.Select(static answer => (answer.Key, answer.Value.Last)).MaxBy(static answer => answer.Last);

    /// <summary>Notes that the question has been sent.</summary>
    public void NoteAsked(Instant now)
    {
        AskAt = now + _pause;
        _pause = TimeSpan.FromTicks(Math.Min(2 * _pause.Ticks, options.Heartbeat.Ticks));
    }

    /// <summary>Notes an answer, unless it belongs to another survey.</summary>
    public void Add(NodeId voter, Status answer)
    {
        if (answer.Survey == id)
        {
            _answers[voter] = answer;
        }
    }

    /// <summary>Notes that a voter cannot be reached, so that nothing waits for it.</summary>
    public void AddUnreachable(NodeId voter) => _unreachable.Add(voter);

    /// <summary>True if each of these voters has answered, cannot be reached, or has been silent for too long.</summary>
    public bool HasHeardAllReachable(IEnumerable<NodeId> voters, Instant now) =>
        now >= Began + options.Silence || voters.All(voter => _answers.ContainsKey(voter) || _unreachable.Contains(voter));

    /// <summary>
    /// True if enough of a group agree. A voter that has lost its log counts only if all agree: then no better log is left to wait for.
    /// </summary>
    public bool HasQuorum(VoterGroup group, Func<Status, bool> agrees)
    {
        var agreeing = group.Members.Select(_answers.GetValueOrDefault).OfType<Status>().Where(agrees).ToList();
        return agreeing.Count == group.Members.Length || agreeing.Count(static answer => answer.Trust != DiskTrust.Lost) >= group.Needed;
    }

    /// <summary>True if enough of every group agree.</summary>
    public bool HasQuorum(Electorate electorate, Func<Status, bool> agrees) => electorate.Groups.All(group => HasQuorum(group, agrees));
}
