using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Toystore.Server.Access;

namespace Toystore.Server.Http;

/// <summary>The routes <c>/v1/cluster/slow</c>, <c>hot</c> and <c>big</c> (docs/operations/insight.md).</summary>
internal sealed class InsightRoutes(GuardedInsight insight, EventStreams streams)
{
    /// <summary>Answers a request for the report with this name.</summary>
    public async ValueTask HandleAsync(HttpContext context, Target target, string report)
    {
        if (!HttpMethods.IsGet(context.Request.Method))
        {
            await Answer.Problem(context, Problem.MethodNotAllowed("GET"));
            return;
        }

        if (!TryRead(target.Query, report, out var query, out var problem))
        {
            await Answer.Problem(context, Problem.Invalid(problem));
            return;
        }

        var stopping = context.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? default;
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, stopping);
        try
        {
            await AnswerAsync(context, report, query, ending.Token);
        }
        catch (ToystoreException failure)
        {
            await Answer.Problem(context, Problem.Of(failure));
        }
    }

    private async Task AnswerAsync(HttpContext context, string report, Query query, CancellationToken cancellationToken)
    {
        var rows = query.Limit ?? InsightLimits.Rows;
        var prefix = query.Prefix ?? [];
        if (report == "slow")
        {
            var last = TimeSpan.FromSeconds(query.Seconds ?? InsightLimits.SecondsMax);
            await Answer.Json(context, await insight.SlowAsync(last, rows, cancellationToken), InsightWire.Default.SlowReport);
        }
        else if (report == "hot")
        {
            await Answer.Json(context, await insight.HotAsync(rows, cancellationToken), InsightWire.Default.HotReport);
        }
        else if (context.Request.Headers.Accept.ToString().Contains("text/event-stream", StringComparison.OrdinalIgnoreCase))
        {
            await streams.AnswerAsync(context, (_, token) => insight.ScanAsync(prefix, rows, token), Write);
        }
        else
        {
            var result = await insight.ScanAsync(prefix, rows, cancellationToken).LastAsync(cancellationToken);
            await Answer.Json(context, result, InsightWire.Default.BigReport);
        }
    }

    private static bool TryRead(ReadOnlySpan<char> text, string report, out Query query, [NotNullWhen(false)] out string? problem)
    {
        query = default;
        problem = null;
        var reader = new QueryReader(text);
        while (problem is null && reader.Next(out var name, out var value))
        {
            switch (name)
            {
                case "limit":
                    ParameterText.TryCount("limit", value.ToString(), InsightLimits.RowsMax, out query.Limit, out problem);
                    break;
                case "last" when report == "slow":
                    ParameterText.TryCount("last (in seconds)", value.ToString(), InsightLimits.SecondsMax, out query.Seconds, out problem);
                    break;
                case "prefix" when report == "big":
                    problem = PercentEncoding.TryDecode(value, InsightLimits.PrefixBytesMax, out query.Prefix)
                        ? null
                        : $"The prefix must be percent-encoded, and can have at most {InsightLimits.PrefixBytesMax} bytes.";
                    break;
                default:
                    problem =
                        $"The query parameter '{name}' is unknown here. All reports take limit; slow also takes last, and big takes prefix.";
                    break;
            }
        }

        return problem is null;
    }

    private static void Write(IBufferWriter<byte> to, BigReport report)
    {
        to.Write("data: "u8);
        to.Write(JsonSerializer.SerializeToUtf8Bytes(report, InsightWire.Default.BigReport));
    }

    private struct Query
    {
        public int? Limit;
        public int? Seconds;
        public byte[]? Prefix;
    }
}
