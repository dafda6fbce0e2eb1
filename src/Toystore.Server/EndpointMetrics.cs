using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Toystore.Node;

namespace Toystore.Server;

/// <summary>Metrics of client connections to a node's endpoints; docs/operations/monitoring.md explains each of them.</summary>
internal sealed class EndpointMetrics : IDisposable
{
    private readonly Meter _meter;
    private readonly Tally _http = new("http");
    private readonly Tally _redis = new("redis");

    /// <param name="options">The options of the node.</param>
    public EndpointMetrics(ToystoreOptions options)
    {
        _meter = new Meter(
            new MeterOptions(ToystoreNode.MeterName)
            {
                Tags = [new("toystore.cluster.id", options.ClusterId), new("toystore.node.id", options.NodeId)],
            }
        );
        _meter.CreateObservableUpDownCounter(
            "toystore.door.connection.active",
            () => new[] { _http.Open, _redis.Open },
            "{connection}",
            "Open client connections."
        );
        _meter.CreateObservableCounter(
            "toystore.door.connection.count",
            () => new[] { _http.Begun, _redis.Begun },
            "{connection}",
            "Client connections accepted."
        );
    }

    /// <summary>Counts the connections to an address for HTTP.</summary>
    public void CountHttp(ListenOptions listen) => Count(listen, _http);

    /// <summary>Counts the connections to an address for Redis clients.</summary>
    public void CountRedis(ListenOptions listen) => Count(listen, _redis);

    /// <summary>Returns the numbers of open connections.</summary>
    public (long Redis, long Http) CountOpen() => (_redis.Open.Value, _http.Open.Value);

    /// <inheritdoc/>
    public void Dispose() => _meter.Dispose();

    private static void Count(ListenOptions listen, Tally tally) =>
        listen.Use(next =>
            async connection =>
            {
                tally.Begin();
                try
                {
                    await next(connection);
                }
                finally
                {
                    tally.End();
                }
            }
        );

    private sealed class Tally(string door)
    {
        private readonly KeyValuePair<string, object?> _tag = new("toystore.door", door);
        private long _begun;
        private long _ended;

        public Measurement<long> Begun => new(Interlocked.Read(ref _begun), _tag);

        public Measurement<long> Open => new(Interlocked.Read(ref _begun) - Interlocked.Read(ref _ended), _tag);

        public void Begin() => Interlocked.Increment(ref _begun);

        public void End() => Interlocked.Increment(ref _ended);
    }
}
