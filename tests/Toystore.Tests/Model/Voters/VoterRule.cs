namespace Toystore.Tests.Model.Voters;

/// <summary>
/// The rules of docs/protocols/log.md that a <see cref="VoterWorld"/> can switch off. The state machine has no switches: the world lies to
/// it instead.
/// </summary>
public enum VoterRule
{
    /// <summary>Every rule holds.</summary>
    None,

    /// <summary>A promise counts once it is synced. Off: every answer claims so.</summary>
    PromiseIsSynced,

    /// <summary>A candidate takes the best log. Off: every answer shows an empty one.</summary>
    BestLogIsTaken,

    /// <summary>A candidate asks twice. Off: the network repeats a voter's first promise as its second answer.</summary>
    CandidateAsksAgain,

    /// <summary>An entry is acknowledged once it is synced. Off: a crash undoes the last write.</summary>
    EntryIsSynced,

    /// <summary>A read is confirmed in the leader's term. Off: it only waits for the commit.</summary>
    ReadIsConfirmed,

    /// <summary>A voter that starts asks the others for their terms. Off: they answer with the lowest.</summary>
    StarterAsksForTerms,

    /// <summary>A candidate that counts a restarted voter waits for all in reach. Off: a restarted voter claims to be verified.</summary>
    RestartedIsDoubted,

    /// <summary>A lost disk does not count. Off: its voter starts as if it had only restarted.</summary>
    LostDoesNotCount,

    /// <summary>A voter is verified once it has caught up. Off: the leader's first message after an answer verifies it.</summary>
    VerifiedAfterCatchingUp,

    /// <summary>A new generation needs the promises of the former one. Off: the topology names no former voters.</summary>
    FormerVotersPromise,
}
