using Toystore.Node.Backup;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Scheduling;
using Toystore.Simulation.Workloads;

namespace Toystore.Simulation.Disks;

/// <summary>A place for backups in memory. Some calls are slow, and some fail, before or after they have taken effect.</summary>
internal sealed class SimulatedPlace(EventLoop loop, BackupPlan plan, Chance chance) : IBackupPlace
{
    private const double SlowCalls = 0.05;

    private Dictionary<string, (byte[] Bytes, long Stored)> _files = [];

    /// <summary>The same files, in a place that never fails and takes no time.</summary>
    public SimulatedPlace Sound => new(loop, plan with { PlaceDelay = default }, new Chance(0)) { _files = _files, IsMended = true };

    /// <summary>True if no call fails.</summary>
    public bool IsMended { get; set; }

    public Task PutAsync(string name, ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken) =>
        CallAsync(() => _files[name] = (bytes.ToArray(), loop.Now));

    public Task<byte[]?> GetAsync(string name, CancellationToken cancellationToken) =>
        CallAsync(() => _files.TryGetValue(name, out var file) ? file.Bytes.ToArray() : null);

    public Task<IReadOnlyList<BackupFile>> ListAsync(string folder, CancellationToken cancellationToken) =>
        CallAsync<IReadOnlyList<BackupFile>>(() =>
            [
                .. _files
                    .Where(file => file.Key.StartsWith(folder, StringComparison.Ordinal))
                    .Select(static file => new BackupFile(
                        file.Key,
                        file.Value.Bytes.Length,
                        DateTimeOffset.UnixEpoch.AddTicks(file.Value.Stored)
                    )),
            ]
        );

    public Task DeleteAsync(string name, CancellationToken cancellationToken) => CallAsync(() => _files.Remove(name));

    public override string ToString() => "the place";

    private async Task<T> CallAsync<T>(Func<T> call)
    {
        if (plan.PlaceDelay > TimeSpan.Zero && chance.Hits(SlowCalls))
        {
            await loop.PassAsync(chance.Exponential(plan.PlaceDelay));
        }

        if (IsMended || !chance.Hits(plan.PlaceFailures))
        {
            return call();
        }

        if (chance.Hits(0.5))
        {
            call();
        }

        throw new IOException("no answer");
    }
}
