using System.Threading.Channels;
using Toystore.Core.Placement;
using Toystore.Node.Jobs;

namespace Toystore.Tests.Node.Collections;

public sealed class SlotQueuesTests
{
    [Fact]
    public async Task Items_without_a_result_begin_the_next_batch_before_those_that_came_meanwhile()
    {
        var (batches, results) = (new List<string>(), new List<Task<int>>());
        var meanwhile = new Dictionary<int, int[]>
        {
            [1] = [2, 3, 4],
            [2] = [5],
            [4] = [6],
        };
        SlotQueues<int, int> queues = null!;
        queues = new(
            (slot, items) =>
            {
                batches.Add(string.Concat(items));
                results.AddRange(meanwhile.GetValueOrDefault(items[0], []).Select(later => queues.RunAsync(slot, later).AsTask()));
                return new([-items[0]]);
            }
        );

        Assert.Equal(-1, await queues.RunAsync(new Slot(7), 1));
        for (var index = 0; index < 5; index++)
        {
            Assert.Equal(-2 - index, await results[index]);
        }

        Assert.Equal(["1", "234", "345", "45", "56", "6"], batches);
    }

    // A socket loop is a synchronization context, and the job of a peer has none.
    [Fact]
    public void A_caller_without_a_context_resumes_on_the_thread_that_ends_its_batch()
    {
        var results = Channel.CreateUnbounded<int[]>(new UnboundedChannelOptions { AllowSynchronousContinuations = true });
        var queues = new SlotQueues<int, int>((_, _) => results.Reader.ReadAsync());
        var (own, resumedOn) = (SynchronizationContext.Current, 0);
        SynchronizationContext.SetSynchronizationContext(null);
        _ = RunAsync();
        SynchronizationContext.SetSynchronizationContext(new LoopContext());
        results.Writer.TryWrite([1]);
        SynchronizationContext.SetSynchronizationContext(own);
        Assert.Equal(Environment.CurrentManagedThreadId, resumedOn);

        async Task RunAsync()
        {
            await queues.RunAsync(new Slot(7), 1);
            resumedOn = Environment.CurrentManagedThreadId;
        }
    }

    private sealed class LoopContext : SynchronizationContext;
}
