using System.Net;

namespace Toystore.Client;

/// <summary>
/// Notices when a host name has lost an address, by looking it up again while there are calls. Connections that stay busy would otherwise
/// keep going to the old one. Safe to use from any thread.
/// </summary>
/// <param name="host">The name.</param>
/// <param name="context">The parts that the whole client shares.</param>
/// <param name="whenChanged">Called after a change.</param>
internal sealed class NameWatch(string host, ClientContext context, Action whenChanged)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private IPAddress[] _addresses = []; // used by one check at a time
    private long _dueAt; // in ticks; long.MaxValue during a check

    /// <summary>Begins a lookup in the background, if one is due.</summary>
    public void CheckIfDue()
    {
        var dueAt = Volatile.Read(ref _dueAt);
        if (context.Now.Ticks >= dueAt && Interlocked.CompareExchange(ref _dueAt, long.MaxValue, dueAt) == dueAt)
        {
            context.RunInBackground(CheckAsync);
        }
    }

    private async Task CheckAsync()
    {
        try
        {
            await context.Hosts.RefreshAsync(host);
            var addresses = context.Hosts.Find(host);
            if (_addresses.Except(addresses).Any())
            {
                whenChanged();
            }

            _addresses = addresses;
        }
        finally
        {
            Volatile.Write(ref _dueAt, (context.Now + Interval).Ticks);
        }
    }
}
