using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Logs;

namespace Toystore.Node.Logs;

internal static partial class Log
{
    [LoggerMessage(3200, LogLevel.Information, "This node leads the log, in term {Term}.")]
    public static partial void Elected(this ILogger logger, Term term);

    [LoggerMessage(3210, LogLevel.Information, "This node leads the set log {Log}, in term {Term}.")]
    public static partial void ElectedInSet(this ILogger logger, LogId log, Term term);

    [LoggerMessage(3211, LogLevel.Information, "This node no longer leads the set log {Log}.")]
    public static partial void DeposedInSet(this ILogger logger, LogId log);

    [LoggerMessage(3201, LogLevel.Information, "This node no longer leads the log.")]
    public static partial void Deposed(this ILogger logger);

    [LoggerMessage(3202, LogLevel.Warning, "The leader lacks entries that were committed. Their writes are lost, unless owners have them.")]
    public static partial void Diverged(this ILogger logger);

    [LoggerMessage(3203, LogLevel.Error, "The leader has failed, and steps down.")]
    public static partial void LeaderFailed(this ILogger logger, Exception problem);

    [LoggerMessage(3208, LogLevel.Error, "This node's part in the log has failed, and starts again from its disk.")]
    public static partial void VoterFailed(this ILogger logger, Exception problem);

    [LoggerMessage(3209, LogLevel.Error, "This node lacks the memory to write its log, and tries again. Give it more memory.")]
    public static partial void WriteLacksMemory(this ILogger logger, Exception problem);

    [LoggerMessage(3205, LogLevel.Information, "The log's loop could not run for {Seconds:0.00} s.")]
    public static partial void LoopPaused(this ILogger logger, double seconds);

    [LoggerMessage(
        3206,
        LogLevel.Information,
        "The log has taken over from the ballots, with {Records} records of interrupted operations."
    )]
    public static partial void Inherited(this ILogger logger, int records);

    [LoggerMessage(3207, LogLevel.Warning, "The upgrade lacks answers for {Slots} slots. It waits for {Members}, down or still scanning.")]
    public static partial void AwaitsInheritance(this ILogger logger, int slots, string members);

    [LoggerMessage(3204, LogLevel.Information, "This node asks {Successor} to lead the log.")]
    public static partial void HandsOver(this ILogger logger, NodeId successor);
}
