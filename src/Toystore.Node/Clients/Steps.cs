using Toystore.Commands;
using Toystore.Node.Running;
using Toystore.Node.Runtime;

namespace Toystore.Node.Clients;

/// <summary>
/// Runs the parts of an operation that cannot run whole. They have no client, since the operation holds its place among that client's.
/// </summary>
/// <param name="whole">The operation.</param>
/// <param name="runAsync">Runs one part.</param>
/// <param name="counters">The node's counters.</param>
internal sealed class Steps(Operation whole, Func<Operation, ValueTask<Reply>> runAsync, NodeCounters counters) : ICommandRunner
{
    /// <inheritdoc/>
    public async ValueTask<Reply> RunAsync(Words request)
    {
        try
        {
            var reply = await runAsync(new Operation([request.Kept()]) { IsStrict = whole.IsStrict, RefusesStale = !whole.MayBeStale });
            if (reply is not Reply.Stale(var answer))
            {
                return reply;
            }

            counters.CountStaleRead();
            return answer;
        }
        catch (CommandException wrong)
        {
            return wrong.Reply;
        }
    }
}
