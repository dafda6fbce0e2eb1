using System.Text;
using Toystore.Core;
using Toystore.Core.Access;
using Toystore.Node.Access;

namespace Toystore.Server.Access;

/// <summary>
/// A client and its rights. The rights are looked up again whenever the users change, so revoking one also affects open connections and
/// pages. Safe to call from any thread.
/// </summary>
internal sealed class Caller(EndpointAccess access, Identity identity, Origin origin)
{
    private volatile Judged? _judged;

    /// <summary>The identity that the client has authenticated with.</summary>
    public Identity Identity => identity;

    /// <summary>The client's address and protocol.</summary>
    public Origin Origin => origin;

    /// <summary>The access control that has made this caller.</summary>
    public EndpointAccess Access => access;

    /// <summary>The name of the user.</summary>
    public string Name => Now.Name;

    /// <summary>The current rights; null if the client is not authenticated.</summary>
    public Permit? Permit => identity.Session is { } session && session.Id.Until <= access.Time.GetUtcNow() ? null : Now.Permit;

    /// <summary>True if the client is authenticated, or need not be.</summary>
    public bool IsIn => Permit is not null;

    /// <summary>The audit log, if it records access to any keys; null otherwise.</summary>
    public AuditLog? DataAudit { get; } = access.Node?.Audit is { HasData: true } audit ? audit : null;

    /// <summary>True if no request about data needs a check, or a line in the audit log.</summary>
    public bool IsUnchecked => DataAudit is null && Permit is { IsUnrestricted: true };

    private Judged Now => _judged is { } judged && ReferenceEquals(judged.State, access.Now) ? judged : Judge();

    /// <summary>Returns an entry for the audit log.</summary>
    public AuditEntry Entry(string command, string outcome) => new(Name, origin.Address, origin.Door, command, outcome);

    /// <summary>Returns an entry for the audit log about a key or a channel.</summary>
    public AuditEntry Entry(Right right, string outcome, ReadOnlySpan<byte> key) =>
        Entry(right.Name, outcome) with
        {
            Key = access.Node?.Audit.Shown(key),
        };

    /// <summary>Checks that the caller has a right, and logs a refusal.</summary>
    /// <exception cref="NotAllowedException">The caller lacks the right.</exception>
    public void Require(Right right)
    {
        if (Permit?.May(right) != true)
        {
            access.Refuse(Entry(right.Name, "refused"), "command", right.Name);
            throw new NotAllowedException(
                IsIn ? $"{Name} lacks the right '{right}'. An admin can grant it with `toystore user set {Name} +{right}`." : Gone
            );
        }
    }

    /// <summary>Checks that the caller may use a key in this way. Logs a refusal, and also the access if the key is audited.</summary>
    /// <exception cref="NotAllowedException">The caller lacks the right, or the audit log is strict and full.</exception>
    public void Require(Right right, ReadOnlySpan<byte> key, KeyUse use, string? requestId = null)
    {
        if (Permit?.May(right, key, use) != true)
        {
            Require(right);
            var entry = Entry(right, "refused", key) with { RequestId = requestId };
            var database = Databases.Of(key);
            if (Permit?.MayIn(right, database) == false)
            {
                access.Refuse(entry, "database", $"{database}");
                throw new NotAllowedException($"{Name} may not use database {database} with '{right}': the user's rules exclude it.");
            }

            access.Refuse(entry, "key", entry.Key ?? "");
            var verb = use switch
            {
                KeyUse.Write => "write",
                KeyUse.Both => "read and write",
                _ => "read",
            };
            var name = Databases.NameOf(key);
            var remedy = RemedyForKey(name, writes: use is KeyUse.Write or KeyUse.Both);
            throw new NotAllowedException($"{Name} may not {verb} the key {Printable.Of(name)} with '{right}'. {remedy}");
        }

        if (DataAudit?.Covers(key, use) == true && !Log(Entry(right, "allowed", key) with { RequestId = requestId }))
        {
            throw NotAllowedException.Unlogged();
        }
    }

    /// <summary>Checks that the caller has a right for a channel, and logs a refusal.</summary>
    /// <exception cref="NotAllowedException">The caller lacks the right.</exception>
    public void RequireChannel(Right right, byte[] channel)
    {
        if (Permit?.MayUseChannel(right, channel) != true)
        {
            Require(right);
            var entry = Entry(right, "refused", channel);
            access.Refuse(entry, "channel", entry.Key ?? "");
            throw new NotAllowedException($"{Name} may not use the channel {Printable.Of(channel)}. {RemedyForChannel(channel)}");
        }
    }

    /// <summary>Adds a line to the audit log. Returns false if the request must be refused because the line was dropped.</summary>
    public bool Log(AuditEntry entry) => access.Node?.Audit is not { } log || log.Add(entry) || !log.IsStrict;

    /// <summary>Adds the line of a change to the audit log, and waits for the disk. Returns false if the change must be refused.</summary>
    public async ValueTask<bool> KeepAsync(AuditEntry entry) =>
        access.Node?.Audit is not { } log || await log.KeepAsync(entry) || !log.IsStrict;

    /// <summary>The message for a caller whose login has become invalid.</summary>
    public string Gone =>
        $"{Name} is no longer logged in: the session has ended, the user was removed or disabled, or the secret has changed. Log in again.";

    /// <summary>Returns the sentence with the rule that would allow a key of this name.</summary>
    public string RemedyForKey(ReadOnlySpan<byte> name, bool writes) => Remedy((writes ? "~" : "%R~") + PatternFor(name));

    /// <summary>Returns the sentence with the rule that would allow a channel.</summary>
    public string RemedyForChannel(ReadOnlySpan<byte> channel) => Remedy($"&{PatternFor(channel)}");

    // Covers the name up to its first colon, or all keys of a work queue. Characters that a glob or a shell would misread become a `?`.
    private static string PatternFor(ReadOnlySpan<byte> name)
    {
        var end = name.StartsWith("queue:{"u8) ? name.IndexOf((byte)'}') : name.IndexOf((byte)':');
        var pattern = new StringBuilder();
        foreach (var each in end < 0 ? name : name[..(end + 1)])
        {
            pattern.Append(each is > (byte)' ' and <= (byte)'~' && !@"*[]\'"u8.Contains(each) ? (char)each : '?');
        }

        return end < 0 ? $"{pattern}" : $"{pattern}*";
    }

    private string Remedy(string rule) => $"An admin can allow it with `toystore user set {Name} '{rule}'`.";

    private Judged Judge()
    {
        var state = access.Now;
        var (name, permit) = identity.Under(state, access.IsOpen);
        return _judged = new Judged(state, name, permit);
    }

    private sealed record Judged(AccessState State, string Name, Permit? Permit);
}

/// <summary>A caller may not do what it has asked for; nothing was done. The message says why, and what to do.</summary>
internal sealed class NotAllowedException(string message) : Exception(message)
{
    /// <summary>The error message for a request that a strict audit log could not record.</summary>
    public const string UnloggedText = "The audit log of this node cannot keep up, or cannot be written; nothing was done. Try again.";

    /// <summary>True if the caller has the right, but a strict audit log could not take its line.</summary>
    public bool IsUnlogged { get; private init; }

    /// <summary>Returns the exception for a request that a strict audit log could not take.</summary>
    public static NotAllowedException Unlogged() => new(UnloggedText) { IsUnlogged = true };
}
