namespace Toystore.Node.Runtime;

/// <summary>The increase of <see cref="LatencyCounts"/> since a moment; at first since the node started. For one user at a time.</summary>
internal sealed class LatencyWindow(LatencyCounts counts)
{
    private readonly uint[] _began = new uint[LatencyCounts.Buckets];
    private readonly uint[] _seen = new uint[LatencyCounts.Buckets];
    private long _requests;

    /// <summary>Reads the counters. Returns the number of requests that have ended since the window began.</summary>
    public long Look()
    {
        counts.Read(_seen);
        _requests = 0;
        for (var bucket = 0; bucket < _seen.Length; bucket++)
        {
            _requests += _seen[bucket] - _began[bucket];
        }

        return _requests;
    }

    /// <summary>
    /// Returns the latency that only one in <paramref name="many"/> requests exceeded, as of the last <see cref="Look"/>: 100 gives the
    /// 99th percentile, 2 the median. Up to an eighth too high; zero if there were no requests.
    /// </summary>
    public TimeSpan AllButOneIn(int many)
    {
        var above = _requests / many;
        for (var bucket = _seen.Length - 1; bucket >= 0; bucket--)
        {
            above -= _seen[bucket] - _began[bucket];
            if (above < 0)
            {
                return TimeSpan.FromMicroseconds(LatencyCounts.TopOf(bucket));
            }
        }

        return TimeSpan.Zero;
    }

    /// <summary>Starts the next window at the moment of the last look.</summary>
    public void Turn() => _seen.CopyTo(_began, 0);
}
