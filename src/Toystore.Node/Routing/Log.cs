using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Routing;

internal static partial class Log
{
    [LoggerMessage(2900, LogLevel.Debug, "{Node} did not take a batch of {Jobs} jobs for slot {Slot}: {Reply}")]
    public static partial void BatchNotTaken(this ILogger logger, NodeId node, int jobs, int slot, PeerReply reply);

    [LoggerMessage(2901, LogLevel.Debug, "No node took a batch of {Jobs} jobs for slot {Slot}: {Problem}")]
    public static partial void FoundNoLeader(this ILogger logger, int jobs, int slot, string problem);

    [LoggerMessage(2902, LogLevel.Debug, "The outcome of a batch of {Jobs} jobs was lost ({Problem}). By its receipt, it is: {Fate}")]
    public static partial void LostOutcome(this ILogger logger, int jobs, string problem, BatchFate fate);

    [LoggerMessage(2903, LogLevel.Debug, "A batch goes to {Node} again without a receipt, because this node's clock is far behind")]
    public static partial void ReceiptTooOld(this ILogger logger, NodeId node);
}
