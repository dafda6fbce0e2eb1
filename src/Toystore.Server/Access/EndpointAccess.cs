using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Toystore.Core.Access;
using Toystore.Node.Access;

namespace Toystore.Server.Access;

/// <summary>
/// Authenticates the clients of a node's endpoints (docs/decisions/0012-who-may-use-a-node.md). A client with one of the node's tokens may
/// do everything. Any other is identified as a user by its secret or its certificate.
/// </summary>
/// <param name="tokens">The tokens, as in <see cref="ToystoreServerOptions.Tokens"/>.</param>
/// <param name="node">The users and the audit log; null if the endpoints are hosted without a node.</param>
/// <param name="time">The clock.</param>
internal sealed class EndpointAccess(IReadOnlyList<string> tokens, NodeAccess? node, TimeProvider time)
{
    /// <summary>The longest token, in characters.</summary>
    public const int TokenCharsMax = 256;

    /// <summary>The shortest token, in characters: too long to be guessed if it was drawn at random.</summary>
    public const int TokenCharsMin = 16;

    private const string Unlearned = "The node is starting, and does not know the cluster's users yet. Try again in a moment.";

    private readonly byte[][] _tokens = [.. tokens.Select(Encoding.ASCII.GetBytes)];

    /// <summary>True if anonymous clients are allowed until the cluster has a user. Defaults to true if there is no token.</summary>
    public bool IsOpen { get; init; } = tokens.Count == 0;

    /// <summary>The error message if all clients are refused until the cluster has a user; null otherwise.</summary>
    public string? ClosedWithoutUsers { get; init; }

    /// <summary>True if a client CA is configured, so that any certificate that gets past TLS is valid.</summary>
    public bool TakesCertificates { get; init; }

    /// <summary>True if anonymous clients must use a host name of the node's own machine.</summary>
    public bool ChecksHost { get; init; }

    /// <summary>True if the host application does its own authorization, so that every client may do everything.</summary>
    public bool TrustsAll { get; init; }

    /// <summary>
    /// The token with which the nodes of a local cluster use each other's HTTP API; null in any other cluster. Unlike
    /// <see cref="Tokens"/>, it does not make clients authenticate.
    /// </summary>
    public string? LocalToken { get; init; }

    /// <summary>The users and the audit log; null if the endpoints are hosted without a node.</summary>
    public NodeAccess? Node => node;

    /// <summary>The users at this moment.</summary>
    public AccessState Now => node?.Now ?? AccessState.Unknown;

    /// <summary>The clock.</summary>
    public TimeProvider Time => time;

    /// <summary>The node's tokens, each of which grants every right.</summary>
    public IReadOnlyList<string> Tokens => tokens;

    /// <summary>The most recent refusals.</summary>
    public RefusalLog Refusals { get; } = new(time);

    /// <summary>The auditing of clients that use a token.</summary>
    public TokenNotes TokenNotes { get; } = new(node, time);

    /// <summary>True if a text could be a token: 16 to 256 visible characters of ASCII, none of them a comma or a semicolon.</summary>
    public static bool IsToken(string text) =>
        text.Length is >= TokenCharsMin and <= TokenCharsMax && text.All(letter => letter is > ' ' and <= '~' and not ';' and not ',');

    /// <summary>
    /// True if a secret is one of the node's tokens. The time that the check takes does not reveal how much of a token was right.
    /// </summary>
    public bool HasToken(ReadOnlySpan<byte> secret)
    {
        var isOne = false;
        foreach (var own in _tokens)
        {
            isOne |= CryptographicOperations.FixedTimeEquals(own, secret);
        }

        return isOne;
    }

    /// <summary>True if a secret is <see cref="LocalToken"/>.</summary>
    public bool IsLocalToken(ReadOnlySpan<byte> secret) =>
        LocalToken is not null && CryptographicOperations.FixedTimeEquals(Encoding.ASCII.GetBytes(LocalToken), secret);

    /// <summary>Returns the caller for a client that has sent no secret. It may have no rights.</summary>
    public Caller Of(Origin origin, X509Certificate2? certificate) =>
        new(
            this,
            TrustsAll ? Identity.Trusted
                : certificate is not null && TakesCertificates ? Identity.OfCertificate(CommonNameOf(certificate))
                : Identity.Anonymous,
            origin
        );

