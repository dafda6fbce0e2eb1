using System.Buffers.Text;
using System.Text;
using Toystore.Core.Access;

namespace Toystore.Server.Access;

/// <summary>
/// The credential in an <c>Authorization</c> header: <c>Bearer TOKEN</c> or <c>Bearer NAME:SECRET</c> (RFC 6750), or <c>Basic</c> with a
/// name and a secret (RFC 7617). A token is valid under any name, since browsers ask for one.
/// </summary>
internal static class HttpCredential
{
    private const string Bearer = "Bearer ";
    private const string Basic = "Basic ";
    private const int BytesMax = 1024;

    /// <summary>True for a header of the kind that browsers remember, and repeat by themselves.</summary>
    public static bool IsBasic(string header) => header.StartsWith(Basic, StringComparison.OrdinalIgnoreCase);

    /// <summary>Logs in the client that has sent a header.</summary>
    public static ValueTask<Login> LogInAsync(string header, EndpointAccess access, Origin origin)
    {
        Span<byte> bytes = stackalloc byte[BytesMax];
        if (!Encoding.ASCII.TryGetBytes(header, bytes, out var length))
        {
            return default;
        }

        if (header.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase))
        {
            return LogInAsync(bytes[Bearer.Length..length], mayLackName: true, access, origin);
        }

        return
            IsBasic(header)
            && Base64.DecodeFromUtf8InPlace(bytes[Basic.Length..length], out var decoded) == System.Buffers.OperationStatus.Done
            ? LogInAsync(bytes.Slice(Basic.Length, decoded), mayLackName: false, access, origin)
            : default;
    }

    private static ValueTask<Login> LogInAsync(ReadOnlySpan<byte> given, bool mayLackName, EndpointAccess access, Origin origin)
    {
        var colon = given.IndexOf((byte)':');
        var secret = given[(colon + 1)..];
        return colon < 0 && !mayLackName ? default
            : access.HasToken(mayLackName ? given : secret) || access.IsLocalToken(given) ? new(new Login(access.OfToken(origin), null))
            : access.LogInAsync(colon > 0 ? Encoding.Latin1.GetString(given[..colon]) : User.Default, secret.ToArray(), origin);
    }
}
