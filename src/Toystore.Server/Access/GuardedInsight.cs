using System.Runtime.CompilerServices;
using Toystore.Core.Access;
using Toystore.Node;

namespace Toystore.Server.Access;

/// <summary>
/// The slow, hot and big keys that one caller may read. A call throws <see cref="NotAllowedException"/> without its right, and
/// <see cref="ToystoreException"/> while the node is starting.
/// </summary>
internal sealed class GuardedInsight(ToystoreNode node, Caller caller)
{
    /// <summary>The right to see slow commands and their clients. Hot and big keys need <see cref="GuardedStore.Scan"/>.</summary>
    public static readonly Right SlowLog = Rights.Of("slowlog|get");

    /// <summary>Returns the slowest commands of a recent period.</summary>
    public async Task<SlowReport> SlowAsync(TimeSpan last, int rows, CancellationToken cancellationToken)
    {
        caller.Require(SlowLog);
        return await node.Insight.SlowAsync(UserOf(caller.Permit), last, rows, cancellationToken);
    }

    /// <summary>Returns the busiest keys and commands.</summary>
    public async Task<HotReport> HotAsync(int rows, CancellationToken cancellationToken)
    {
        caller.Require(GuardedStore.Scan);
        return await node.Insight.HotAsync(UserOf(caller.Permit), rows, cancellationToken);
    }

    /// <summary>Scans the keys whose names have a prefix. Fails if the caller may have lost keys that are already counted.</summary>
    public async IAsyncEnumerable<BigReport> ScanAsync(
        byte[] prefix,
        int rows,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        caller.Require(GuardedStore.Scan);
        var permit = caller.Permit;
        await foreach (var report in node.Insight.ScanAsync(UserOf(permit), prefix, rows, cancellationToken))
        {
            caller.Require(GuardedStore.Scan);
            if (caller.Permit != permit && !(permit is { ReadsAll: true } && caller.Permit is { ReadsAll: true }))
            {
                throw new ToystoreException("The users were changed during the scan. Scan again.") { IsTransient = true };
            }

            yield return report with
            {
                Filtered = permit is not { ReadsAll: true },
            };
        }
    }

    private string? UserOf(Permit? permit) => permit is { ReadsAll: true } ? null : caller.Name;
}
