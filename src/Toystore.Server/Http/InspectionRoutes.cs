using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Microsoft.AspNetCore.Http;

namespace Toystore.Server.Http;

/// <summary>
/// The routes <c>/v1/cluster/history</c>, for the figures and events of the last hour, and <c>/v1/cluster/copies/{key}</c>, for the copy
/// that each owner of a key holds.
/// </summary>
internal sealed class InspectionRoutes(IClusterInspection inspection)
{
    private const int SecondsMax = 3600;
    private const string Copies = "copies/";

    /// <summary>True for a path below <c>/v1/cluster/</c> that these routes answer.</summary>
    public static bool Has(ReadOnlySpan<char> path) => path is "history" || path.StartsWith(Copies, StringComparison.Ordinal);

    public ValueTask Handle(HttpContext context, Target target, ReadOnlySpan<char> path)
    {
        if (!HttpMethods.IsGet(context.Request.Method) && !HttpMethods.IsHead(context.Request.Method))
        {
            return Answer.Problem(context, Problem.MethodNotAllowed("GET, HEAD"));
        }

        string? problem;
        if (path is "history")
        {
            return TryReadLast(target.Query, out var last, out problem)
                ? Answer.Report(context, inspection.HistoryAsync(last, context.RequestAborted), HttpJson.Default.HistoryReport)
                : Answer.Problem(context, Problem.Invalid(problem));
        }

        return
            RequestParameters.TryRead(context.Request.Headers, target.Query, Parameters.Key, out var parameters, out problem)
            && parameters.TryReadKey(path[Copies.Length..], out var key, out problem)
            ? Answer.Report(context, inspection.CopiesAsync(key, context.RequestAborted), HttpJson.Default.CopiesReport)
            : Answer.Problem(context, Problem.Invalid(problem));
    }

    private static bool TryReadLast(ReadOnlySpan<char> query, out TimeSpan last, [NotNullWhen(false)] out string? problem)
    {
        last = TimeSpan.FromSeconds(SecondsMax);
        problem = null;
        var reader = new QueryReader(query);
        while (reader.Next(out var name, out var value))
        {
            if (name is not "last")
            {
                problem = $"The query parameter '{name}' is unknown.";
                return false;
            }

            if (!int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds) || seconds > SecondsMax)
            {
                problem = $"last is '{value}'; it must be a whole number of seconds from 0 to {SecondsMax}.";
                return false;
            }

            last = TimeSpan.FromSeconds(seconds);
        }

        return true;
    }
}
