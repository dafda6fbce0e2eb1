using System.Net;

namespace Toystore.Cli.Dev;

/// <summary>Waits until a node takes requests.</summary>
internal sealed class Readiness : IDisposable
{
    private const string UpgradeProblem = "The cluster is at level ";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan UpgradeQuietFor = TimeSpan.FromSeconds(10);

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false, ConnectTimeout = TimeSpan.FromSeconds(1) })
    {
        Timeout = TimeSpan.FromSeconds(2),
    };

    private int _upgradeNotices;

    /// <summary>
    /// The place where a stalled upgrade is reported, once. Its remedy is a command, which works only while the nodes still run.
    /// </summary>
    public TextWriter Notices { get; init; } = TextWriter.Null;

    /// <summary>
    /// Waits until <c>/health/ready</c> succeeds, and returns null. Otherwise returns the reason: the process has ended, the time is up, or
    /// the node is no longer a member.
    /// </summary>
    public async Task<Unready?> WaitAsync(
        DevMember member,
        ProcessMark process,
        TimeSpan timeout,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        var begun = time.GetTimestamp();
        var last = "it did not answer";
        while (time.GetElapsedTime(begun) < timeout)
        {
            try
            {
                using var response = await _http.GetAsync(new Uri($"http://{member.Http}/health/ready"), cancellationToken);
                if (response.IsSuccessStatusCode)
                {
                    return null;
                }

                last = (await response.Content.ReadAsStringAsync(cancellationToken)).Trim();
                if (response.StatusCode == HttpStatusCode.Gone)
                {
                    return new Unready(last, IsGone: true);
                }

                var isStalled = last.StartsWith(UpgradeProblem, StringComparison.Ordinal) && time.GetElapsedTime(begun) >= UpgradeQuietFor;
                if (isStalled && Interlocked.Increment(ref _upgradeNotices) == 1)
                {
                    Notices.WriteLine($"{member.Id} at {member.Http} is not ready yet. {last}");
                }
            }
            catch (Exception e)
                when (e is HttpRequestException || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
            {
                // The node is probably not listening yet.
            }

            if (!NodeProcess.IsRunning(process))
            {
                return new Unready("its process ended");
            }

            await Task.Delay(Pause, time, cancellationToken);
        }

        return new Unready($"it is not ready after {timeout.TotalSeconds:0} s ({last})");
    }

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();
}

/// <summary>The reason why a node does not take requests.</summary>
/// <param name="Problem">The reason in words.</param>
/// <param name="IsGone">True if the node will never take requests, because it has left the cluster or was removed.</param>
internal sealed record Unready(string Problem, bool IsGone = false);
