using Microsoft.AspNetCore.Http;

namespace Toystore.Server.Access;

/// <summary>
/// Detects cross-site requests, which another site's page makes a browser send on its user's behalf. Browsers send the page's <c>Origin</c>
/// (RFC 6454) with all requests except those for links, images and the like, which change nothing.
/// </summary>
internal static class ForeignPage
{
    /// <summary>True if a page of another site made the browser send a request.</summary>
    public static bool Sent(HttpRequest request)
    {
        var origins = request.Headers.Origin;
        if (origins.Count == 0)
        {
            return false;
        }

        // The scheme is not compared, because a proxy in front may have changed it.
        var origin = origins.ToString().AsSpan();
        var host = origin.IndexOf("://");
        return host < 0 || !origin[(host + 3)..].Equals(request.Headers.Host.ToString(), StringComparison.OrdinalIgnoreCase);
    }
}
