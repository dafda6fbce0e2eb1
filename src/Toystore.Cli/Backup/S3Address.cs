using System.Web;

namespace Toystore.Cli.Backup;

/// <summary>The address of a bucket for backups.</summary>
/// <param name="Text">The address without its options.</param>
/// <param name="Bucket">The name of the bucket.</param>
/// <param name="Prefix">The prefix of the objects' names: empty, or ending with a slash.</param>
/// <param name="Endpoint">The URL of the server; null for Amazon.</param>
/// <param name="Region">The region; null if the address names none.</param>
/// <param name="AllowsInstanceCredentials">True if the server may be sent the credentials of the machine or container.</param>
internal sealed record S3Address(
    string Text,
    string Bucket,
    string Prefix,
    string? Endpoint,
    string? Region,
    bool AllowsInstanceCredentials
)
{
    /// <summary>The form of an address.</summary>
    public const string Form =
        "s3://BUCKET/PATH, with ?endpoint=https://HOST:PORT for a server other than Amazon's, region=REGION, and credentials=instance to "
        + "use the machine's role at that server";

    /// <summary>Parses an address; null if it does not have the <see cref="Form"/>.</summary>
    public static S3Address? Parse(string address)
    {
        if (!Uri.TryCreate(address, UriKind.Absolute, out var uri) || uri is not { Host.Length: > 0, UserInfo: "", Port: -1 })
        {
            return null;
        }

        var query = HttpUtility.ParseQueryString(uri.Query);
        var endpoint = query["endpoint"];
        var credentials = query["credentials"];
        if (
            query.AllKeys.Any(static name => name is not ("endpoint" or "region" or "credentials"))
            || (endpoint is not null && !IsHttp(endpoint))
            || credentials is not (null or "instance")
        )
        {
            return null;
        }

        var path = Uri.UnescapeDataString(uri.AbsolutePath).Trim('/');
        return new S3Address(
            uri.GetLeftPart(UriPartial.Path).TrimEnd('/'),
            uri.Host,
            path.Length > 0 ? $"{path}/" : "",
            endpoint,
            query["region"],
            AllowsInstanceCredentials: endpoint is null || credentials is not null
        );
    }

    /// <summary>
    /// Chooses the source of credentials, without reading them. The role of a machine is meant for Amazon, and every request carries its
    /// session token, so another server gets only the keys or the profile that the user has set.
    /// </summary>
    public S3Credentials ChooseCredentials(Func<string, string?> environment) =>
        AllowsInstanceCredentials ? S3Credentials.DefaultChain
        : string.IsNullOrEmpty(environment("AWS_ACCESS_KEY_ID")) ? S3Credentials.Profile
        : S3Credentials.Environment;

    private static bool IsHttp(string text) => Uri.TryCreate(text, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https";
}

/// <summary>A source of credentials for S3.</summary>
internal enum S3Credentials
{
    /// <summary>The SDK's chain, which ends with the role of the container or the machine.</summary>
    DefaultChain,

    /// <summary>The keys in <c>AWS_ACCESS_KEY_ID</c> and <c>AWS_SECRET_ACCESS_KEY</c> alone.</summary>
    Environment,

    /// <summary>The profile that <c>AWS_PROFILE</c> names, or the default one, alone.</summary>
    Profile,
}
