namespace Toystore.Core.Logs;

/// <summary>The state of a <see cref="LogVoter"/>, with what it knows only in that state.</summary>
internal abstract class Role
{
    /// <summary>A role that repeats a question to all voters until the answers let it move on.</summary>
    internal abstract class Asking(Survey survey) : Role
    {
        /// <summary>The answers so far.</summary>
        public Survey Survey => survey;
    }

    /// <summary>The disk may have forgotten a promise, so the voter follows no leader until the others have told it their terms.</summary>
    internal sealed class Starting(Survey survey) : Asking(survey);

    /// <summary>The voter takes a leader's entries, or waits for a leader.</summary>
    internal sealed class Following(Instant heardAt) : Role
    {
        /// <summary>The time of the last message from the term's leader or candidate.</summary>
        public Instant HeardAt { get; set; } = heardAt;

        /// <summary>The leader; null until it has sent something.</summary>
        public NodeId? Leader { get; set; }

        /// <summary>The index up to which the log in memory is known to be the leader's.</summary>
        public long Shared { get; set; }

        /// <summary>The latest round that the leader has sent.</summary>
        public long Round { get; set; }
    }

    /// <summary>
    /// The voter has no leader, and asks whether the others have one. It raises no term yet, or a node that was cut off would depose a
    /// working leader on its return (pre-vote: Ongaro's dissertation, §9.6).
    /// </summary>
    internal sealed class Polling(Survey survey) : Asking(survey);

    /// <summary>A step of the election for the voter's own term.</summary>
    internal abstract class Candidate(Survey survey) : Asking(survey);

    /// <summary>The candidate waits for a quorum to sync its term.</summary>
    internal sealed class Preparing(Survey survey) : Candidate(survey);

    /// <summary>
    /// The candidate asks again, for the best log. A voter that answers now and then loses its disk will hear of the term from the quorum
    /// that has it already. After the first question it might not, and would help the old leader to commit.
    /// </summary>
    internal sealed class Choosing(Survey survey) : Candidate(survey);

    /// <summary>The candidate copies the best log.</summary>
    internal sealed class Copying(Survey survey, NodeId source, LogPosition target, long shared) : Candidate(survey)
    {
        /// <summary>The voter that has the best log.</summary>
        public NodeId Source => source;

        /// <summary>The end of the best log.</summary>
        public LogPosition Target => target;

        /// <summary>The index up to which the candidate's log is known to be the source's.</summary>
        public long Shared => shared;
    }

    /// <summary>The voter leads.</summary>
    internal sealed class Leading(Progress[] followers, long first) : Role
    {
        /// <summary>The other voters.</summary>
        public Progress[] Followers => followers;

        /// <summary>The index of the term's first entry.</summary>
        public long First => first;

        /// <summary>The number that messages to the followers carry now.</summary>
        public long Round { get; set; }

        /// <summary>The time of the next heartbeat.</summary>
        public Instant HeartbeatAt { get; set; }
    }
}
