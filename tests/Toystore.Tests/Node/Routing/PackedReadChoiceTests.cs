using Toystore.Node.Routing;

namespace Toystore.Tests.Node.Routing;

/// <summary>The choice between a batch and a job for the reads of one connection.</summary>
public sealed class PackedReadChoiceTests
{
    private readonly PackedReadChoice _choice = new();

    [Fact]
    public void Every_read_of_a_client_that_awaits_its_replies_tries_a_batch()
    {
        Assert.False(_choice.Next(isRead: false, isPipelined: false));
        Assert.True(_choice.Next(isRead: true, isPipelined: false));
        _choice.NoteRefused(isPipelined: false);
        Assert.True(_choice.Next(isRead: true, isPipelined: false));
    }

    [Fact]
    public void Reads_stay_jobs_for_as_long_as_pipelines_mix_them_with_other_requests()
    {
        Assert.True(_choice.Next(isRead: true, isPipelined: false));
        for (var pipeline = 0; pipeline < 1000; pipeline++)
        {
            _choice.Next(isRead: false, isPipelined: true);
            Assert.False(_choice.Next(isRead: true, isPipelined: false));
        }
    }

    [Fact]
    public void A_long_row_of_reads_returns_to_the_batch_and_stays_there()
    {
        _choice.Next(isRead: false, isPipelined: false);
        Assert.Equal(PackedReadChoice.SkippedAfterMix, SkippedOf(1000));
    }

    [Fact]
    public void A_pipeline_whose_read_was_not_taken_tries_again_later()
    {
        _choice.Next(isRead: true, isPipelined: false);
        _choice.NoteRefused(isPipelined: false);
        Assert.Equal(PackedReadChoice.SkippedAfterRefusalMin, SkippedOf(1000));
    }

    [Fact]
    public void The_pause_grows_only_while_refusals_follow_each_other_closely()
    {
        _choice.Next(isRead: true, isPipelined: false);
        foreach (var pause in (int[])[16, 32, 64, 128, 256, 512, 512])
        {
            _choice.NoteRefused(isPipelined: true);
            Assert.Equal(pause, SkippedOf(pause + 1));
        }

        Assert.Equal(0, SkippedOf(100));
        _choice.NoteRefused(isPipelined: true);
        Assert.Equal(16, SkippedOf(100));
    }

    private int SkippedOf(int reads) => Enumerable.Range(0, reads).Count(_ => !_choice.Next(isRead: true, isPipelined: true));
}