    /// <summary>Returns the caller for a client that has a token, and notes once an hour where it comes from.</summary>
    public Caller OfToken(Origin origin)
    {
        var caller = new Caller(this, Identity.Token, origin);
        TokenNotes.Note(caller);
        return caller;
    }

    /// <summary>Logs a client in as a user. A wrong secret goes to the audit log.</summary>
    /// <param name="name">The name of the user.</param>
    /// <param name="secret">The secret, which must not change until this has ended.</param>
    /// <param name="origin">The origin of the client.</param>
    public async ValueTask<Login> LogInAsync(string name, ReadOnlyMemory<byte> secret, Origin origin)
    {
        var now = Now;
        if (node is not null && !now.IsKnown && User.IsName(name) && name is not (User.Default or User.Token))
        {
            return Login.Later(Unlearned);
        }

        var verdict =
            now.Section.IsEnforced && User.IsName(name)
                ? await node!.Secrets.CheckAsync(now.Section, now.Cluster, name, secret, origin.HostText)
                : default;
        if (verdict.IsBusy)
        {
            return Login.Later("Too many passwords were wrong or are being checked. Try again in a second.");
        }

        if (verdict.User is { } user)
        {
            var caller = new Caller(this, Identity.OfSecret(user, verdict.Hash), origin);
            if (caller.IsIn)
            {
                return new Login(caller, null);
            }

            if (Now.IsStale)
            {
                return Login.Later(
                    "This node has not heard from a majority of members for too long, so its list of users may be stale. Ask another node."
                );
            }
        }

        // An unknown name is not logged, since it may be a password in the wrong field.
        Refuse(new AuditEntry(now.Section.Find(name)?.Name ?? "?", origin.Address, origin.Door, "auth", "refused"), "auth", "auth");
        return Starting();
    }

    /// <summary>Returns the outcome of a refused login. It says to retry later if the node admits nobody until it has users.</summary>
    public Login Starting() =>
        node is null || IsOpen || tokens.Count > 0 || TakesCertificates ? default
        : !Now.IsKnown ? Login.Later(Unlearned)
        : !Now.Section.IsEnforced && ClosedWithoutUsers is { } reason ? Login.Later(reason)
        : default;

    /// <summary>Logs the refusal of an unauthenticated client, if it presented a certificate.</summary>
    public void RefuseCertificate(Caller stranger)
    {
        if (stranger.Identity is { IsProved: true, Session: null })
        {
            var entry = stranger.Entry("auth", "refused") with { Detail = "a certificate" };
            Refuse(User.IsName(entry.User) ? entry : entry with { User = "?" }, "auth", "auth");
        }
    }

    /// <summary>Notes a refusal, for the audit log and for <c>ACL LOG</c>.</summary>
    /// <param name="entry">The entry.</param>
    /// <param name="reason">The kind of right that is missing: <c>auth</c>, <c>command</c>, <c>key</c> or <c>channel</c>.</param>
    /// <param name="what">The command, key or channel that was refused.</param>
    /// <param name="context">The place of a Redis command: <c>toplevel</c> or <c>multi</c>.</param>
    public void Refuse(AuditEntry entry, string reason, string what, string context = "toplevel")
    {
        node?.Audit.Add(entry);
        Refusals.Add(new Refusal(reason, context, what, entry.User), entry.Address);
    }

    // A subject with several common names, or none, matches no user.
    private static string CommonNameOf(X509Certificate2 certificate) =>
        certificate
            .SubjectName.EnumerateRelativeDistinguishedNames()
            .Where(static part => !part.HasMultipleElements && part.GetSingleElementType().Value == "2.5.4.3")
            .ToList()
            is [var only]
            ? only.GetSingleElementValue() ?? ""
            : "";
}

/// <summary>The outcome of a log-in; <c>default</c> for a wrong name or secret.</summary>
/// <param name="Caller">The caller; null if the client is not let in.</param>
/// <param name="Delay">The reason why the same log-in may succeed later, in sentences; null if it will not.</param>
internal readonly record struct Login(Caller? Caller, string? Delay)
{
    /// <summary>Returns the outcome of a log-in that may succeed later.</summary>
    public static Login Later(string reason) => new(null, reason);
}
