using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Jobs;
using Toystore.Node.Runtime;

namespace Toystore.Node.Rounds;

/// <content>Blocking commands, at the leader of their slot.</content>
internal sealed partial class Leader
{
    private static readonly TimeSpan AwaitMax = TimeSpan.FromSeconds(1); // the next poll finds a new leader, or a write that went elsewhere

    /// <summary>Ends the long polls for a key, because it has changed.</summary>
    public void Wake(Key key) => waiters.Wake(key);

    // Answers a long poll (BlockedClients): holds the reply back while the key has the version that the asking node knows. A poll takes
    // nothing, so an element is never popped for a client that has left.
    private async ValueTask<JobResult> AwaitAsync(Slot slot, Key key, Words words, Request request)
    {
        var waiter = waiters.Enter(key, new PlaceInLine(words.Integer(3), 0));
        try
        {
            var result = await EnqueueAsync(slot, request);
            var hasVersion = words.TryInteger(2, out var known);
            if (result.Replies is [Reply.Integer(var version)] && hasVersion && known == version)
            {
                var span = TimeSpan.FromTicks(Math.Min(AwaitMax.Ticks, request.Deadline.Remaining(time).Ticks / 2));
                await Alarm.EndsBeforeAsync(waiter.Task, Deadline.After(span, time), wheel);
                await Task.Yield(); // leave the call stack of the write that has woken this poll
            }
            else if (result.Replies.Count > 0 || result.Redirect is not null)
            {
                return result;
            }

            // If the key has changed, reply with ~known: any number but the known version signals a change, and the next poll fetches the
            // real one. Reading it here would delay the pop. And a round has no version for a key that it has just changed, so a busy key
            // could put the reply off again and again.
            return waiter.Task.IsCompleted ? new JobResult([Reply.Of(~known)]) : result;
        }
        finally
        {
            waiters.Leave(waiter);
        }
    }
}
