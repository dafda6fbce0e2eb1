using static Toystore.Core.Logs.LogMessage;

namespace Toystore.Core.Logs;

/// <summary>One question to all voters, as a fold over their answers. The question is repeated until the asker moves on.</summary>
/// <param name="id">A random number, so that no answer from before the survey counts.</param>
/// <param name="began">The time of the first question.</param>
/// <param name="options">The pauses between the questions.</param>
internal sealed class Survey(ulong id, Instant began, LogOptions options)
{
    private readonly Dictionary<NodeId, (Status Status, Instant At)> _answers = [];
    private readonly HashSet<NodeId> _unreachable = [];
    private TimeSpan _pause = options.FirstPause;

    /// <summary>The number that the questions carry, and their answers repeat.</summary>
    public ulong Id => id;

    /// <summary>The time of the first question.</summary>
    public Instant Began { get; } = began;

    /// <summary>The time of the next question.</summary>
    public Instant AskAt { get; private set; } = began;

    /// <summary>True if some voter knows of a leader or a candidate.</summary>
    public bool ShowsLeader => _answers.Values.Any(static answer => answer.Status.IsLed);

    /// <summary>The voter with the best log, and the end of that log.</summary>
    public (NodeId Voter, LogPosition Last) Best =>
        _answers.Select(static answer => (answer.Key, answer.Value.Status.Last)).MaxBy(static answer => answer.Last);

    /// <summary>Notes that the question has been sent.</summary>
    public void NoteAsked(Instant now)
    {
        AskAt = now + _pause;
        _pause = TimeSpan.FromTicks(Math.Min(2 * _pause.Ticks, options.Heartbeat.Ticks));
    }

    /// <summary>Notes an answer, unless it belongs to another survey.</summary>
    public void Add(NodeId voter, Status answer, Instant now)
    {
        if (answer.Survey == id)
        {
            _answers[voter] = (answer, now);
        }
    }

    /// <summary>Notes that a voter cannot be reached, so that nothing waits for it.</summary>
    public void AddUnreachable(NodeId voter)
    {
        _answers.Remove(voter);
        _unreachable.Add(voter);
    }

    /// <summary>Drops the answers of voters that have fallen silent.</summary>
    public void ForgetSilent(Instant now)
    {
        foreach (var (voter, _) in _answers.Where(answer => now >= answer.Value.At + options.Silence).ToList())
        {
            _answers.Remove(voter);
        }
    }

    /// <summary>Returns a voter's latest answer; null if it has none.</summary>
    public Status? AnswerOf(NodeId voter) => _answers.GetValueOrDefault(voter).Status;

    /// <summary>True if a voter has not answered, and is not worth waiting for.</summary>
    public bool IsOutOfReach(NodeId voter, Instant now) =>
        !_answers.ContainsKey(voter) && (_unreachable.Contains(voter) || now >= Began + options.Silence);

    /// <summary>True if each of these voters has answered, cannot be reached, or has been silent for too long.</summary>
    public bool HasHeardAllReachable(IEnumerable<NodeId> voters, Instant now) =>
        voters.All(voter => _answers.ContainsKey(voter) || IsOutOfReach(voter, now));

    /// <summary>
    /// True if enough of a group agree. A voter that has lost its log counts only if all agree: then no better log is left to wait for.
    /// </summary>
    public bool HasQuorum(VoterGroup group, Func<Status, bool> agrees)
    {
        var agreeing = group.Members.Select(AnswerOf).OfType<Status>().Where(agrees).ToList();
        return agreeing.Count == group.Members.Length || agreeing.Count(static answer => answer.Trust != DiskTrust.Lost) >= group.Needed;
    }

    /// <summary>True if enough of every group agree.</summary>
    public bool HasQuorum(Electorate electorate, Func<Status, bool> agrees) => electorate.Groups.All(group => HasQuorum(group, agrees));
}
