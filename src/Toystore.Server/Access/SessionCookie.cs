using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using Toystore.Core.Access;

namespace Toystore.Server.Access;

/// <summary>
/// The cookie of a browser that has logged in: <c>session:signature:name</c>. All members have the key, and the list of sessions that have
/// logged out. The signature also covers the secret that was given, so the session ends with that secret.
/// </summary>
internal static class SessionCookie
{
    private const string Name = "toystore";
    private static readonly TimeSpan Lifetime = TimeSpan.FromHours(12);

    /// <summary>Gives the browser the cookie of a caller. <paramref name="token"/>: the token that it has given, if any.</summary>
    public static void Set(HttpContext context, Caller caller, string? token)
    {
        var identity = caller.Identity;
        var until = caller.Access.Time.GetUtcNow() + Lifetime;
        var session = new SessionId((uint)until.ToUnixTimeSeconds(), (uint)RandomNumberGenerator.GetInt32(int.MaxValue));
        var signature = SignatureOf(caller.Access.Now.Section.Key!, identity, session, token ?? identity.Hash);
        context.Response.Cookies.Append(Name, $"{session}:{signature}:{identity.Name}", OptionsFor(context, Lifetime));
    }

    /// <summary>Makes the browser forget its cookie.</summary>
    public static void Remove(HttpContext context) => context.Response.Cookies.Delete(Name, OptionsFor(context, null));

    /// <summary>Returns the identity in a request's cookie; null if it has none that is valid.</summary>
    public static Identity? Read(HttpRequest request, EndpointAccess access)
    {
        var section = access.Now.Section;
        if (
            section is not { IsEnforced: true, Key: { } key }
            || request.Headers.Cookie.Count == 0
            || request.Cookies[Name]?.Split(':') is not [var id, var signature, var name]
            || SessionId.Read(id) is not { } session
        )
        {
            return null;
        }

        var candidates =
            name == User.Token ? access.Tokens.Select(static token => (Identity.Token, token))
            : section.Find(name) is { } user ? user.Secrets.Add("").Select(hash => (Identity.OfSecret(user, hash), hash))
            : [];
        foreach (var (identity, secret) in candidates)
        {
            if (
                CryptographicOperations.FixedTimeEquals(
                    Encoding.ASCII.GetBytes(SignatureOf(key, identity, session, secret)),
                    Encoding.ASCII.GetBytes(signature)
                )
            )
            {
                return identity with { Session = (key, session) };
            }
        }

        return null;
    }

    private static string SignatureOf(SessionKey key, Identity identity, SessionId session, string secret) =>
        Base64Url.EncodeToString(
            HMACSHA256.HashData(
                key.Bytes.Span,
                Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{identity.Name} {identity.Birth} {session} {secret}"))
            )
        );

    private static CookieOptions OptionsFor(HttpContext context, TimeSpan? lifetime) =>
        new()
        {
            HttpOnly = true,
            SameSite = SameSiteMode.Strict,
            Secure = context.Request.IsHttps,
            MaxAge = lifetime,
            IsEssential = true,
        };
}
