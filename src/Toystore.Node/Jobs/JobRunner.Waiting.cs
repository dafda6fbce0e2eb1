using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Runtime;

namespace Toystore.Node.Jobs;

/// <content>Blocking commands, at the leader of their slot.</content>
internal sealed partial class JobRunner
{
    private static readonly TimeSpan AwaitMax = TimeSpan.FromSeconds(1); // then the client's node looks whether the client is still there

    // Holds the reply back while the key has the version that the asking node knows. A wait takes nothing, so that an element is never
    // popped for a client that has left.
    private async ValueTask<IReadOnlyList<Reply>> AwaitAsync(Slot slot, Key key, Words words, Request request)
    {
        var waiter = _waiters.Enter(key);
        try
        {
            var replies = await EnqueueAsync(slot, request);
            var until = Deadline.After(
                TimeSpan.FromTicks(Math.Min(AwaitMax.Ticks, request.Deadline.Remaining(_coordination.Time).Ticks / 2)),
                _coordination.Time
            );
            return
                replies is [Reply.Integer(var version)]
                && words.TryInteger(2, out var known)
                && known == version
                && await Alarm.EndsBeforeAsync(waiter.Task, until, _coordination.Wheel)
                ? await EnqueueAsync(slot, request)
                : replies;
        }
        finally
        {
            _waiters.Leave(key, waiter);
        }
    }
}
