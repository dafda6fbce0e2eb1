using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace Toystore.Tests.Node.Runtime;

/// <summary>Collects the requests whose duration a node records, each as its operation and its error: <c>put unavailable</c>.</summary>
internal sealed class MeasuredRequests : IDisposable
{
    private readonly MeterListener _listener = new();
    private readonly ConcurrentQueue<string> _heard = new();

    public MeasuredRequests(Func<Meter, bool> isOfNode)
    {
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Name == "toystore.request.duration" && isOfNode(instrument.Meter))
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _listener.SetMeasurementEventCallback<double>(
            (_, _, tags, _) => _heard.Enqueue(string.Join(' ', tags.ToArray().Select(static tag => tag.Value)))
        );
        _listener.Start();
    }

    /// <summary>Returns the requests that have ended since the last call.</summary>
    public string[] Take()
    {
        var heard = _heard.ToArray();
        _heard.Clear();
        return heard;
    }

    public void Dispose() => _listener.Dispose();
}
