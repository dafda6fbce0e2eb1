using Toystore.Queues;
using Toystore.Server.Console;

namespace Toystore.Tests.Server.Console;

/// <summary>The pages of a list of jobs.</summary>
public sealed class JobWindowTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly WorkQueue<string> _jobs;

    public JobWindowTests() => _jobs = new InMemoryToystore(_time).GetWorkQueue<string>("q", new() { RetryDelay = TimeSpan.FromHours(4) });

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(JobState.Ready)]
    [InlineData(JobState.Delayed)]
    [InlineData(JobState.Running)]
    [InlineData(JobState.Retrying)]
    [InlineData(JobState.Dead)]
    public async Task Every_job_is_on_one_page_in_both_directions(JobState state)
    {
        var ids = await FillAsync(state, 60);
        var pages = new List<JobWindow> { await ReadAsync(state) };
        while (pages[^1].HasNext)
        {
            pages.Add(await ReadAsync(state, after: JobWindow.PlaceOf(pages[^1].Jobs[^1])));
        }

        var listed = IdsOf(pages);
        Assert.Equal(
            ids,
            state switch
            {
                JobState.Dead => listed.Reverse(),
                JobState.Retrying => listed.Order(),
                _ => listed,
            }
        );
        var second = await ReadAsync(state, before: JobWindow.PlaceOf(pages[2].Jobs[0]));
        var first = await ReadAsync(state, before: JobWindow.PlaceOf(second.Jobs[0]));
        Assert.Equal(listed[..50], IdsOf([first, second]));
        Assert.Equal((pages[1].Status, true, true, false), (second.Status, second.HasPrevious, second.HasNext, first.HasPrevious));
        Assert.Equal(listed[^25..], IdsOf([await ReadAsync(state, before: JobWindow.End)]));
    }

    [Fact]
    public async Task No_job_is_skipped_when_earlier_ones_leave_even_among_jobs_with_one_score()
    {
        var ids = await FillAsync(JobState.Delayed, 1100); // a millisecond has 1,024 scores
        var page = await _jobs.Commands.ListJobsAsync(JobState.Delayed, null, 1050, Cancel);
        Assert.Equal(page.Jobs[^2].Score, page.Jobs[^1].Score);
        foreach (var job in page.Jobs.TakeLast(10))
        {
            await _jobs.CancelAsync(job.Id, Cancel);
        }

        var next = await ReadAsync(JobState.Delayed, after: JobWindow.PlaceOf(page.Jobs[^1]));
        Assert.Equal(ids[1050..1075], IdsOf([next]));
        Assert.Equal("1,041 to 1,065 of 1,090 jobs", next.Status);
    }

    [Theory]
    [InlineData("9e18_gone", null)]
    [InlineData(null, "0_gone")]
    [InlineData("NaN_x", "nonsense")]
    public async Task A_page_is_empty_only_if_its_list_is(string? after, string? before)
    {
        Assert.Equal("No job is ready.", (await ReadAsync(JobState.Ready, after, before)).Status);
        await FillAsync(JobState.Ready, 3);
        Assert.True(await ReadAsync(JobState.Ready, after, before) is { Status: "3 jobs", HasPrevious: false, HasNext: false });
    }

    [Fact]
    public async Task A_running_job_has_its_host_and_its_start()
    {
        await FillAsync(JobState.Ready, 1);
        _time.Advance(TimeSpan.FromSeconds(3));
        await using var leased = await _jobs.ReceiveAsync(Cancel);
        var job = Assert.Single((await ReadAsync(JobState.Running)).Jobs);
        Assert.Equal(($"{Environment.MachineName}:{Environment.ProcessId}", _time.GetUtcNow()), (job.Host, job.StartedAt));
    }

    private static string[] IdsOf(IEnumerable<JobWindow> pages) =>
        [.. pages.SelectMany(static page => page.Jobs).Select(static job => job.Id)];

    private Task<JobWindow> ReadAsync(JobState state, string? after = null, string? before = null) =>
        JobWindow.ReadAsync(_jobs.Commands, state, after, before);

    private async Task<string[]> FillAsync(JobState state, int count)
    {
        string[] ids = [.. Enumerable.Range(1000, count).Select(static number => $"job_{number}")];
        foreach (var id in ids)
        {
            await _jobs.EnqueueAsync(id, new() { Id = id, Delay = TimeSpan.FromHours(state == JobState.Delayed ? 1 : 0) }, Cancel);
            var job = state is JobState.Ready or JobState.Delayed ? null : await _jobs.ReceiveAsync(Cancel);
            if (state == JobState.Retrying)
            {
                await job!.AbandonAsync("Failed.", Cancel);
            }
            else if (state == JobState.Dead)
            {
                await job!.DeadLetterAsync("Failed.", Cancel);
            }
        }

        return ids;
    }
}
