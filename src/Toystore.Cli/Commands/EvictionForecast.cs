using System.Globalization;
using System.Text;
using Toystore.Cli.Backup;
using Toystore.Client;

namespace Toystore.Cli.Commands;

/// <summary>The keys that a new mark or size of a cache would evict at once, by a scan of the cluster.</summary>
/// <param name="Text">The forecast, in sentences.</param>
/// <param name="MayEvict">False only if the scan has shown that all keys fit.</param>
internal sealed record EvictionForecast(string Text, bool MayEvict)
{
    /// <summary>Scans the keys of the cache that a change would mark.</summary>
    public static async Task<EvictionForecast> MeasureAsync(
        ToystoreHttpClient client,
        ClusterChange change,
        Terminal terminal,
        CancellationToken cancellationToken
    )
    {
        var progress = new BackupProgress(0, 0, 0);
        var scan = client.BigAsync(
            Encoding.UTF8.GetBytes(change.Prefix ?? ""),
            rows: 1,
            soFar => progress = new BackupProgress(soFar.SlotsScanned + soFar.SlotsMissed, soFar.Keys, soFar.Bytes),
            cancellationToken
        );
        try
        {
            await BackupProgressBar.ShowAsync(terminal, "Measuring", scan, () => progress);
            return Of(await scan, change.Database ?? 0, change.BytesMax ?? 0);
        }
        catch (ClusterUnreachableException problem)
        {
            return new EvictionForecast($"The keys could not be measured, so any number of them may be deleted. {problem.Message}", true);
        }
    }

    private static EvictionForecast Of(BigReport report, int database, long bytesMax)
    {
        var name = database.ToString(CultureInfo.InvariantCulture);
        var (_, keys, bytes) = report.Evictable.FirstOrDefault(group => group.Name == name) ?? new(name, 0, 0);
        var excess = bytes - bytesMax;
        var loss =
            excess > 0
                ? $"About {Figures.Count(Math.Ceiling((double)keys * excess / bytes))} of them, {Figures.Bytes(excess)}, would be deleted at once."
                : "None of them would be deleted now.";
        var caveat =
            report.SlotsMissed > 0 ? $" {Figures.Count(report.SlotsMissed, "slot")} could not be scanned, so there may be more." : "";
        var unseen = report.Filtered ? " Keys that you may not read were not counted, and any number of them may be deleted." : "";
        return new EvictionForecast(
            $"The cache would have {Figures.Count(keys, "key")} with {Figures.Bytes(bytes)}. {loss}{caveat}{unseen}",
            MayEvict: excess > 0 || report.SlotsMissed > 0 || report.Filtered
        );
    }
}
