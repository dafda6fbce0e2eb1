using System.Buffers.Binary;
using System.Globalization;
using Microsoft.Extensions.Configuration;
using OpenTelemetry.Trace;
using Toystore.Node.Runtime;

namespace Toystore.Cli.Serve;

/// <summary>
/// Samples a share of all new traces, as OpenTelemetry's <c>traceidratio</c> does. For plain reads and writes, which are too cheap to ask
/// about one by one, it draws the gap to the next sampled request instead (<see cref="SamplingDecisions"/>).
/// </summary>
/// <param name="ratio">The share of traces to keep, 0 to 1.</param>
internal sealed class GapSampler(double ratio) : Sampler
{
    private readonly TraceIdRatioBasedSampler _others = new(ratio);

    /// <summary>Returns the sampler for <c>OTEL_TRACES_SAMPLER=parentbased_traceidratio</c>; null for any other setting.</summary>
    public static Sampler? For(IConfiguration configuration) =>
        string.Equals(configuration["OTEL_TRACES_SAMPLER"]?.Trim(), "parentbased_traceidratio", StringComparison.OrdinalIgnoreCase)
        && double.TryParse(configuration["OTEL_TRACES_SAMPLER_ARG"], NumberStyles.Float, CultureInfo.InvariantCulture, out var ratio)
        && ratio is >= 0 and <= 1
            ? new ParentBasedSampler(new GapSampler(ratio))
            : null;

    /// <inheritdoc/>
    public override SamplingResult ShouldSample(in SamplingParameters samplingParameters)
    {
        if (samplingParameters.Name != RequestKind.Get.Name && samplingParameters.Name != RequestKind.Put.Name)
        {
            return _others.ShouldSample(samplingParameters);
        }

        // The id of a new trace is random. The gaps between independent draws have a geometric distribution.
        Span<byte> id = stackalloc byte[16];
        samplingParameters.TraceId.CopyTo(id);
        var uniform = (BinaryPrimitives.ReadUInt32LittleEndian(id[12..]) + 0.5) / (1L << 32);
        var gap = 1 - ratio < 1 ? (long)(Math.Log(uniform) / Math.Log(1 - ratio)) : long.MaxValue;
        return new SamplingResult(SamplingDecision.RecordAndSample, [new(SamplingDecisions.GapTag, gap)]);
    }
}
