using System.Globalization;
using System.Net;
using Toystore.Core.Access;
using Toystore.Node.Access;

namespace Toystore.Server.Access;

/// <summary>The credentials that a client has presented. The rights that they grant depend on the current users.</summary>
internal sealed record Identity
{
    /// <summary>The identity of an unauthenticated client.</summary>
    public static readonly Identity Anonymous = new(Proof.None, User.Default);

    /// <summary>The identity of a client that has a node's token.</summary>
    public static readonly Identity Token = new(Proof.Token, User.Token);

    /// <summary>The identity of a client that an application has let in.</summary>
    public static readonly Identity Trusted = new(Proof.Application, "application");

    private readonly Proof _proof;

    private Identity(Proof proof, string name)
    {
        _proof = proof;
        Name = name;
    }

    private enum Proof
    {
        None,
        Application,
        Token,
        Certificate,
        Secret,
        Script,
    }

    /// <summary>The name of the user, or the common name of the certificate.</summary>
    public string Name { get; }

    /// <summary>The <see cref="User.Birth"/> of the user whose secret was given.</summary>
    public ulong Birth { get; private init; }

    /// <summary>The hash of that secret; empty if the user needs none.</summary>
    public string Hash { get; private init; } = "";

    /// <summary>The key that has signed the session of a browser, and the session; null for any other client.</summary>
    public (SessionKey Key, SessionId Id)? Session { get; init; }

    /// <summary>True if the client has shown a token, a certificate or a secret.</summary>
    public bool IsProved => _proof is Proof.Token or Proof.Certificate || Hash.Length > 0;

    /// <summary>True if the client has shown a token.</summary>
    public bool IsToken => _proof == Proof.Token;

    /// <summary>True if no change of users can take a right from the client.</summary>
    public bool IsLasting => _proof is Proof.Token or Proof.Application && Session is null;

    /// <summary>Returns the identity of a client with a certificate of the node's authority.</summary>
    public static Identity OfCertificate(string commonName) => new(Proof.Certificate, commonName);

    /// <summary>Returns the identity of a client that has given a secret of a user.</summary>
    public static Identity OfSecret(User user, string hash) => new(Proof.Secret, user.Name) { Birth = user.Birth, Hash = hash };

    /// <summary>Returns the identity of a script's user, whom the client's node has checked; null stands for all rights.</summary>
    public static Identity OfScript(string? user) => user is null ? Trusted : new(Proof.Script, user);

    /// <summary>Returns the client's name and rights, given the users. The rights are null if it is not admitted.</summary>
    /// <param name="state">The users.</param>
    /// <param name="isOpen">True if anonymous clients are allowed until there is a user.</param>
    public (string Name, Permit? Permit) Under(AccessState state, bool isOpen)
    {
        var section = state.Section;
        if (Session is { } session && !state.Honours(session.Key, session.Id))
        {
            return (Name, null);
        }

        if (_proof is Proof.Token or Proof.Application)
        {
            return (Name, Permit.Everything);
        }

        if (!section.IsEnforced)
        {
            return _proof == Proof.Certificate
                ? (User.Certificate, Permit.Everything)
                : (Name, isOpen && _proof == Proof.None ? Permit.Everything : null);
        }

        var user = _proof == Proof.Certificate ? section.FindCertified(Name) : section.Find(Name);
        var isProved = _proof switch
        {
            Proof.Certificate or Proof.Script => true,
            Proof.Secret => user?.Birth == Birth && (user.NeedsNoSecret || user.Secrets.Contains(Hash)),
            _ => user is { NeedsNoSecret: true },
        };
        return (
            user?.Name ?? Name,
            isProved && user is { IsOn: true } && (user.WorksOffline || !state.IsStale) ? section.PermitOf(user) : null
        );
    }
}

/// <summary>A client's address and protocol.</summary>
/// <param name="Door"><c>redis</c>, <c>http</c> or <c>console</c>.</param>
/// <param name="Host">The address of its machine; null if that is not known.</param>
/// <param name="Port">Its port.</param>
/// <param name="IsPrivate">True if nobody else can read the connection: it has TLS, or stays on this machine.</param>
internal readonly record struct Origin(string Door, IPAddress? Host, int Port, bool IsPrivate)
{
    /// <summary>The address of the machine, as text.</summary>
    public string HostText => Host is { IsIPv4MappedToIPv6: true } ? Host.MapToIPv4().ToString() : Host?.ToString() ?? "?";

    /// <summary>The address with its port.</summary>
    public string Address => string.Create(CultureInfo.InvariantCulture, $"{(HostText.Contains(':') ? $"[{HostText}]" : HostText)}:{Port}");
}
