using Toystore.Queues;

namespace Toystore.Tests.Queues;

internal static class QueueDraining
{
    /// <summary>Completes all jobs that are due, and returns them.</summary>
    public static async Task<List<Job<T>>> DrainAsync<T>(this WorkQueue<T> queue)
    {
        List<Job<T>> jobs = [];
        while (await queue.TryReceiveAsync(cancellationToken: TestContext.Current.CancellationToken) is { } job)
        {
            jobs.Add(new(job.Id, job.Value, job.Attempt));
            Assert.True(await job.CompleteAsync(TestContext.Current.CancellationToken));
        }

        return jobs;
    }
}
