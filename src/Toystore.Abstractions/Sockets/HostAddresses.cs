using System.Net;
using System.Net.Sockets;

namespace Toystore.Sockets;

/// <summary>Resolves host names in the background, and remembers their last addresses. Safe to use from any thread.</summary>
/// <remarks>
/// The system's resolver remembers nothing, and waits 5 s for a silent name server before it asks the next one. That is longer than any
/// caller waits for a connection. So a lookup outlives its caller, and later callers use its result while the next lookup runs.
/// </remarks>
/// <param name="time">The clock.</param>
/// <param name="lookUp">Finds the addresses of a name.</param>
/// <param name="runInBackground">Starts work outside the context of its caller.</param>
internal sealed class HostAddresses(
    TimeProvider time,
    Func<string, CancellationToken, Task<IPAddress[]>> lookUp,
    Action<Func<Task>> runInBackground
)
{
    /// <summary>The reason why a host cannot be reached while <see cref="IsAwaited"/> is true.</summary>
    public const string NoAnswerYet = "DNS has not answered for its name yet";

    private const int NamesMax = 4096;

    private static readonly TimeSpan RefreshAfter = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan QuickLookup = TimeSpan.FromMilliseconds(250);

    private readonly Lock _lock = new(); // guards the names
    private readonly Dictionary<string, Name> _names = [];

    /// <summary>Returns the last addresses of a host at once; none if no lookup has found any yet.</summary>
    public IPAddress[] Find(string host)
    {
        var name = NameOf(host);
        if (name.Last is not { } last || time.GetElapsedTime(last.EndedAt) > RefreshAfter)
        {
            _ = RefreshAsync(host);
        }

        return name.Last?.Addresses ?? [];
    }

    /// <summary>True if the first lookup of a host has begun, and has not ended.</summary>
    public bool IsAwaited(string host) => NameOf(host) is { Last: null, Running: not null };

    /// <summary>Returns the addresses to connect to: new ones if DNS answers quickly, and otherwise the last ones.</summary>
    /// <exception cref="SocketException">The name does not exist, or no lookup has found an address.</exception>
    public async Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellationToken)
    {
        var name = NameOf(host);
        var before = name.Last;
        var refresh = RefreshAsync(host);
        if (before is not { IsUsable: true })
        {
            await refresh.WaitAsync(cancellationToken);
        }
        else if (before.Took < QuickLookup)
        {
            await Task.WhenAny(refresh, Task.Delay(QuickLookup, time, cancellationToken));
        }

        var last = name.Last;
        return last is { IsUsable: true } ? last.Addresses : throw new SocketException((int)(last?.Error ?? SocketError.TryAgain));
    }

    /// <summary>Begins a lookup unless one is running. The task ends with that lookup, and never fails.</summary>
    public Task RefreshAsync(string host)
    {
        var name = NameOf(host);
        TaskCompletionSource running;
        lock (_lock)
        {
            if (name.IsLiteral || name.Running is not null)
            {
                return name.Running?.Task ?? Task.CompletedTask;
            }

            running = new TaskCompletionSource();
            name.Running = running;
        }

        runInBackground(async () =>
        {
            name.Last = await LookUpAsync(host, name.Last?.Addresses ?? []);
            name.Running = null;
            running.SetResult();
        });
        return running.Task;
    }

    private Name NameOf(string host)
    {
        lock (_lock)
        {
            if (_names.TryGetValue(host, out var name))
            {
                return name;
            }

            if (_names.Count >= NamesMax)
            {
                _names.Clear();
            }

            name = IPAddress.TryParse(host, out var address)
                ? new Name { IsLiteral = true, Last = new Lookup([address], SocketError.Success, time.GetTimestamp(), TimeSpan.Zero) }
                : new Name();
            _names.Add(host, name);
            return name;
        }
    }

    private async Task<Lookup> LookUpAsync(string host, IPAddress[] earlier)
    {
        var began = time.GetTimestamp();
        IPAddress[] found = [];
        SocketError error;
        try
        {
            found = await lookUp(host, CancellationToken.None);
            error = found.Length > 0 ? SocketError.Success : SocketError.NoData;
        }
        catch (Exception problem) when (problem is SocketException or ArgumentException)
        {
            error = (problem as SocketException)?.SocketErrorCode ?? SocketError.HostNotFound;
        }

        return new Lookup(found.Length > 0 ? found : earlier, error, time.GetTimestamp(), time.GetElapsedTime(began));
    }

    private sealed class Name
    {
        public volatile Lookup? Last;
        public volatile TaskCompletionSource? Running;

        public bool IsLiteral { get; init; }
    }

    // A failed lookup keeps the addresses of the one before it.
    private sealed record Lookup(IPAddress[] Addresses, SocketError Error, long EndedAt, TimeSpan Took)
    {
        // The address of a name that no longer exists may belong to somebody else by now.
        public bool IsUsable => Addresses.Length > 0 && Error is not (SocketError.HostNotFound or SocketError.NoData);
    }
}
