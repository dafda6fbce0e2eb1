using Microsoft.AspNetCore.Http;

namespace Toystore.Server.Http;

/// <summary>
/// The parameters of <c>/v1/keys/{key}</c> that another route refuses. If it ignored them, it would report success without the expiry,
/// condition, quorum or protection against retries that the client has asked for.
/// </summary>
/// <param name="refused">The parameters to refuse.</param>
/// <param name="isWrite">True to refuse conditions too.</param>
/// <param name="advice">The sentences that say what to do instead.</param>
internal sealed class UnsupportedParameters(Parameters refused, bool isWrite, string advice)
{
    /// <summary>The parameters that change what a read returns.</summary>
    public const Parameters OfReads = Parameters.R | Parameters.Policy | Parameters.Sloppy;

    /// <summary>The parameters that change what a write does, apart from its expiry.</summary>
    public const Parameters OfWrites =
        Parameters.Context | Parameters.W | Parameters.Policy | Parameters.Durability | Parameters.RequestId | Parameters.Sloppy;

    /// <summary>Returns the refusal of a request that has one of the parameters in a header or the query; otherwise null.</summary>
    public Problem? Check(HttpRequest request, Target target) =>
        Find(request.Headers, target.Query) is { } name ? Problem.Invalid($"This request cannot take {name}. {advice}") : null;

    private string? Find(IHeaderDictionary headers, ReadOnlySpan<char> query)
    {
        if (isWrite && (headers.IfMatch.Count > 0 || headers.IfNoneMatch.Count > 0))
        {
            return "If-Match or If-None-Match";
        }

        foreach (var (name, _) in headers)
        {
            if (IsRefused(RequestParameters.OfHeader(name)))
            {
                return name;
            }
        }

        var reader = new QueryReader(query);
        while (reader.Next(out var name, out _))
        {
            if (IsRefused(RequestParameters.Named(name)))
            {
                return $"?{name}=";
            }
        }

        return null;
    }

    private bool IsRefused(Parameters parameter) => (parameter & refused) != Parameters.None;
}
