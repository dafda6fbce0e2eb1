namespace Toystore.Core.Logs;

/// <summary>An action or an event that a <see cref="LogVoter"/> leaves to its host.</summary>
internal abstract record LogEffect
{
    /// <summary>Send a message. It may get lost.</summary>
    internal sealed record Send(NodeId To, LogMessage Message) : LogEffect;

    /// <summary>An entry is committed. Entries come in order, and after a restart again from the cut.</summary>
    internal sealed record Committed(long Index, LogEntry Entry) : LogEffect;

    /// <summary>The entries up to a position were cut before this voter got them. It goes on after that position.</summary>
    internal sealed record Skipped(LogPosition Through) : LogEffect;

    /// <summary>
    /// The leader lacks entries that this voter had reported as committed, so the voter has dropped its log. That takes a forced topology,
    /// or a disk that has lost writes while all who had them were unreachable.
    /// </summary>
    internal sealed record Diverged : LogEffect;

    /// <summary>This voter leads. It will commit all entries that it has, unless it is deposed first.</summary>
    internal sealed record Elected(Term Term) : LogEffect;

    /// <summary>This voter has stopped leading. The next leader may or may not keep its uncommitted entries.</summary>
    internal sealed record Deposed : LogEffect;
}
