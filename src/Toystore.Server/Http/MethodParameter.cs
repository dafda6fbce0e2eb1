using Microsoft.AspNetCore.Http;

namespace Toystore.Server.Http;

/// <summary>
/// The parameter <c>?method=</c>, by which a POST to a key or a collection stands for a PUT or a DELETE. Proxies repeat those two when an
/// answer is lost, which makes a conditional write run twice.
/// </summary>
internal static class MethodParameter
{
    /// <summary>The answer to a request whose parameter is invalid.</summary>
    public static readonly Problem Invalid = Problem.Invalid("Name the method once, as method=put or method=delete.");

    /// <summary>Gives a POST the method that it stands for, and removes the parameter. Returns false if that is invalid.</summary>
    /// <param name="request">The request.</param>
    /// <param name="target">The target of the request.</param>
    /// <param name="route">The path after <c>/v1/</c>.</param>
    public static bool TryApply(HttpRequest request, ref Target target, ReadOnlySpan<char> route)
    {
        var isKey = route.StartsWith("keys/", StringComparison.Ordinal);
        if (!HttpMethods.IsPost(request.Method) || !(isKey || route.StartsWith("collections/", StringComparison.Ordinal)))
        {
            return true;
        }

        string? named = null;
        if (!Target.TryTake(ref target, "method", ref named))
        {
            return false;
        }

        switch (named?.ToUpperInvariant())
        {
            case "DELETE":
                request.Method = HttpMethods.Delete;
                return true;
            case "PUT":
            case null when isKey:
                request.Method = HttpMethods.Put;
                return true;
            default:
                return named is null;
        }
    }
}
