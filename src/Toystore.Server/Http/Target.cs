using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Toystore.Server.Http;

/// <summary>
/// The target of a request as it was sent, split at its first question mark. <c>GET http://host/path</c> works as well as <c>GET /path</c>.
/// </summary>
internal readonly struct Target
{
    private readonly string _text;
    private readonly int _pathStart;
    private readonly int _pathEnd;

    private Target(string text)
    {
        _text = text;
        if (text.Length == 0 || text[0] != '/')
        {
            var scheme = text.IndexOf("://", StringComparison.Ordinal);
            var path = scheme < 0 ? -1 : text.AsSpan(scheme + 3).IndexOfAny('/', '?');
            _pathStart = path < 0 ? text.Length : scheme + 3 + path;
        }

        var query = text.AsSpan(_pathStart).IndexOf('?');
        _pathEnd = query < 0 ? text.Length : _pathStart + query;
    }

    /// <summary>The path, from the first slash to the question mark.</summary>
    public ReadOnlySpan<char> Path => _pathStart == _pathEnd ? "/" : _text.AsSpan(_pathStart, _pathEnd - _pathStart);

    /// <summary>The query, without the question mark.</summary>
    public ReadOnlySpan<char> Query => _pathEnd >= _text.Length ? default : _text.AsSpan(_pathEnd + 1);

    public static Target Of(HttpContext context) => Parse(context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget);

    public static Target Parse(string rawTarget) => new(rawTarget);

    /// <summary>
    /// Removes a parameter from a target, and puts it into <paramref name="value"/>. Returns false if that already has one, or if the
    /// parameter is given twice.
    /// </summary>
    public static bool TryTake(ref Target target, string parameter, ref string? value)
    {
        if (!target.Query.Contains(parameter, StringComparison.Ordinal))
        {
            return true;
        }

        var others = new List<string>();
        var reader = new QueryReader(target.Query);
        while (reader.Next(out var name, out var text))
        {
            if (!name.SequenceEqual(parameter))
            {
                others.Add($"{name}={text}");
            }
            else if (value is null)
            {
                value = text.ToString();
            }
            else
            {
                return false;
            }
        }

        target = Parse($"{target.Path}?{string.Join('&', others)}");
        return true;
    }
}

/// <summary>
/// A reader of the parameters in a query, which it leaves percent-encoded. HTTP libraries write a space as <c>+</c>, which it returns as
/// <c>%20</c>.
/// </summary>
internal ref struct QueryReader(ReadOnlySpan<char> query)
{
    private ReadOnlySpan<char> _rest = query.Contains('+') ? query.ToString().Replace("+", "%20", StringComparison.Ordinal) : query;

    public bool Next(out ReadOnlySpan<char> name, out ReadOnlySpan<char> value)
    {
        while (!_rest.IsEmpty)
        {
            var end = _rest.IndexOf('&');
            var parameter = end < 0 ? _rest : _rest[..end];
            _rest = end < 0 ? default : _rest[(end + 1)..];
            if (!parameter.IsEmpty)
            {
                var equals = parameter.IndexOf('=');
                name = equals < 0 ? parameter : parameter[..equals];
                value = equals < 0 ? default : parameter[(equals + 1)..];
                return true;
            }
        }

        name = value = default;
        return false;
    }
}
