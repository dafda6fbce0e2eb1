using Toystore.Node.Clients;

namespace Toystore.Server.Resp;

/// <summary>
/// Keeps the requests of a connection in order. It describes them to <see cref="ConnectionRuns"/>, which says when one has to wait, and
/// then waits for the earlier ones. Only the connection's reader changes it.
/// </summary>
internal sealed class RequestOrder(RespSession session, IncomingRequests incoming, ReplyQueue queue, ReplyOutput output)
{
    private bool _hasBlocked; // the bytes that are being parsed have had a blocking command

    public ConnectionRuns Runs { get; } = new();

    /// <summary>True if the last blocking command came behind a request of this client for one of its keys.</summary>
    public bool FollowsOwnWrite { get; private set; }

    private bool HasNoLoop => session.Tracking is { Options.HasNoLoop: true };

    /// <summary>Notes that more bytes are parsed now.</summary>
    public void NoteArrival() => _hasBlocked = false;

    public void NoteIfBlocking(Command command, RespRequest request)
    {
        if (command.Store?.WaitsFor is not null)
        {
            FollowsOwnWrite = _hasBlocked || Runs.SharesWrittenKey(command.InRun(request));
            _hasBlocked = true;
        }
    }

    /// <summary>Ends the run if all earlier requests have ended.</summary>
    public void EndRunIfIdle()
    {
        if (queue.IsEmpty)
        {
            Runs.EndRun();
        }
    }

    /// <summary>True if a request, or the transaction that it runs, cannot join the run.</summary>
    public bool MustWait(Command command, RespRequest request, Transaction? transaction)
    {
        if (transaction is not null)
        {
            return transaction.InRun().Any(part => Runs.MustWait(part with { IsAloneOnKeys = HasNoLoop }));
        }

        return (command.FollowsWrites && Runs.HoldsBackMessages) || (command.UsesKeys && Runs.MustWait(InRun(command, request)));
    }

    /// <summary>Adds a request, or the transaction that it runs, to the run.</summary>
    public void Add(Command command, RespRequest request, Transaction? transaction, bool isPostponed)
    {
        if (command.UsesKeys)
        {
            Runs.Add(InRun(command, request), isPostponed);
            return;
        }

        Runs.AddKeyless(command.Writes, isPostponed);
        foreach (var part in transaction?.InRun() ?? [])
        {
            Runs.Add(part);
        }
    }

    /// <summary>
    /// Waits until all earlier requests have ended, which ends the run. Returns false if that may depend on the client reading replies,
    /// because it may have more to send first; a request that has to run alone waits all the same.
    /// </summary>
    public async Task<bool> WaitForEarlierAsync(bool isAlone)
    {
        if (!queue.IsEmpty)
        {
            var reached = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
            output.ReleaseOnStall(isAlone ? null : reached);
            if (!isAlone && output.IsSending)
            {
                return false;
            }

            await queue.AddMarkerAsync(reached);
            await incoming.ReadAheadUntilAsync(reached.Task);
            if (!await reached.Task)
            {
                return false;
            }
        }

        Runs.EndRun();
        return true;
    }

    // With client-side caching, a read would be invalidated by the write before it, and NOLOOP could not tell the client's own writes from
    // those of others.
    private RunRequest InRun(Command command, RespRequest request) =>
        command.InRun(request) with
        {
            IsAloneOnKeys = session.Tracking is not null && (HasNoLoop || !command.Writes),
        };
}
