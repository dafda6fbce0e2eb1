using Toystore.Storage.Rocks;

namespace Toystore.Tests.Node.Worlds;

/// <summary>Makes a node's disk write in groups that take time, and report that time as a real store does.</summary>
internal sealed class SlowDisk
{
    private readonly TestCluster _cluster;
    private readonly FaultyStore _store;
    private readonly WriteTally _tally;
    private int _waiting;
    private bool _isWriting;

    public SlowDisk(TestCluster cluster, int node)
    {
        _cluster = cluster;
        _store = cluster.Nodes[node].Store;
        _tally = new WriteTally(cluster.Time);
        _store.HoldWrites();
        _store.MeasureWrites = () => _tally.WriteTime;
        _store.WhenAsked = batch =>
        {
            _waiting++;
            if (!_isWriting)
            {
                _ = WriteAsync();
            }
        };
    }

    /// <summary>The time of one sync, in milliseconds. A change also applies to the sync under way.</summary>
    public double SyncMs { get; set; } = 1;

    private async Task WriteAsync()
    {
        _isWriting = true;
        while (_waiting > 0)
        {
            var group = _waiting;
            _waiting = 0;
            _tally.Begin();
            do
            {
                await _cluster.PassAsync(Math.Min(SyncMs, 50));
            } while (_tally.UnderWay.TotalMilliseconds + 0.1 < SyncMs);

            _tally.End();
            _store.ReleaseWrites(group);
        }

        _isWriting = false;
    }
}
