using System.Net;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.DependencyInjection;
using Toystore.Core.Access;
using Toystore.Node;
using Toystore.Server.Access;
using Toystore.Server.Http;

namespace Toystore.Server.Console;

/// <summary>
/// The form at which people log in, once the cluster has users. It stands in the place of any page that a stranger asks for, and is sent
/// to the address of that page, so that a link leads where it should. It needs no script, and nothing else from the node.
/// </summary>
internal static class LoginPage
{
    private const int BodyBytesMax = 4096;
    private const string LoggedOutHere =
        "You are logged out at this node. It cannot reach a majority of the cluster now, and will end the session on the others when it can.";

    /// <summary>True for a request that sends the form, or that of the button to log out.</summary>
    public static bool IsSent(HttpRequest request) =>
        HttpMethods.IsPost(request.Method)
        && request.ContentType?.StartsWith("application/x-www-form-urlencoded", StringComparison.OrdinalIgnoreCase) == true;

    /// <summary>Logs the browser in, or out if the form has no secret, and sends it to the page again.</summary>
    public static async Task TakeAsync(HttpContext context, EndpointAccess access, Origin origin)
    {
        var body = await RequestBody.ReadAsync(context, BodyBytesMax);
        var form = QueryHelpers.ParseQuery(Encoding.UTF8.GetString(body ?? []));
        if (form.TryGetValue("secret", out var given))
        {
            var name = form.GetValueOrDefault("name").ToString().Trim();
            var secret = Encoding.UTF8.GetBytes(given.ToString());
            var isToken = access.HasToken(secret);
            var (caller, delay) = isToken
                ? new Login(access.OfToken(origin), null)
                : await access.LogInAsync(name.Length > 0 ? name : User.Default, secret, origin);
            if (caller is null)
            {
                await ShowAsync(context, delay ?? "The name or the secret is wrong, or the user is disabled.", name);
                return;
            }

            SessionCookie.Set(context, caller, isToken ? given.ToString() : null);
        }
        else if (!await LogOutAsync(context, access))
        {
            await ShowAsync(context, LoggedOutHere);
            return;
        }

        context.Response.StatusCode = StatusCodes.Status303SeeOther;
        context.Response.Headers.Location = context.Request.PathBase.Add(context.Request.Path) + context.Request.QueryString;
    }

    /// <summary>
    /// Shows the form, with the reason why it is shown again, if any. <paramref name="isKnown"/>: true if the visitor is a user.
    /// </summary>
    public static ValueTask ShowAsync(HttpContext context, string? problem = null, string name = "", bool isKnown = false)
    {
        var response = context.Response;
        response.StatusCode = isKnown ? StatusCodes.Status403Forbidden : StatusCodes.Status401Unauthorized;
        response.ContentType = "text/html; charset=utf-8";
        response.Headers.WWWAuthenticate = "Bearer realm=\"Toystore\""; // with Basic the browser would ask in a box of its own
        response.Headers.CacheControl = "no-store";
        response.Headers.ContentSecurityPolicy =
            "default-src 'none'; style-src 'unsafe-inline'; img-src data:; form-action 'self'; frame-ancestors 'none'";
        var alert = problem is null ? "" : $"<p role=\"alert\">{WebUtility.HtmlEncode(problem)}</p>";
        return Answer.Bytes(
            context,
            Encoding.UTF8.GetBytes(
                $$"""
                <!DOCTYPE html>
                <html lang="en">
                <meta charset="utf-8">
                <meta name="viewport" content="width=device-width, initial-scale=1">
                <title>Toystore: log in</title>
                <link rel="icon" href="data:,">
                <style>
                  :root { color-scheme: light dark }
                  body { font: .95rem system-ui, sans-serif; margin: 0; background: light-dark(#f6f7f9, #12151b); color: light-dark(#1c2330, #e6e9ef) }
                  main { max-width: 20rem; margin: 15vh auto; padding: 1.5rem; border-radius: 6px; background: light-dark(#fff, #1a1f28) }
                  h1 { font-size: 1.4rem; margin-top: 0 }
                  input, button { display: block; box-sizing: border-box; width: 100%; margin: .25rem 0 1rem; padding: .6rem; font: inherit }
                  button { border: 0; border-radius: 6px; background: light-dark(#1d5fbf, #7db1ff); color: light-dark(#fff, #0b1522); cursor: pointer }
                  [role=alert] { color: light-dark(#c0272d, #ff8080) }
                </style>
                <main>
                  <h1>Log in to Toystore</h1>
                  {{alert}}
                  <form method="post">
                    <label>User <input name="name" value="{{WebUtility.HtmlEncode(
                    name
                )}}" autocomplete="username" autocapitalize="none" autofocus></label>
                    <label>Secret <input name="secret" type="password" autocomplete="current-password"></label>
                    <button>Log in</button>
                  </form>
                  <p>A node's token works as the secret, without a user.</p>
                </main>
                </html>
                """
            )
        );
    }

    // Returns false if only this node knows of the log-out so far.
    private static async Task<bool> LogOutAsync(HttpContext context, EndpointAccess access)
    {
        SessionCookie.Remove(context);
        return SessionCookie.Read(context.Request, access)?.Session is not { } session
            || await context.RequestServices.GetRequiredService<ToystoreNode>().Users.LogOutAsync(session.Id);
    }
}
