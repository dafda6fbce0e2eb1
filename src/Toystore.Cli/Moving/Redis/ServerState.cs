using System.Globalization;

namespace Toystore.Cli.Moving.Redis;

/// <summary>
/// The state of a Redis server at one moment, and what it means for a move. A server can answer every request without an error and still
/// lack keys or drop them: a replica without its master, a cache that evicts, a cluster whose slots move.
/// </summary>
internal sealed class ServerState
{
    private const int FirstSlotColumn = 8; // of CLUSTER NODES
    private const string AllSlots = "16384";
    private const string Again = "Run the command again.";

    private readonly string _name;
    private readonly Dictionary<string, string> _fields = [];
    private readonly string _slots;

    /// <summary>Reads the replies of a server. A field that is missing raises no doubt.</summary>
    /// <param name="name">The address of the server.</param>
    /// <param name="fields">The text of <c>INFO</c> and of <c>CLUSTER INFO</c>.</param>
    /// <param name="nodes">The text of <c>CLUSTER NODES</c>.</param>
    public ServerState(string name, string fields, string nodes = "")
    {
        _name = $"Redis at {name}";
        foreach (var line in fields.Split('\n', StringSplitOptions.TrimEntries))
        {
            if (line.Split(':', 2) is [var field, var value])
            {
                _fields[field] = value;
            }
        }

        var own = nodes
            .Split('\n', StringSplitOptions.TrimEntries)
            .Select(static line => line.Split(' '))
            .FirstOrDefault(static columns => columns is [_, _, var flags, ..] && flags.Split(',').Contains("myself"));
        _slots = string.Join(' ', own?.Skip(FirstSlotColumn) ?? []);
    }

    /// <summary>True for a replica.</summary>
    public bool IsReplica => Field("role") is "slave" or "replica";

    /// <summary>Returns why the server cannot give all its keys now; null if it can.</summary>
    public MoveStoppedException? ProblemAsSource()
    {
        if (IsReplica && Field("master_link_status") != "up")
        {
            var master = $"{Field("master_host")}:{Field("master_port")}";
            return Unavailable(
                Field("master_sync_in_progress") == "1"
                    ? $"{_name} is a replica that is still copying the keys of its master {master}. Wait for that, or import from the master."
                    : $"{_name} is a replica without a link to its master {master}, so its keys may be stale or missing. Import from the master. If the master is permanently lost, promote the replica with REPLICAOF NO ONE, and import what it has."
            );
        }

        // CLUSTER NODES shows a slot that is being moved as [slot->-node] or [slot-<-node].
        return Problem()
            ?? (
                _slots.Contains('[', StringComparison.Ordinal)
                    ? Unavailable(
                        $"{_name} is moving slots to or from another node, so a scan could miss their keys. Wait for that to end; `redis-cli --cluster fix` ends a move that is stuck."
                    )
                    : null
            );
    }

    /// <summary>Returns why the server cannot keep the keys that it gets now; null if it can.</summary>
    public MoveStoppedException? ProblemAsTarget() =>
        IsReplica
            ? new MoveStoppedException(
                $"{_name} is a replica, which refuses writes or loses them at its next full sync. Use its master, {Field("master_host")}:{Field("master_port")}.",
                ExitCode.Failed
            )
            : Problem();

    /// <summary>Returns why a move that began at an earlier state may have missed or lost keys; null if nothing suggests that.</summary>
    /// <param name="before">The earlier state.</param>
    /// <param name="isSource">True if the server was scanned, false if it was written to.</param>
    public MoveStoppedException? ProblemSince(ServerState before, bool isSource) =>
        Differs(before, "run_id") ? Unavailable($"{_name} has restarted during the move, so keys may be missing. {Again}")
        : (IsReplica || before.IsReplica) && Differs(before, "master_replid")
            ? Unavailable($"{_name} has changed its role or its master during the move, so keys may be missing. {Again}")
        : isSource && _slots != before._slots
            ? Unavailable($"{_name} has gained or lost slots during the move, so keys may be missing. {Again}")
        : null;

    /// <summary>Returns the number of keys that the server has evicted since an earlier state.</summary>
    public long EvictedSince(ServerState before) => Math.Max(0, Number("evicted_keys") - before.Number("evicted_keys"));

    private static MoveStoppedException Unavailable(string message) => new(message, ExitCode.Unavailable);

    private MoveStoppedException? Problem() =>
        Field("loading") == "1" ? Unavailable($"{_name} is still loading its keys. Run the command again when it has finished.")
        : Field("cluster_state") is not (null or "ok") || Field("cluster_slots_ok") is not (null or AllSlots)
            ? Unavailable(
                $"{_name} is in a Redis Cluster that is down or incomplete: {Field("cluster_slots_ok")} of {AllSlots} slots have a working master. `redis-cli --cluster check` shows what is wrong."
            )
        : null;

    private bool Differs(ServerState before, string field) =>
        Field(field) is { } now && before.Field(field) is { } earlier && now != earlier;

    private long Number(string field) => long.TryParse(Field(field), CultureInfo.InvariantCulture, out var number) ? number : 0;

    private string? Field(string name) => _fields.GetValueOrDefault(name);
}
