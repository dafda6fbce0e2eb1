using System.Globalization;
using Microsoft.AspNetCore.Http;

namespace Toystore.Server.Http;

/// <summary>Responses to reads.</summary>
internal static class ReadAnswer
{
    /// <summary>Writes the outcome of a read as the response.</summary>
    /// <param name="context">The request.</param>
    /// <param name="outcome">The outcome of the read.</param>
    /// <param name="isLastWrite">True if the request asked for the last write only.</param>
    public static ValueTask WriteAsync(HttpContext context, ReadOutcome outcome, bool isLastWrite)
    {
        WithMarks(context.Response.Headers, outcome);
        if (outcome is ReadOutcome.Found found)
        {
            return Found(context, found, isLastWrite);
        }

        if (outcome is ReadOutcome.NotFound { Context: { } seen })
        {
            context.Response.Headers[HeaderName.Context] = seen.Text;
        }

        return Answer.Problem(context, Problem.Of(outcome));
    }

    /// <summary>Adds the headers that say where a read was answered, and returns all headers.</summary>
    public static IHeaderDictionary WithMarks(IHeaderDictionary headers, ReadOutcome outcome)
    {
        if (outcome.StandIns > 0)
        {
            headers[HeaderName.StandIns] = outcome.StandIns.ToString(CultureInfo.InvariantCulture);
        }

        if (outcome.IsLocal.Value)
        {
            headers[HeaderName.Local] = "true";
        }

        if (outcome.MayBeStale)
        {
            headers[HeaderName.Stale] = "true";
        }

        return headers;
    }

    /// <summary>Writes a single value as the response, its bytes as they are.</summary>
    public static ValueTask One(HttpContext context, Value value)
    {
        ContentTypes.Set(context.Response, value.ContentType);
        if (value.ContentEncoding is { } encoding)
        {
            context.Response.Headers.ContentEncoding = encoding;
        }

        if (value.ExpiresAt is { } moment)
        {
            context.Response.Headers[HeaderName.ExpiresAt] = Moment(moment);
        }

        return Answer.Bytes(context, value.Bytes);
    }

    /// <summary>Returns a time in the form of RFC 3339, in UTC and with milliseconds.</summary>
    public static string Moment(DateTimeOffset moment) =>
        moment.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    private static ValueTask Found(HttpContext context, ReadOutcome.Found found, bool isLastWrite)
    {
        var headers = context.Response.Headers;
        headers[HeaderName.Context] = found.Context.Text;
        var isOne = found.Values.Count == 1;
        var inParts = !isOne && WantsParts(context.Request);
        var tag = isOne ? EntityTags.Of(found.Values[0], isLastWrite) : EntityTags.Of(found.Values, inParts);
        headers.ETag = tag;
        if (!isOne)
        {
            headers.Vary = "Accept";
        }

        var known = context.Request.Headers.IfNoneMatch;
        if (known.Count > 0 && EntityTags.AnyIs(known, tag))
        {
            context.Response.StatusCode = StatusCodes.Status304NotModified;
            return ValueTask.CompletedTask;
        }

        return isOne
            ? One(context, found.Values[0])
            : (inParts ? SeveralValues.InParts(found) : SeveralValues.InJson(found)).WriteAsync(context);
    }

    private static bool WantsParts(HttpRequest request)
    {
        double parts = 0,
            json = 0;
        foreach (var accepted in request.GetTypedHeaders().Accept)
        {
            var quality = accepted.Quality ?? 1;
            if (
                accepted.MediaType.Equals("multipart/mixed", StringComparison.OrdinalIgnoreCase)
                || accepted.MediaType.Equals("multipart/*", StringComparison.OrdinalIgnoreCase)
            )
            {
                parts = Math.Max(parts, quality);
            }
            else if (accepted.MediaType.Equals("application/json", StringComparison.OrdinalIgnoreCase))
            {
                json = Math.Max(json, quality);
            }
        }

        return parts > 0 && parts >= json;
    }
}
