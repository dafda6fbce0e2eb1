using Microsoft.Extensions.Logging;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Oracles;

/// <summary>
/// Any logged error fails the run, because it would wake an operator. The only exception is damage to the sole copy of a key.
/// </summary>
internal sealed class ErrorLogs(IClusterUnderTest cluster) : IOracle
{
    public void Logged(string node, LogLevel level, string text)
    {
        if (
            level >= LogLevel.Error
            && !(cluster.Ring.Voters.QuorumsOf(default).Copies == 1 && text.Contains("there is no other copy", StringComparison.Ordinal))
        )
        {
            cluster.Violations.Add(
                FailureKind.ErrorLog,
                nameof(ErrorLogs),
                $"{node} logged {(level == LogLevel.Error ? "an error" : "a critical error")}: {text}"
            );
        }
    }
}
