using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Runtime;

namespace Toystore.Node.Jobs;

/// <content>Blocking commands, at the node of their client.</content>
internal sealed partial class CommandRouter
{
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(30); // a silent member is declared dead long before

    /// <summary>
    /// Runs a command that may wait (<see cref="StoreCommand.WaitsFor"/>), again whenever one of its keys has changed, until it has a reply
    /// or its time is up. <paramref name="ended"/> completes if the client has left, or has to be answered now.
    /// </summary>
    public async ValueTask<Reply> WaitAsync(Words request, Task ended, bool refusesStale = false)
    {
        var command = Job.CommandOf(request);
        TimeSpan? timeout;
        try
        {
            timeout = command.WaitsFor?.Invoke(request);
            request = timeout is not null && command.BeforeWaitingAsync is { } prepare ? await prepare(this, request) : request;
        }
        catch (CommandException wrong)
        {
            return wrong.Reply;
        }

        var job = new Job([request.Kept()]) { RefusesStale = refusesStale };
        var deadline = timeout > TimeSpan.Zero ? Deadline.After(timeout.Value, parts.Time) : default(Deadline?);
        var changes = new Dictionary<Key, KeyWait>();
        while (true)
        {
            if (await RunAsync(job) is var reply && (timeout is null || reply is not (Reply.Null or Reply.NullArray)))
            {
                return reply;
            }

            if (!await UntilChangeAsync([.. job.Keys], changes, deadline, ended))
            {
                return Reply.NullArray.Instance;
            }
        }
    }

    // `changes` has a wait for each key, which ends with the key's version. The first one ends at once, since no version is known. While
    // no key changes, the command is not sent to a silent owner: its outcome would be unknown.
    private async ValueTask<bool> UntilChangeAsync(List<Key> keys, Dictionary<Key, KeyWait> changes, Deadline? deadline, Task ended)
    {
        foreach (var key in keys)
        {
            changes[key] = !changes.TryGetValue(key, out var change) ? new KeyWait(null, AwaitAsync(key, null)) : change;
        }

        for (var (isChanged, patience) = (false, Deadline.After(SilenceMax, parts.Time)); ; )
        {
            var any = Task.WhenAny([ended, .. changes.Values.Select(static change => change.Found)]);
            await (deadline is { } until ? Alarm.EndsBeforeAsync(any, until, parts.Wheel).AsTask() : (Task)any);
            foreach (var (key, change) in changes.Where(static each => each.Value.Found.IsCompleted).ToList())
            {
                var found = await change.Found;
                (changes[key], isChanged) = (new KeyWait(found, AwaitAsync(key, found)), isChanged || found != change.Known);
            }

            var isOver = ended.IsCompleted || deadline?.HasPassed(parts.Time) == true;
            if (isOver || isChanged || patience.HasPassed(parts.Time) || !keys.Exists(key => jobs.HasSilentRunner(Slot.Of(key))))
            {
                return !isOver;
            }
        }

        // Ends after a second or so in any case. Running the command once more then costs as much as asking again would.
        async Task<long> AwaitAsync(Key key, long? known)
        {
            var request = Words.Of(NodeCommands.Await, key, known is { } version ? version : "none");
            if (await jobs.RunBesideAsync(Slot.Of(key), new Job([request.Kept()]) { RefusesStale = true }) is Reply.Integer(var found))
            {
                return found;
            }

            await Task.Delay(parts.Limits.Timeout / 10, parts.Time);
            return known ?? 0;
        }
    }

    private readonly record struct KeyWait(long? Known, Task<long> Found);
}
