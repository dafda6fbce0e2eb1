using System.Diagnostics;
using Microsoft.Extensions.Configuration;
using OpenTelemetry.Trace;
using Toystore.Cli.Serve;

namespace Toystore.Tests.Cli.Serve;

public sealed class GapSamplerTests
{
    private readonly Random _random = new(1);

    [Theory]
    [InlineData("get", "0.01", 0.01)]
    [InlineData("put", "0.5", 0.5)]
    [InlineData("put", "1", 1)]
    [InlineData("put", "0", 0)]
    [InlineData("hset", "0.5", 0.5)]
    public void The_share_of_sampled_requests_is_the_ratio(string name, string setting, double ratio)
    {
        var sampler = SamplerFor("parentbased_traceidratio", setting)!;
        var sampled = 0;
        var requests = 0.0;
        for (var decision = 0; decision < 10_000; decision++)
        {
            var result = sampler.ShouldSample(new SamplingParameters(default, NewTrace(), name, ActivityKind.Server));
            sampled += result.Decision == SamplingDecision.RecordAndSample ? 1 : 0;
            requests += 1.0 + result.Attributes.Select(static gap => (long)gap.Value).SingleOrDefault();
        }

        Assert.Equal(ratio, sampled / requests, tolerance: (ratio * 0.05) + 1e-12);
    }

    [Fact]
    public void A_request_follows_a_parent_that_is_not_sampled()
    {
        var parent = new ActivityContext(NewTrace(), ActivitySpanId.CreateFromString("00f067aa0ba902b7"), ActivityTraceFlags.None);
        var request = new SamplingParameters(parent, parent.TraceId, "put", ActivityKind.Internal);
        Assert.Equal(SamplingDecision.Drop, SamplerFor("parentbased_traceidratio", "1")!.ShouldSample(request).Decision);
    }

    [Theory]
    [InlineData(null, "0.5")]
    [InlineData("traceidratio", "0.5")]
    [InlineData("parentbased_traceidratio", "half")]
    [InlineData("parentbased_traceidratio", "2")]
    public void Other_settings_are_left_to_OpenTelemetry(string? sampler, string ratio) => Assert.Null(SamplerFor(sampler, ratio));

    private static Sampler? SamplerFor(string? sampler, string ratio) =>
        GapSampler.For(
            new ConfigurationBuilder()
                .AddInMemoryCollection([new("OTEL_TRACES_SAMPLER", sampler), new("OTEL_TRACES_SAMPLER_ARG", ratio)])
                .Build()
        );

    private ActivityTraceId NewTrace()
    {
        var id = new byte[16];
        _random.NextBytes(id);
        return ActivityTraceId.CreateFromBytes(id);
    }
}
