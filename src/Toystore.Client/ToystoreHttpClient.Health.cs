using System.Net;

namespace Toystore.Client;

/// <content>The health check.</content>
public sealed partial class ToystoreHttpClient
{
    /// <summary>Returns null if some node is ready and accepts the client's credentials; otherwise the problems.</summary>
    internal async Task<string?> ProblemAsync(CancellationToken cancellationToken)
    {
        // A node that hangs must not delay the answer of one that is ready.
        using var leaving = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var problems = new List<string>();
        await foreach (var check in Task.WhenEach(_sender.Nodes.All.Select(node => ProblemAtAsync(node, leaving.Token))))
        {
            if (await check is not { } problem)
            {
                leaving.Cancel();
                return null;
            }

            problems.Add(problem);
        }

        return string.Join(' ', problems.Distinct());
    }

    private static string? ProblemOf(Sent sent) =>
        sent switch
        {
            Sent.Answered({ Status: HttpStatusCode.OK }) => null,
            Sent.Answered({ ContentHeaders.ContentType.MediaType: "text/plain" } answer) =>
                $"{answer.Node} is not ready: {answer.HealthText}",
            Sent.Answered(var answer) => answer.Detail,
            Sent.Unanswered(var detail) => detail,
            _ => throw new ArgumentOutOfRangeException(nameof(sent)),
        };

    private async Task<string?> ProblemAtAsync(NodeLink node, CancellationToken cancellationToken)
    {
        if (ProblemOf(await ProbeAsync("/health/ready")) is { } problem)
        {
            return problem;
        }

        // The health routes ignore credentials. This route checks them, and needs no right.
        return ProblemOf(await ProbeAsync("/v1/access/me"));

        ValueTask<Sent> ProbeAsync(string path)
        {
            var call = new Call(CallKind.Read, _options.Timeout)
            {
                Request = address => Requests.To(address, HttpMethod.Get, path),
                OnlyAt = node,
                FailsFast = true,
            };
            return _sender.SendAsync(call, cancellationToken);
        }
    }
}
