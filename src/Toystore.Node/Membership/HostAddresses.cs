using System.Net;
using System.Net.Sockets;
using Toystore.Node.Runtime;

namespace Toystore.Node.Membership;

/// <summary>
/// Resolves host names in the background, so that no caller waits. A name has no addresses until its first lookup has ended. A later lookup
/// replaces the addresses when it has ended.
/// </summary>
internal sealed class HostAddresses(TimeProvider time, Func<string, CancellationToken, Task<IPAddress[]>> lookUp) : IDisposable
{
    private const int NamesMax = 4096;

    private static readonly TimeSpan RefreshAfter = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new(); // guards the names
    private readonly Dictionary<string, Known> _names = [];
    private readonly CancellationTokenSource _stopping = new();

    /// <summary>Returns the addresses of a host; none if they are not known yet.</summary>
    public IReadOnlyList<IPAddress> Find(string host)
    {
        lock (_gate)
        {
            if (_names.TryGetValue(host, out var known))
            {
                if (!known.IsLiteral && !known.IsBeingLookedUp && time.GetElapsedTime(known.LookedUpAt) > RefreshAfter)
                {
                    LookUp(host, known);
                }

                return known.Addresses;
            }

            if (_names.Count >= NamesMax)
            {
                _names.Clear();
            }

            _names.Add(host, known = new Known());
            if (IPAddress.TryParse(host, out var address))
            {
                known.IsLiteral = true;
                known.Addresses = [address];
            }
            else
            {
                LookUp(host, known);
            }

            return known.Addresses;
        }
    }

    public void Dispose() => _stopping.Cancel();

    private void LookUp(string host, Known known)
    {
        known.IsBeingLookedUp = true;
        _ = Detached.Start(() => LookUpAsync(host, known), home: null);
    }

    private async Task LookUpAsync(string host, Known known)
    {
        await Task.Yield();
        IPAddress[] found;
        try
        {
            found = await lookUp(host, _stopping.Token);
        }
        catch (Exception e) when (e is SocketException or ArgumentException or OperationCanceledException)
        {
            found = [];
        }

        lock (_gate)
        {
            if (found.Length > 0)
            {
                known.Addresses = found;
            }

            known.LookedUpAt = time.GetTimestamp();
            known.IsBeingLookedUp = false;
        }
    }

    private sealed class Known
    {
        public IReadOnlyList<IPAddress> Addresses { get; set; } = [];

        public long LookedUpAt { get; set; }

        public bool IsLiteral { get; set; }

        public bool IsBeingLookedUp { get; set; }
    }
}
