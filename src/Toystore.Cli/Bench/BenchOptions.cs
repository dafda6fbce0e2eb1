namespace Toystore.Cli.Bench;

/// <summary>The load that a benchmark makes. The defaults are those of the command line.</summary>
internal sealed record BenchOptions
{
    public required IReadOnlyList<NodeAddress> Nodes { get; init; }

    /// <summary>True for GET and SET in the Redis protocol, sent to the nodes' Redis addresses; false for HTTP.</summary>
    public bool Redis { get; init; }

    /// <summary>The number of connections, each with one request at a time.</summary>
    public int Connections { get; init; } = 16;

    /// <summary>
    /// The number of requests a second in an open loop; null for a closed loop, in which each connection sends its next request as soon as
    /// the last one is answered.
    /// </summary>
    public double? Rate { get; init; }

    /// <summary>The number of reads among 100 requests, 0 to 100; the others are writes.</summary>
    public int ReadPercent { get; init; } = 50;

    public int Keys { get; init; } = 10_000;

    /// <summary>The exponent of a Zipf distribution of the keys; null for a uniform one.</summary>
    public double? ZipfExponent { get; init; }

    public int ValueBytes { get; init; } = 100;

    public TimeSpan Duration { get; init; } = TimeSpan.FromSeconds(10);

    public TimeSpan Warmup { get; init; } = TimeSpan.FromSeconds(2);

    public int? R { get; init; }

    public int? W { get; init; }

    /// <summary>The durability of writes: <c>fsync</c>, <c>os</c>, or null for the cluster's default.</summary>
    public string? Durability { get; init; }

    /// <summary>The policy of writes: <c>lww</c>, <c>replace</c> or <c>siblings</c>.</summary>
    public string Policy { get; init; } = "lww";

    /// <summary>The number of times that a failed request is retried.</summary>
    public int Retries { get; init; }

    public int Seed { get; init; } = 1;

    public string Prefix { get; init; } = "bench:";

    public bool Preload { get; init; } = true;

    /// <summary>The token that the cluster asks for; null if it asks for none.</summary>
    public string? Token { get; init; }

    /// <summary>The user whose secret <see cref="Token"/> is; null if it is a node's token.</summary>
    public string? User { get; init; }

    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);
}
