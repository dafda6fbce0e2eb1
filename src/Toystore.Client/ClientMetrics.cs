using System.Diagnostics.Metrics;

namespace Toystore.Client;

/// <summary>The meter of all clients in a process, and its counters.</summary>
internal static class ClientMetrics
{
    /// <summary>The reason of a retry whose node was down, silent or unable to serve.</summary>
    public const string NodeTrouble = "node";

    /// <summary>The reason of a retry whose node has refused only that call.</summary>
    public const string Refused = "refused";

    /// <summary>The reason of a retry beside a call that is slow.</summary>
    public const string Slow = "slow";

    /// <summary>The meter.</summary>
    public static readonly Meter Meter = new(ToystoreClientSettings.TelemetryName);

    private static readonly Counter<long> Retries = Meter.CreateCounter<long>(
        "toystore.client.retries",
        "{attempt}",
        "The attempts of calls after their first one."
    );

    private static readonly Counter<long> UnknownWrites = Meter.CreateCounter<long>(
        "toystore.client.unknown_writes",
        "{call}",
        "The writes that may or may not have been done."
    );

    /// <summary>Counts an attempt that is not the first of its call.</summary>
    public static void CountRetry(string reason) => Retries.Add(1, new KeyValuePair<string, object?>("reason", reason));

    /// <summary>Counts a call if it is a write whose outcome is unknown. A poll that waits for an element changes nothing.</summary>
    public static void CountIfUnknown(in Call call, Sent result)
    {
        if (call.Kind == CallKind.Write && Replies.IsUnknown(result) && !(call.MayBlock && Untraced.IsActive))
        {
            UnknownWrites.Add(1);
        }
    }
}
