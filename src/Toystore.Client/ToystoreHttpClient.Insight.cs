using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Toystore.Client;

/// <content>The reports on slow, hot and big keys.</content>
public sealed partial class ToystoreHttpClient
{
    /// <summary>Returns the slowest commands of the last seconds.</summary>
    internal Task<SlowReport> SlowAsync(int seconds, int rows, CancellationToken cancellationToken) =>
        ReportAsync($"/v1/cluster/slow?last={seconds}&limit={rows}", InsightWire.Default.SlowReport, cancellationToken);

    /// <summary>Returns the busiest keys and commands.</summary>
    internal Task<HotReport> HotAsync(int rows, CancellationToken cancellationToken) =>
        ReportAsync($"/v1/cluster/hot?limit={rows}", InsightWire.Default.HotReport, cancellationToken);

    /// <summary>Scans the sizes of keys. If its node fails, the scan starts over at another one.</summary>
    /// <exception cref="ClusterUnreachableException">The request was refused, or no node answers.</exception>
    internal async Task<BigReport> BigAsync(byte[] prefix, int rows, Action<BigReport> progress, CancellationToken cancellationToken)
    {
        var call = new StreamCall<BigReport>(_sender, (node, _) => RequestTo(node), ReadEvent) { WaitsForCluster = false };
        try
        {
            return await call.RunAsync(cancellationToken).FirstAsync(IsLast, cancellationToken);
        }
        catch (ToystoreException problem)
        {
            throw new ClusterUnreachableException(problem.Message, problem) { IsRejection = !problem.IsTransient };
        }

        bool IsLast(BigReport report)
        {
            progress(report);
            return report.Done;
        }

        HttpRequestMessage RequestTo(Uri node) =>
            Requests.Events(node, $"/v1/cluster/big?limit={rows}&prefix={PercentEncoding.Encode(prefix)}");

        // A ping is an empty object.
        static BigReport? ReadEvent(ReadOnlySpan<byte> json) =>
            json.SequenceEqual("{}"u8) ? null : JsonSerializer.Deserialize(json, InsightWire.Default.BigReport);
    }

    private async Task<T> ReportAsync<T>(string target, JsonTypeInfo<T> type, CancellationToken cancellationToken) =>
        Read(await GetReportAsync(target, cancellationToken), type);
}
