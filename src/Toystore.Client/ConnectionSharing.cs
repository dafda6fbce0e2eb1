using System.Net;
using Toystore.Calls;

namespace Toystore.Client;

/// <summary>
/// Opens the connection that the small calls for one node share (docs/protocols/calls.md), in the background, once calls overlap.
/// Meanwhile a few calls are sent as requests, and the others wait for it. Safe to use from any thread.
/// </summary>
internal sealed class ConnectionSharing(NodeLink link, ClientContext context) : IDisposable
{
    private const int RequestsMax = 8; // under way while the connection is opened

    private static readonly TimeSpan RefusedFor = TimeSpan.FromSeconds(30); // a proxy that refuses may be reconfigured meanwhile

    private readonly Lock _lock = new(); // guards the replacing of _connection, and _isDisposed
    private volatile SharedConnection? _connection;
    private long _mayOpenAt; // in ticks
    private bool _isDisposed;

    /// <summary>The connection that takes calls or is being opened; null if there is none.</summary>
    public SharedConnection? Connection => _connection is { IsRetired: false } connection ? connection : null;

    private bool MayOpen => context.Now.Ticks >= Volatile.Read(ref _mayOpenAt);

    /// <summary>True if the connection has fewer than so many calls, or may be opened.</summary>
    public bool HasFewerCallsThan(int calls) => Connection is { } connection ? connection.Calls < calls : MayOpen;

    /// <summary>Sends an attempt on the connection, or has it wait there. Returns false if it needs a request of its own.</summary>
    public bool TrySend(Attempt attempt)
    {
        if (attempt.Call is not { MayShare: true, Shared.IsSmall: true })
        {
            return false;
        }

        var connection = Connection ?? OpenIfDue();
        return connection is not null
            && (connection.IsOpen || attempt.Call.MayBlock || link.Pool.Underway >= RequestsMax)
            && connection.TrySend(attempt);
    }

    /// <summary>Opens no further connection.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
        }
    }

    private SharedConnection? OpenIfDue()
    {
        if (!MayOpen || !context.HasOverlappingCalls)
        {
            return null;
        }

        lock (_lock)
        {
            if (Connection is null && !_isDisposed)
            {
                var connection = new SharedConnection(link, context);
                _connection = connection;
                context.RunInBackground(() => OpenAsync(connection));
            }

            return Connection;
        }
    }

    private async Task OpenAsync(SharedConnection connection)
    {
        var pause = context.Options.AvoidFor;
        try
        {
            var result = await link.Pool.AskAsync(CreateUpgrade());
            if (result is Sent.Streaming(var response))
            {
                connection.Open(await response.Content.ReadAsStreamAsync());
                return;
            }

            if (result is Sent.Answered { Answer.Status: < HttpStatusCode.InternalServerError })
            {
                pause = RefusedFor;
            }
        }
        catch (Exception)
        {
            // The calls' own requests meet the same problem, and report it.
        }

        Volatile.Write(ref _mayOpenAt, (context.Now + pause).Ticks);
        connection.Retire();
    }

    // The route is that of commands, so that whoever guards those by their path or method guards this too.
    private HttpRequestMessage CreateUpgrade()
    {
        var request = Requests.To(link.Address, HttpMethod.Post, "/v1/commands");
        context.Sign(request);
        request.Headers.Connection.Add("Upgrade");
        request.Headers.Upgrade.ParseAdd(SharedCall.Protocol);
        return request;
    }
}
