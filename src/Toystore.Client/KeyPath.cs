using System.Buffers;

namespace Toystore.Client;

/// <summary>Chooses where in a URL a key goes.</summary>
internal static class KeyPath
{
    private static readonly SearchValues<byte> KeptInPaths = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_~:."u8
    );

    /// <summary>
    /// Returns the target of a name below <paramref name="root"/>: in the path if no proxy changes it there, and otherwise in the query as
    /// <paramref name="parameter"/>.
    /// </summary>
    /// <remarks>
    /// Proxies decode a path and encode it again, but pass a query on as it is. YARP escapes <c>%2F</c> and invalid UTF-8 twice, nginx
    /// merges slashes, others cut at <c>;</c> or drop final dots, and all resolve <c>..</c>. The node's own web server refuses <c>%00</c>.
    /// </remarks>
    public static string Target(string root, string parameter, ReadOnlySpan<byte> name) =>
        name.ContainsAnyExcept(KeptInPaths) || name.EndsWith("."u8)
            ? $"{root}?{parameter}={PercentEncoding.Encode(name)}"
            : root + PercentEncoding.Encode(name);
}
