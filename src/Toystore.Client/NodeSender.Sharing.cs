using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using Toystore.Calls;

namespace Toystore.Client;

/// <content>
/// Sends small calls on one connection for each node (docs/protocols/calls.md). That is opened in the background once calls overlap. Until
/// then, and whenever it cannot take a call, the call gets a request of its own, which also finds another node.
/// </content>
internal sealed partial class NodeSender
{
    private const int BatchCalls = 64; // under way at one node; larger batches save little, so further calls go to the next owner

    private static readonly TimeSpan RefusedFor = TimeSpan.FromSeconds(30); // the node may be upgraded meanwhile

    private readonly ConcurrentDictionary<Uri, Sharing> _sharing = new();
    private int _callsAlone; // the ones under way that could have shared a connection
    private volatile bool _isDisposed;

    /// <summary>The number of shared connections that take calls.</summary>
    public int SharedConnections => _sharing.Values.Count(static each => each.Connection is { IsRetired: false });

    /// <summary>Sends a call that does not block, as the other overload sends a request.</summary>
    public async ValueTask<Sent> SendAsync(
        SharedCall call,
        bool repeatable,
        TimeSpan limit,
        IReadOnlyList<Uri>? owners,
        CancellationToken cancellationToken
    )
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (!call.MayShare())
        {
            return await SendAloneAsync(call, repeatable, limit, owners, cancellationToken);
        }

        var node = (call.SuitsAnyOwner ? FindPreferred(owners ?? []) : null) ?? _turns.First(owners ?? [], inTurn: repeatable);
        var sharing = SharingOf(node);
        if (sharing.Connection is { } connection && connection.TrySend(call, out var number) is { } replying)
        {
            var began = _options.TimeProvider.GetTimestamp();
            try
            {
                if (SentOf(await replying.WaitAsync(limit, _options.TimeProvider, cancellationToken), node, repeatable) is { } sent)
                {
                    return sent;
                }
            }
            catch (TimeoutException)
            {
                connection.Forget(number);
                return TimedOut(node, limit);
            }
            catch (OperationCanceledException)
            {
                _ = ForgetLaterAsync(connection, number, replying, limit);
                throw;
            }

            limit = TimeSpan.FromTicks(Math.Max(0, (limit - _options.TimeProvider.GetElapsedTime(began)).Ticks));
        }

        try
        {
            if (Interlocked.Increment(ref _callsAlone) > 1)
            {
                OpenIfDue(node, sharing);
            }

            return await SendAloneAsync(call, repeatable, limit, owners, cancellationToken);
        }
        finally
        {
            Interlocked.Decrement(ref _callsAlone);
        }
    }

    /// <summary>Sends a call as a request of its own.</summary>
    public Task<Sent> SendAloneAsync(
        SharedCall call,
        bool repeatable,
        TimeSpan limit,
        IReadOnlyList<Uri>? owners,
        CancellationToken cancellationToken
    ) => SendAsync(node => Requests.Of(node, call, _options.AnnouncedBytesMin), repeatable, limit, cancellationToken, owners);

    // Calls at one owner join the same batches, which costs the cluster far less than a share of them at each owner.
    private Uri? FindPreferred(IReadOnlyList<Uri> owners)
    {
        Uri? preferred = null;
        var highest = -1;
        for (var index = 0; index < owners.Count; index++)
        {
            var sharing = SharingOf(owners[index]);
            if (sharing.Rank > highest && HasRoom(sharing) && !_turns.IsAvoided(owners[index]))
            {
                preferred = owners[index];
                highest = sharing.Rank;
            }
        }

        return preferred;
    }

    private bool HasRoom(Sharing sharing) =>
        sharing.Connection is { IsRetired: false } connection ? connection.Underway < BatchCalls : MayOpen(sharing);

    private bool MayOpen(Sharing sharing) => _options.TimeProvider.GetTimestamp() >= Volatile.Read(ref sharing.RetryAt);

    private Sharing SharingOf(Uri node) => _sharing.GetOrAdd(node, static _ => new Sharing());

    // A cancelled call still times out, or callers that all give up early would never leave a dead connection.
    private async Task ForgetLaterAsync(SharedConnection connection, uint number, Task replying, TimeSpan limit)
    {
        try
        {
            await replying.WaitAsync(limit, _options.TimeProvider);
        }
        catch (TimeoutException)
        {
            connection.Forget(number);
        }
    }

    // Returns null if the call is to be sent again.
    private Sent? SentOf(SharedReply? reply, Uri node, bool repeatable)
    {
        switch (reply)
        {
            case SharedReply.Succeeded(var outcome):
                if (outcome is ReadOutcome { MayBeStale: true })
                {
                    _turns.Avoid(node); // another owner may have a majority
                }

                return new Sent.Succeeded(outcome);
            case SharedReply.Failed failed:
                var answer = Answer.Of(failed, node);
                if (IsBetterAvoided(answer.Status))
                {
                    _turns.Avoid(node);
                }

                return new Sent.Answered(answer);
            case null:
                _turns.Avoid(node);
                return repeatable && !_isDisposed ? null : new Sent.Lost($"The connection to {node} broke before the answer was complete.");
            default:
                return null;
        }
    }

    private void OpenIfDue(Uri node, Sharing sharing)
    {
        var isDue = sharing.Connection is not { IsRetired: false } && MayOpen(sharing);
        if (isDue && !Interlocked.Exchange(ref sharing.IsOpening, true))
        {
            // The connection serves all callers, so it must not inherit the context of this one.
            ThreadPool.UnsafeQueueUserWorkItem(state => _ = OpenAsync(node, sharing), null);
        }
    }

    private async Task OpenAsync(Uri node, Sharing sharing)
    {
        var pause = _options.AvoidFor;
        try
        {
            if (sharing.Connection is not { IsRetired: false })
            {
                pause = await TryUpgradeAsync(node, sharing) ? TimeSpan.Zero : RefusedFor;
            }
        }
        catch (Exception)
        {
            // The calls' own requests meet the same problem, and report it.
        }

        var time = _options.TimeProvider;
        Volatile.Write(ref sharing.RetryAt, time.GetTimestamp() + (long)(pause.TotalSeconds * time.TimestampFrequency));
        Volatile.Write(ref sharing.IsOpening, false);
        if (_isDisposed)
        {
            sharing.Connection?.Dispose();
        }
    }

    // The route is that of commands, so that whoever guards those by their path or method guards this too.
    private async Task<bool> TryUpgradeAsync(Uri node, Sharing sharing)
    {
        using var deadline = new CancellationTokenSource(_options.Timeout, _options.TimeProvider);
        using var request = Requests.To(node, HttpMethod.Post, "/v1/commands");
        Sign(request);
        request.Headers.Connection.Add("Upgrade");
        request.Headers.Upgrade.ParseAdd(SharedCall.Protocol);
        var response = await _http.SendAsync(request, deadline.Token);
        if (response.StatusCode != HttpStatusCode.SwitchingProtocols)
        {
            response.Dispose();
            return false;
        }

        sharing.Connection = new SharedConnection(await response.Content.ReadAsStreamAsync(deadline.Token), _options, () =>
            _turns.Avoid(node)
        );
        return true;
    }

    private void CloseShared()
    {
        _isDisposed = true;
        foreach (var sharing in _sharing.Values)
        {
            sharing.Connection?.Dispose();
        }
    }

    private sealed class Sharing
    {
        public readonly int Rank = RandomNumberGenerator.GetInt32(int.MaxValue); // so that clients prefer different nodes
        public volatile SharedConnection? Connection;
        public bool IsOpening;
        public long RetryAt = long.MinValue;
    }
}
