using System.Net;
using Microsoft.AspNetCore.Http;
using Toystore.Node.Access;
using Toystore.Server.Access;

namespace Toystore.Server.Http;

/// <summary>
/// The step of every HTTP request that finds out who asks: by its <c>Authorization</c> header, its cookie or its certificate, in this
/// order. Where a client need not say who it is, which only the node's own machine can reach, the <c>Host</c> header must name that
/// machine: a site could otherwise point its own name at this machine, and its pages could read here (DNS rebinding).
/// </summary>
/// <param name="access">The access control.</param>
/// <param name="door">The name of the endpoint in the audit log.</param>
internal sealed class AccessPassage(EndpointAccess access, string door)
{
    // Programs use the first scheme, browsers support the second.
    private static readonly string[] Challenges =
    [
        "Bearer realm=\"Toystore\"",
        "Basic realm=\"Toystore: a user and its secret, or any name and the token\", charset=\"UTF-8\"",
    ];

    private string? _host; // the last host that was accepted

    // For a node that admitted everybody until the cluster got its first user.
    private static readonly Problem LockedOut = Problem.Stranger.And(
        $"The cluster has asked for a login since its first user was added. {UserChanges.WayBack}"
    );

    /// <summary>The access control.</summary>
    public EndpointAccess Access => access;

    /// <summary>Answers a request with the problem for which it is not let in.</summary>
    public static ValueTask RefuseAsync(HttpContext context, Problem problem)
    {
        if (problem.Status == StatusCodes.Status401Unauthorized)
        {
            context.Response.Headers.WWWAuthenticate = Challenges;
        }

        return Answer.Problem(context, problem);
    }

    /// <summary>Returns the origin of a request.</summary>
    public Origin OriginOf(HttpContext context) =>
        new(door, context.Connection.RemoteIpAddress, context.Connection.RemotePort, context.Request.IsHttps || FromHere.IsDirect(context));

    /// <summary>Returns the caller of a request, or else the problem for which it is not let in.</summary>
    public ValueTask<(Caller? Caller, Problem? Problem)> IdentifyAsync(HttpContext context)
    {
        // An open node ignores the header, and so does an application that asks for itself: it may be meant for a proxy, or for that.
        var origin = OriginOf(context);
        var header = context.Request.Headers.Authorization;
        return header.Count == 0 || access.TrustsAll || (access.IsOpen && !access.Now.Section.IsEnforced)
            ? new(WithoutSecret(context, origin, access.IsOpen ? LockedOut : Problem.Stranger))
            : LogInAsync(context, origin, header.ToString());
    }

    private async ValueTask<(Caller?, Problem?)> LogInAsync(HttpContext context, Origin origin, string header) =>
        await HttpCredential.LogInAsync(header, access, origin) switch
        {
            ({ } caller, _) => Checked(context, caller),
            (_, { } delay) => (null, Problem.Later(delay)),
            _ => access.Now.Section.IsEnforced ? (null, Problem.WrongSecret) : WithoutSecret(context, origin, Problem.WrongSecret),
        };

    private (Caller?, Problem?) WithoutSecret(HttpContext context, Origin origin, Problem refusal)
    {
        var caller =
            !access.TrustsAll && SessionCookie.Read(context.Request, access) is { } identity
                ? new Caller(access, identity, origin)
                : access.Of(origin, context.Connection.ClientCertificate);
        if (caller.IsIn)
        {
            access.TokenNotes.Note(caller);
            return Checked(context, caller);
        }

        access.RefuseCertificate(caller);
        return (null, access.Starting().Delay is { } delay ? Problem.Later(delay) : refusal);
    }

    private (Caller?, Problem?) Checked(HttpContext context, Caller caller) =>
        !access.ChecksHost || caller.Identity.IsProved || IsForHere(context.Request.Headers.Host)
            ? (caller, null)
            : (null, Problem.WrongHost);

    private bool IsForHere(string? host)
    {
        if (string.IsNullOrEmpty(host) || host == _host)
        {
            return true;
        }

        var name = new HostString(host).Host;
        if (
            !IPAddress.TryParse(name, out _)
            && !name.Equals("localhost", StringComparison.OrdinalIgnoreCase)
            && !name.EndsWith(".localhost", StringComparison.OrdinalIgnoreCase)
        )
        {
            return false;
        }

        _host = host;
        return true;
    }
}
