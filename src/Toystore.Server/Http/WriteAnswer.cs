using System.Globalization;
using Microsoft.AspNetCore.Http;
using Toystore.Calls;

namespace Toystore.Server.Http;

/// <summary>Responses to writes and deletes.</summary>
internal static class WriteAnswer
{
    /// <summary>The problem of a write that the node gave up half-way, for example because it is stopping.</summary>
    public static readonly Problem GivenUp = Problem.Unknown(
        "The node stopped before it knew the outcome. Read the key to see what it holds now, and then decide whether to write again."
    );

    private static readonly string[] Counts = [.. Enumerable.Range(0, 10).Select(count => count.ToString(CultureInfo.InvariantCulture))];

    /// <summary>Writes the outcome of a write or delete as the response.</summary>
    /// <param name="context">The request.</param>
    /// <param name="outcome">The outcome of the write or delete.</param>
    /// <param name="written">The value of the write; null for a delete.</param>
    /// <param name="isLastWrite">True if the write was to win over all other values.</param>
    public static ValueTask WriteAsync(HttpContext context, WriteOutcome outcome, Value? written = null, bool isLastWrite = false)
    {
        // Step 10 of a PUT (quorum-requests.md): the outcome becomes a status and headers.
        var headers = context.Response.Headers;
        if (outcome is WriteOutcome.Done done)
        {
            context.Response.StatusCode = StatusCodes.Status204NoContent;
            headers[HeaderName.Context] = done.Context.Text;
            if (written is { } value)
            {
                headers.ETag = EntityTags.Of(value, isLastWrite);
            }

            headers[HeaderName.Copies] =
                done.Copies < Counts.Length ? Counts[done.Copies] : done.Copies.ToString(CultureInfo.InvariantCulture);
            headers[HeaderName.Durability] = done.Durability == WriteDurability.Fsync ? "fsync" : "os";
            if (done.StandIns > 0)
            {
                headers[HeaderName.StandIns] = done.StandIns.ToString(CultureInfo.InvariantCulture);
            }

            if (done.Update is not { } result)
            {
                return ValueTask.CompletedTask;
            }

            context.Response.StatusCode = StatusCodes.Status200OK;
            context.Response.ContentType = "application/octet-stream";
            headers.XContentTypeOptions = "nosniff"; // the value may look like a page
            return Answer.Bytes(context, UpdateCodec.BodyOf(result));
        }

        WithContextOfFailure(headers, outcome);
        return Answer.Problem(context, Problem.Of(outcome));
    }

    /// <summary>Adds the context with which a failed write can be repeated, if it has one, and returns all headers.</summary>
    public static IHeaderDictionary WithContextOfFailure(IHeaderDictionary headers, WriteOutcome outcome)
    {
        if (((outcome as WriteOutcome.PreconditionFailed)?.Context ?? (outcome as WriteOutcome.Unknown)?.Context) is { } context)
        {
            headers[HeaderName.Context] = context.Text;
        }

        return headers;
    }
}
