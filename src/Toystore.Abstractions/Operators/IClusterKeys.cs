namespace Toystore;

/// <summary>
/// Manages the keys that encrypt the gossip between members, for operators. Secrets go in and never come out: keys are named by their
/// fingerprints.
/// </summary>
public interface IClusterKeys
{
    /// <summary>Returns the fingerprints of every member's keys.</summary>
    ValueTask<KeysReport> KeysAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Takes one step of a key change on every member. A step that a member has already taken is no error, so a step that did not reach all
    /// members is simply repeated.
    /// </summary>
    ValueTask<KeysReport> ChangeKeysAsync(KeyChange change, CancellationToken cancellationToken = default);
}

/// <summary>One step of a key change: add the new key everywhere, use it everywhere, remove the old one everywhere.</summary>
/// <param name="Step"><c>add</c>, <c>use</c> or <c>remove</c>.</param>
/// <param name="Key">For <c>add</c> the secret, Base64 of 16, 24 or 32 bytes. For <c>use</c> and <c>remove</c> the fingerprint, eight
/// hexadecimal digits.</param>
/// <param name="Without">Members that are down and need not take part. They get the keys when they are back, as long as one of theirs is
/// still in use.</param>
public sealed record KeyChange(string Step, string Key, IReadOnlyList<string>? Without = null)
{
    /// <summary>Returns the step alone, since the key of <c>add</c> is a secret.</summary>
    public override string ToString() => Step;
}

/// <summary>The keys of the members, and the next step.</summary>
/// <param name="Done">True if every member that was to take part has taken the step; for a list of keys, true if all members can read each
/// other's packets.</param>
/// <param name="Summary">The outcome, and the next command to type.</param>
/// <param name="Members">Every member, by id.</param>
public sealed record KeysReport(bool Done, string Summary, IReadOnlyList<MemberKeys> Members);

/// <summary>The keys of one member.</summary>
/// <param name="Id">The node id.</param>
/// <param name="Keys">The fingerprints of the member's keys, the one in use first; null if they could not be read.</param>
/// <param name="Seals">True if the member encrypts the packets that it sends.</param>
/// <param name="TakesOpen">True if the member accepts unencrypted packets.</param>
/// <param name="Problem">The reason why the member did not answer or not take the step; null if all is well.</param>
public sealed record MemberKeys(string Id, IReadOnlyList<string>? Keys, bool Seals, bool TakesOpen, string? Problem);
