using System.Globalization;
using Toystore.Core;

namespace Toystore.Simulation.Histories;

/// <summary>
/// A client's request. Its <em>moments</em> are positions in the global order of starts and ends, so it precedes any request that begins at
/// a later moment than its end.
/// </summary>
internal abstract class Operation(int client, int node, Key key)
{
    /// <summary>The client that makes the final reads after all faults have ended.</summary>
    public const int LastReader = -1;

    /// <summary>Whose it is.</summary>
    public int Client => client;

    /// <summary>The node that was asked last.</summary>
    public int Node { get; set; } = node;

    public Key Key => key;

    /// <summary>The engine of that node, which a restart replaces.</summary>
    public object? Process { get; set; }

    /// <summary>The owners that served its last attempt. Only plain reads and writes set it.</summary>
    public Group Group { get; set; }

    /// <summary>The number of the topology that its node had when it was sent last.</summary>
    public ulong TopologyNumber { get; set; }

    /// <summary>When it began.</summary>
    public long Begin { get; set; }

    /// <summary>When its client was told how it ended; <see cref="long.MaxValue"/> until then.</summary>
    public long End { get; set; } = long.MaxValue;

    /// <summary>When it began, in the world's time.</summary>
    public TimeSpan BeganAt { get; set; }

    /// <summary>When it was sent last, in the world's time.</summary>
    public TimeSpan SentAt { get; set; }

    /// <summary>The earlier request of its pipeline that may have to end before this one begins; null if it begins at once.</summary>
    public Operation? Behind { get; set; }

    /// <summary>When its timeout began at the latest, in the world's time; null while it may not have begun.</summary>
    public TimeSpan? TimedFrom =>
        Behind switch
        {
            null => SentAt,
            { IsPending: true } => null,
            var awaited => awaited.EndedAt,
        };

    /// <summary>True if its pipeline has a global key. Its reply may then wait for that key's, since they are sent together.</summary>
    public bool IsBesideGlobalKey { get; set; }

    /// <summary>When it ended, in the world's time.</summary>
    public TimeSpan EndedAt { get; set; }

    /// <summary>True while its client waits.</summary>
    public bool IsPending => End == long.MaxValue;

    /// <summary>The client's name.</summary>
    public string Who => client == LastReader ? "the last reader" : string.Create(CultureInfo.InvariantCulture, $"client {client}");

    /// <summary>Where and when, as part of a sentence.</summary>
    protected string Where =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"through n{Node + 1:x}, from {BeganAt.TotalSeconds:0.000000} s to {(IsPending ? "now" : string.Create(CultureInfo.InvariantCulture, $"{EndedAt.TotalSeconds:0.000000} s"))}"
        );
}
