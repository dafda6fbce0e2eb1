using System.Net;
using Microsoft.AspNetCore.Http;

namespace Toystore.Server.Http;

/// <summary>
/// Detection of clients on the node's own machine: their connection comes from one of its own addresses, and no proxy has forwarded the
/// request. A browser on the machine does not count, because it may act for any page of the web. Its headers reveal it.
/// </summary>
internal static class FromHere
{
    private static readonly string[] Passed = ["Forwarded", "X-Forwarded-For", "X-Real-IP", "Via"];
    private static readonly string[] OfBrowsers = ["Origin", "Sec-Fetch-Site"];

    /// <summary>True if a client on the node's own machine made the request, and it was no browser.</summary>
    public static bool Is(HttpContext context) => IsDirect(context) && !HasAny(context.Request.Headers, OfBrowsers);

    /// <summary>True if a client on the node's own machine made the request, which may be a browser.</summary>
    public static bool IsDirect(HttpContext context) =>
        IsOwn(context.Connection.RemoteIpAddress, context.Connection.LocalIpAddress) && !IsForwarded(context.Request);

    /// <summary>True if a proxy says that it has forwarded the request.</summary>
    public static bool IsForwarded(HttpRequest request) => HasAny(request.Headers, Passed);

    private static bool IsOwn(IPAddress? from, IPAddress? to) => from is not null && (IPAddress.IsLoopback(from) || from.Equals(to));

    private static bool HasAny(IHeaderDictionary headers, string[] names)
    {
        foreach (var name in names)
        {
            if (headers.ContainsKey(name))
            {
                return true;
            }
        }

        return false;
    }
}
