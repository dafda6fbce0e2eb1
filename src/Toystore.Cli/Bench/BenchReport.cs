using HdrHistogram;

namespace Toystore.Cli.Bench;

/// <summary>The results of a benchmark. Times are in microseconds unless their name says otherwise.</summary>
internal sealed record BenchReport
{
    /// <summary>The protocol of the requests: <c>http</c> or <c>redis</c>.</summary>
    public required string Protocol { get; init; }

    /// <summary>The kind of loop that made the load: <c>closed</c> or <c>open</c>.</summary>
    public required string Loop { get; init; }

    public required IReadOnlyList<string> Nodes { get; init; }

    public required int Connections { get; init; }

    /// <summary>The number of requests a second that the generator aimed at; null in a closed loop.</summary>
    public double? Rate { get; init; }

    public required int ReadPercent { get; init; }

    public required int Keys { get; init; }

    /// <summary>The distribution of the keys: <c>uniform</c> or <c>zipf</c>.</summary>
    public required string Distribution { get; init; }

    public required int ValueBytes { get; init; }

    public required double Seconds { get; init; }

    /// <summary>The number of requests that succeeded.</summary>
    public required long Operations { get; init; }

    public required double OperationsPerSecond { get; init; }

    public required long Failed { get; init; }

    public required IReadOnlyDictionary<string, long> Errors { get; init; }

    public required long Retries { get; init; }

    /// <summary>The number of reads that found no value.</summary>
    public required long Misses { get; init; }

    /// <summary>The number of requests of an open loop that were due but not begun at the end.</summary>
    public required long NeverBegun { get; init; }

    /// <summary>The 99th percentile of how late the generator woke up for a request; null in a closed loop.</summary>
    public double? LatenessP99 { get; init; }

    public Latencies? Reads { get; init; }

    public Latencies? Writes { get; init; }

    /// <summary>The cost for each node; null if the nodes did not report it.</summary>
    public IReadOnlyList<NodeCost>? Costs { get; init; }

    /// <summary>The processor time of all nodes together for each successful request; null if a node did not report its own.</summary>
    public double? ProcessorPerOperation { get; init; }

    /// <summary>The bytes that all nodes together allocated for each successful request; null if a node did not report its own.</summary>
    public double? AllocatedBytesPerOperation { get; init; }

    /// <summary>The processor time of the load generator itself for each successful request.</summary>
    public required double GeneratorProcessorPerOperation { get; init; }

    /// <summary>
    /// Returns the report of a run. <paramref name="before"/> and <paramref name="after"/> are the cluster's status around the measurement;
    /// null if no node answered.
    /// </summary>
    public static BenchReport Of(
        BenchOptions options,
        Measures sum,
        TimeSpan took,
        TimeSpan generator,
        ClusterStatus? before,
        ClusterStatus? after
    )
    {
        var operations = Math.Max(1, sum.Ended);
        var costs = NodeCost.Between(before, after, operations);
        var whole = costs is { Count: > 0 } && costs.Count == after?.Members.Count;
        return new BenchReport
        {
            Protocol = options.Redis ? "redis" : "http",
            Loop = options.Rate is null ? "closed" : "open",
            Nodes = [.. options.Nodes.Select(node => node.ToString())],
            Connections = options.Connections,
            Rate = options.Rate,
            ReadPercent = options.ReadPercent,
            Keys = options.Keys,
            Distribution = options.ZipfExponent is null ? "uniform" : "zipf",
            ValueBytes = options.ValueBytes,
            Seconds = took.TotalSeconds,
            Operations = sum.Ended,
            OperationsPerSecond = sum.Ended / took.TotalSeconds,
            Failed = sum.Failed,
            Errors = new SortedDictionary<string, long>(sum.Errors, StringComparer.Ordinal),
            Retries = sum.Retries,
            Misses = sum.Misses,
            NeverBegun = sum.NeverBegun,
            LatenessP99 = sum.Lateness.TotalCount == 0 ? null : sum.Lateness.GetValueAtPercentile(99) / 1000.0,
            Reads = Latencies.Of(sum.Reads),
            Writes = Latencies.Of(sum.Writes),
            Costs = costs,
            ProcessorPerOperation = whole ? costs!.Sum(cost => cost.ProcessorPerOperation) : null,
            AllocatedBytesPerOperation = whole ? costs!.Sum(cost => cost.AllocatedBytesPerOperation) : null,
            GeneratorProcessorPerOperation = generator.TotalMicroseconds / operations,
        };
    }
}

/// <summary>The distribution of latencies, in microseconds.</summary>
internal sealed record Latencies(long Count, double Mean, double P50, double P90, double P99, double P999, double Max)
{
    /// <summary>Returns the latencies of a histogram in nanoseconds; null if it is empty.</summary>
    public static Latencies? Of(HistogramBase histogram) =>
        histogram.TotalCount == 0
            ? null
            : new Latencies(
                histogram.TotalCount,
                histogram.GetMean() / 1000,
                At(histogram, 50),
                At(histogram, 90),
                At(histogram, 99),
                At(histogram, 99.9),
                histogram.GetMaxValue() / 1000.0
            );

    private static double At(HistogramBase histogram, double percentile) => histogram.GetValueAtPercentile(percentile) / 1000.0;
}

/// <summary>The cost of a run for one node. Costs per operation are divided by the operations of the whole cluster.</summary>
internal sealed record NodeCost(string Id, double ProcessorSeconds, double ProcessorPerOperation, double AllocatedBytesPerOperation)
{
    /// <summary>
    /// Returns the costs of the nodes that answered before and after the run without a restart in between; null if a status is missing.
    /// </summary>
    public static IReadOnlyList<NodeCost>? Between(ClusterStatus? before, ClusterStatus? after, long operations) =>
        before is null || after is null
            ? null
            :
            [
                .. from late in after.Members
                join early in before.Members on late.Id equals early.Id
                where late.Node is not null && late.Node.ProcessId == early.Node?.ProcessId
                let processor = late.Node!.ProcessorSeconds - early.Node!.ProcessorSeconds
                let allocated = late.Node!.AllocatedBytes - early.Node!.AllocatedBytes
                select new NodeCost(late.Id, processor, processor * 1e6 / operations, allocated / (double)operations),
            ];
}
