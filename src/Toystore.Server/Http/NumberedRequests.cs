using Microsoft.AspNetCore.Http;
using Toystore.Calls;

namespace Toystore.Server.Http;

/// <summary>The numbers that the .NET client gives its writes, where these are requests (docs/protocols/calls.md).</summary>
internal static class NumberedRequests
{
    /// <summary>The answer to a repeat whose first try may have run without its number.</summary>
    public static readonly Problem NotRepeatable = Problem.Invalid(CallTry.NotRepeatable);

    /// <summary>Takes the number of a request, if it has one, and has its answer marked. Returns false if it must not run.</summary>
    /// <param name="context">The request.</param>
    /// <param name="target">Its target, which loses the parameter of a repeat.</param>
    /// <param name="isNode">False for an application's own store, which keeps no receipts.</param>
    public static bool TryTake(HttpContext context, ref Target target, bool isNode)
    {
        if (context.Request.Headers[CallTry.Header] is not [{ } text])
        {
            return true;
        }

        string? repeat = null;
        if (!Target.TryTake(ref target, CallTry.RepeatParameter, ref repeat) || CallTry.Parse(text, repeat is not null) is not { } call)
        {
            return false;
        }

        if (isNode)
        {
            context.Features.Set(call);
            context.Response.OnStarting(() =>
            {
                context.Response.Headers[CallTry.Header] = call.Mark;
                return Task.CompletedTask;
            });
        }

        return isNode || !call.IsRepeat;
    }

    /// <summary>Returns the try that a request is; null if it has no number.</summary>
    public static CallTry? Of(HttpContext context) => context.Features.Get<CallTry>();
}
