using System.Text.Json.Serialization;

namespace Toystore;

/// <summary>The users of a cluster, their rights, and the audit log (docs/operations/security.md).</summary>
public interface IClusterAccess
{
    /// <summary>Returns the users and roles, and the members that still accept a token.</summary>
    ValueTask<UsersReport> UsersAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Changes users and roles atomically: all changes are made, or none. Needs a majority of the members that decide on the topology.
    /// Waits a second for the other members to hear of it.
    /// </summary>
    ValueTask<UserChangeReport> ChangeUsersAsync(UserOrder order, CancellationToken cancellationToken = default);

    /// <summary>Checks whether a user may do something, without doing it.</summary>
    /// <param name="user">The name of the user.</param>
    /// <param name="right">A command, as rules name it: <c>get</c>, <c>client|list</c>.</param>
    /// <param name="key">The key or channel that the command is for; null for none.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    ValueTask<RightReport> MayAsync(string user, string right, string? key = null, CancellationToken cancellationToken = default);

    /// <summary>Returns the newest entries in the audit logs of all members.</summary>
    ValueTask<AuditReport> AuditAsync(AuditQuery query, CancellationToken cancellationToken = default);
}

/// <summary>The users and roles of a cluster.</summary>
/// <param name="Enforced">True once the cluster has a user: every client then has to log in.</param>
/// <param name="Users">The users, ascending by name.</param>
/// <param name="Roles">The roles, the built-in ones first.</param>
/// <param name="TakeTokens">The ids of the members that admit anyone who has their token.</param>
/// <param name="Silent">The ids of the members that did not answer.</param>
public sealed record UsersReport(
    bool Enforced,
    IReadOnlyList<UserStatus> Users,
    IReadOnlyList<UserStatus> Roles,
    IReadOnlyList<string> TakeTokens,
    IReadOnlyList<string> Silent
);

/// <summary>A user or a role.</summary>
/// <param name="Name">The name.</param>
/// <param name="Flags">Some of <c>on</c>, <c>off</c>, <c>nopass</c> and <c>offline</c>; none for a role.</param>
/// <param name="Secrets">The hashes of the user's secrets.</param>
/// <param name="Rules">The rules about keys, channels and commands.</param>
public sealed record UserStatus(string Name, IReadOnlyList<string> Flags, IReadOnlyList<string> Secrets, IReadOnlyList<string> Rules);

/// <summary>Changes of users and roles that are made together, in their order.</summary>
/// <param name="Changes">The changes.</param>
public sealed record UserOrder(IReadOnlyList<UserChange> Changes)
{
    /// <summary>True to make the changes even if nobody could change users afterwards.</summary>
    public bool Force { get; init; }

    /// <summary>True to end the sessions of all browsers as well.</summary>
    public bool EndSessions { get; init; }
}

/// <summary>A change of one user or role.</summary>
/// <param name="Name">The name. The user or role is created if necessary.</param>
/// <param name="Rules">Rules as for Redis' <c>ACL SETUSER</c>, which are added to the existing ones; null to remove the user or
/// role.</param>
public sealed record UserChange(string Name, IReadOnlyList<string>? Rules)
{
    /// <summary>True for a role.</summary>
    public bool Role { get; init; }

    /// <summary>True to refuse the change if the name is in use, false to refuse it if it is not; null for neither.</summary>
    public bool? New { get; init; }

    /// <summary>Returns the name, and none of the rules: they may have passwords.</summary>
    public override string ToString() => Name;
}

/// <summary>The outcome of a <see cref="UserOrder"/>.</summary>
/// <param name="Done">True if the changes hold.</param>
/// <param name="Summary">What has happened, or why nothing has, in sentences.</param>
/// <param name="Behind">The ids of the members that are not known to have the changes yet, and may still apply the earlier users and
/// rights.</param>
public sealed record UserChangeReport(bool Done, string Summary, IReadOnlyList<string> Behind)
{
    /// <summary>
    /// True if the changes may have been made, or may still be made. Keep a new secret then: it may be the only valid one.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Unknown { get; init; }
}

/// <summary>The answer to whether a user may do something.</summary>
/// <param name="Allowed">True if the user may.</param>
/// <param name="Summary">The answer and its reason, in a sentence.</param>
public sealed record RightReport(bool Allowed, string Summary);

/// <summary>A filter for the entries of the audit logs.</summary>
public sealed record AuditQuery
{
    /// <summary>The highest <see cref="Limit"/>.</summary>
    public const int LimitMax = 10_000;

    /// <summary>The user whose entries to return; null for all.</summary>
    public string? User { get; init; }

    /// <summary>The maximum age of an entry; null for any.</summary>
    public TimeSpan? Last { get; init; }

    /// <summary>The largest number of entries, 1 to <see cref="LimitMax"/>; 1000 by default.</summary>
    public int Limit { get; init; } = 1000;
}

/// <summary>Entries of the members' audit logs.</summary>
/// <param name="Entries">The newest entries that were asked for, oldest first.</param>
/// <param name="Incomplete">The ids of the members that did not answer, or could not read all of their logs in time.</param>
public sealed record AuditReport(IReadOnlyList<AuditEntry> Entries, IReadOnlyList<string> Incomplete);

/// <summary>A line of an audit log. It never contains a secret or a value.</summary>
/// <param name="User">The user; <c>token</c> for a node's token, <c>?</c> for a name that no user has.</param>
/// <param name="Address">The address of the client; <c>?</c> inside a script.</param>
/// <param name="Door"><c>redis</c>, <c>http</c>, <c>console</c> or <c>script</c>; <c>node</c> for the node or its application.</param>
/// <param name="Command">The right that was used, or <c>auth</c> for a log-in.</param>
/// <param name="Outcome"><c>allowed</c> or <c>refused</c>; for a change <c>ordered</c>, then <c>done</c>, <c>failed</c> or
/// <c>unknown</c>; <c>missing</c> for lines that were dropped.</param>
public sealed record AuditEntry(string User, string Address, string Door, string Command, string Outcome)
{
    /// <summary>The time, by the node's clock.</summary>
    public DateTimeOffset Time { get; init; }

    /// <summary>The id of the node.</summary>
    public string Node { get; init; } = "";

    /// <summary>The first 128 bytes of the key or channel, percent-encoded, or their hash; null if there is none.</summary>
    public string? Key { get; init; }

    /// <summary>More about the action, in words; null if there is no more.</summary>
    public string? Detail { get; init; }

    /// <summary>The id that the client gave its write; null if it gave none.</summary>
    public string? RequestId { get; init; }

    /// <summary>True if the disk refused the line at first, so that the action went ahead without it.</summary>
    public bool Delayed { get; init; }
}
