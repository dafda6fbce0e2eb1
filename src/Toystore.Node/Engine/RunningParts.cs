using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Publishing;
using Toystore.Node.Running;
using Toystore.Node.Watching;

namespace Toystore.Node;

/// <summary>The parts that an operation needs wherever it runs: at the log's leader, or merged.</summary>
/// <param name="Queries">Answers its questions about other keys and the server.</param>
/// <param name="KeyspaceLimits">The limits of its values and collections.</param>
/// <param name="NewExecution">Returns what runs it once.</param>
/// <param name="NoteCacheUse">Tells the marked caches of a key that it uses without naming it.</param>
/// <param name="Streams">Carries its events to keyspace notifications.</param>
/// <param name="Publisher">Sends its messages.</param>
internal sealed record RunningParts(
    OperationQueries Queries,
    KeyspaceLimits KeyspaceLimits,
    Func<Execution> NewExecution,
    Action<Key> NoteCacheUse,
    ChangeStreams Streams,
    Publisher Publisher
);
