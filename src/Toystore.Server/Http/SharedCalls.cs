using System.Diagnostics;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Toystore.Calls;
using Toystore.Node.Peers;
using Toystore.Node.Sockets;
using Toystore.Server.Access;
using Toystore.Tasks;

namespace Toystore.Server.Http;

/// <summary>Serves the connections on which a client has many calls under way at once (docs/protocols/calls.md).</summary>
internal sealed class SharedCalls(INodeHealth? health, TimeProvider time)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AgeMax = TimeSpan.FromMinutes(5); // a proxy or an application checks only the upgrade
    private static readonly TimeSpan UnreadMax = TimeSpan.FromSeconds(90); // longer than any call runs
    private static readonly TimeSpan ClosingMax = TimeSpan.FromSeconds(2);

    private int _open;

    /// <summary>True if a request asks for such a connection.</summary>
    public static bool IsAskedFor(HttpContext context) =>
        context.Request.Headers.Upgrade is [SharedCall.Protocol or SharedCall.FirstProtocol]
        && HttpMethods.IsPost(context.Request.Method)
        && context.Features.Get<IHttpUpgradeFeature>() is { IsUpgradableRequest: true };

    /// <summary>Upgrades a connection, and answers its calls until it ends.</summary>
    public async ValueTask ServeAsync(HttpContext context, Caller caller, SharedCallRoutes routes)
    {
        try
        {
            // The server's own limit does not count upgraded connections.
            if (Interlocked.Increment(ref _open) > DescriptorRoom.OfOneAddress / 2 || health is { IsDraining: true })
            {
                await Answer.Problem(
                    context,
                    Problem.Unavailable("This node shares no more connections now. Send each call as a request.")
                );
                return;
            }

            context.Response.Headers.Upgrade = context.Request.Headers.Upgrade;
            if (context.Request.Headers[TraceField.Header] == TraceField.Version)
            {
                context.Response.Headers[TraceField.Header] = TraceField.Version;
            }

            var stream = await context.Features.GetRequiredFeature<IHttpUpgradeFeature>().UpgradeAsync();
            Activity.Current = null; // the calls are not part of this request
            using var stay = caller.Access.TokenNotes.Follow(caller);
            using var connection = new Connection(context, stream, caller, routes, health, time);
            await connection.RunAsync();
        }
        finally
        {
            Interlocked.Decrement(ref _open);
        }
    }

    // A call keeps its place until its reply is written, so a client that does not read stops being read. Waits have places of their own.
    private sealed class Connection(
        HttpContext context,
        Stream stream,
        Caller caller,
        SharedCallRoutes routes,
        INodeHealth? health,
        TimeProvider time
    ) : IDisposable
    {
        private readonly CallStream _calls = new(stream, context.Abort)
        {
            Schedule = context.Features.Get<SocketLoop>() is { } loop ? loop.Run : null,
        };
        private readonly SemaphoreSlim _places = new(SharedCall.UnderwayMax);
        private readonly SemaphoreSlim _waitPlaces = new(SharedCall.WaitsMax);
        private readonly CancellationToken _aborted = context.RequestAborted;
        private readonly bool _hadUsers = caller.Access.Now.Section.IsEnforced;
        private readonly long _openedAt = time.GetTimestamp();
        private long _lastWrittenAt = time.GetTimestamp();
        private long _closingAt; // 0 until the client is asked to close
        private volatile Task _closingSent = Task.CompletedTask;

        private bool IsOverdue => Volatile.Read(ref _closingAt) is not 0 and var asked && time.GetElapsedTime(asked) > ClosingMax;

        private bool HasCalls => _places.CurrentCount < SharedCall.UnderwayMax || _waitPlaces.CurrentCount < SharedCall.WaitsMax;

        public async Task RunAsync()
        {
            var stopping = context.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? default;
            await using (stopping.Register(AskToClose))
            await using (time.CreateTimer(_ => Check(), null, CheckInterval, CheckInterval))
            {
                try
                {
                    await _calls.ReceiveAsync(SharedCall.CommandBytesMax + TraceField.BytesMax, BeginAsync);
                }
                catch (Exception problem) when (problem is IOException or OperationCanceledException)
                {
                    context.Abort();
                }

                // The calls that are still running write to the connection.
                await TakeAllAsync(_places, SharedCall.UnderwayMax);
                await TakeAllAsync(_waitPlaces, SharedCall.WaitsMax);
            }

            await _closingSent;
        }

        public void Dispose()
        {
            _places.Dispose();
            _waitPlaces.Dispose();
        }

        private static async Task TakeAllAsync(SemaphoreSlim places, int count)
        {
            for (var place = 0; place < count; place++)
            {
                await places.WaitAsync(CancellationToken.None);
            }
        }

        // A wait changes nothing, so it can be repeated as a request, as a read can.
        private static long ReadBytesOf(SharedCall? call, CallResult result) =>
            call is { OnlyWaits: true } && result.Reply is SharedReply.Succeeded(CommandOutcome.Text(var item))
                ? item.Length
                : result.ReadBytes;

        private async ValueTask BeginAsync(uint number, byte[] frame)
        {
            if (!HasCalls)
            {
                Volatile.Write(ref _lastWrittenAt, time.GetTimestamp());
            }

            ReadOnlyMemory<byte> body = frame;
            var trace = TraceField.Take(ref body);
            var call = CallCodec.Read(body);
            var places = call is { OnlyWaits: true } ? _waitPlaces : _places;
            await places.WaitAsync(_aborted);

            // A request of its own has the client's current credentials, and gets the error for a call that this release cannot read.
            // A node without users has ignored the credentials of the upgrade.
            var isIn = caller.IsIn && _hadUsers == caller.Access.Now.Section.IsEnforced;
            if (!isIn || health is { IsDraining: true })
            {
                AskToClose();
            }

            _ = AnswerAsync(number, isIn && !IsOverdue ? call : null, trace, places);
        }

        private async Unawaited AnswerAsync(uint number, SharedCall? call, ActivityContext? trace, SemaphoreSlim places)
        {
            try
            {
                var result = CallResult.SendAlone;
                if (call is not null)
                {
                    using var span = HttpSpans.Begin(call, trace);
                    result = await routes.RunAsync(call, _aborted);
                    HttpSpans.End(span, result.Reply);
                }

                using (result.Room)
                {
                    await _calls.Send(number, WouldHoldUpOthers(ReadBytesOf(call, result)) ? new SharedReply.SendAlone() : result.Reply);
                }

                Volatile.Write(ref _lastWrittenAt, time.GetTimestamp());
            }
            finally
            {
                places.Release();
            }
        }

        private bool WouldHoldUpOthers(long readBytes) =>
            readBytes > SharedCall.BytesMax && _calls.UnwrittenBytes + readBytes > SharedCall.ReadBytesMax;

        private void Check()
        {
            var quiet = time.GetElapsedTime(Volatile.Read(ref _lastWrittenAt));
            if (HasCalls ? quiet > UnreadMax : IsOverdue && quiet > ClosingMax)
            {
                context.Abort();
            }
            else if (health is { IsDraining: true } || time.GetElapsedTime(_openedAt) > AgeMax)
            {
                AskToClose();
            }
        }

        private void AskToClose()
        {
            if (Interlocked.CompareExchange(ref _closingAt, time.GetTimestamp() | 1, 0) == 0)
            {
                _closingSent = _calls.Send(0, new SharedReply.Closing());
            }
        }
    }
}
