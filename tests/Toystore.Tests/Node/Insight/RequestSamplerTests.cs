using Toystore.Node.Insight;

namespace Toystore.Tests.Node.Insight;

public sealed class RequestSamplerTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly RequestSampler _sampler;

    public RequestSamplerTests() => _sampler = new RequestSampler(_time);

    [Theory]
    [InlineData(2)]
    [InlineData(7)]
    [InlineData(16)]
    public void Every_key_of_a_periodic_workload_gets_its_share(int period)
    {
        Send(period * 128_000, number => $"k{number % period}");
        Assert.Equal(period, _sampler.Read().Keys.Count);
        Assert.All(_sampler.Read().Keys, static key => Assert.InRange(key.Requests, 108_000, 148_000));
    }

    [Fact]
    public void A_key_that_turns_hot_late_is_found_among_millions_of_others()
    {
        Send(4_000_000, static number => number > 2_000_000 && number % 50 == 0 ? "hot" : $"k{number}");
        var found = Assert.Single(_sampler.Read().Keys);
        Assert.Equal("hot", found.Key.ToString());
        Assert.InRange(found.Requests, 28_000, 52_000);
    }

    [Fact]
    public void Counts_are_exact_again_in_the_next_minute_and_expire_after_two()
    {
        Send(128_000, static _ => "old");
        _time.Advance(TimeSpan.FromSeconds(61));
        Send(16, static _ => "new");
        Assert.Equal(2, _sampler.Read().Keys.Count);
        _time.Advance(TimeSpan.FromSeconds(60));
        Assert.Equal(16, Assert.Single(_sampler.Read().Keys).Requests);
        _time.Advance(TimeSpan.FromMinutes(5));
        Assert.Empty(_sampler.Read().Commands);
        Assert.Equal(60, _sampler.Read().Seconds);
    }

    private void Send(int requests, Func<int, string> keyOf)
    {
        for (var first = 0; first < requests; first += 16)
        {
            var selection = _sampler.Select(16, _time.GetTimestamp());
            foreach (var index in Enumerable.Range(0, 16).Where(selection.Has))
            {
                _sampler.Add(new RequestSummary("get", [keyOf(first + index)]), selection);
            }
        }
    }
}
