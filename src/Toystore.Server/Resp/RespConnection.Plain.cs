using System.Runtime.CompilerServices;
using Toystore.Node.Jobs;
using Toystore.Node.Routing;
using Toystore.Tasks;

namespace Toystore.Server.Resp;

/// <content>Plain requests, which begin and end together in batches.</content>
internal sealed partial class RespConnection
{
    private const int PlainUnderwayMax = 16; // their keys may all go on alone, and a link to another node takes 4,096 calls

    private readonly Queue<Task> _plainEndings = []; // of the plain requests that were queued last
    private PlainRequests _plain = new(commands, time); // begun, and to be ended before anything but the end of a round is awaited
    private readonly Stack<PlainRequests> _spares = new(); // for when these have to wait; guards itself
    private readonly PackedReadChoice _readChoice = new();
    private Command? _joining; // of the request that is being taken; null unless it may join a batch
    private RunKind _joiningAs;

    private bool MayJoinBatch =>
        session is { Transaction: null, IsWatching: false, IsEnding: false, Silence: Silence.None, R: null, W: null, Tracking: null }
        && !_isCut
        && !session.IsListening;

    private bool IsPipelined => _plain.Count > 0 || session.Jobs > 0;

    // Chooses whether the next request tries to join a batch.
    private void ChoosePlain(RespRequest request)
    {
        if (batches is null)
        {
            return;
        }

        _joining = _plain.CommandOf(request);
        _joiningAs = RunKind.Batched;
        var read = _joining is null && _runs.OrderOfCluster != JobOrder.None && MayJoinBatch ? _plain.PackedReadOf(request) : null;
        if (_readChoice.Next(isRead: read is not null, IsPipelined))
        {
            _joining = read;
            _joiningAs = RunKind.PackedRead;
        }
    }

    // Begins a plain request together with those before it, if it is one, and if nothing keeps it from beginning now.
    private bool TryBeginPlain(RespRequest request)
    {
        if (_joining is not { } command)
        {
            return false;
        }

        if (!MayJoinBatch || !connections.MayBegin(command).IsCompleted || !session.Caller.Passes(command, request))
        {
            NoteNotJoined();
            return false;
        }

        if (_plain.Count == 0 && Volatile.Read(ref _queued) == 0)
        {
            _runs.EndRun();
        }

        var inRun = command.InRun(request, _joiningAs);
        if (_runs.MustWait(inRun))
        {
            return false;
        }

        if (!_plain.TryAdd(batches!, command, _joiningAs, request, session))
        {
            NoteNotJoined();
            return false;
        }

        _runs.Add(inRun);
        connections.Monitors.Show(session, command, request);
        (session.LastRequest, session.LastCommand) = (_plain.Began, command.Name);
        return true;
    }

    // A packed read does not try the next batch, as other requests do.
    private void NoteNotJoined()
    {
        if (_joiningAs == RunKind.PackedRead)
        {
            _readChoice.NoteRefused(IsPipelined);
            _joining = null;
        }
    }

    // Ends the plain requests that have begun. Returns true if the next request may have had to wait only for those before it, and has.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<bool> EndPlainBeforeAsync(RespRequest request)
    {
        var hasEnded = await EndPlainAsync();
        if (session.Transaction is not null || _joining is not { } command || _plain.Counts(command))
        {
            return hasEnded;
        }

        // TTL and TYPE mostly meet strings, which they read side by side with other plain requests.
        if (_joiningAs == RunKind.PackedRead && !command.IsQueued && !_runs.MustWait(command.InRun(request, RunKind.Direct)))
        {
            return hasEnded;
        }

        var inRun = command.InRun(request, _joiningAs);
        var waits = _runs.MustWait(inRun) && (_joiningAs == RunKind.PackedRead || !ShouldFollowJobs(inRun, request));
        return waits ? await RestAsync(isAlone: false) : hasEnded;
    }

    // Carries out the plain requests that have begun, and answers them. Returns false if there are none.
    private async ValueTask<bool> EndPlainAsync()
    {
        var plain = _plain;
        if (plain.Count == 0)
        {
            return false;
        }

        _runs.EndBatch();
        plain.CountAsLoad(batches!);
        var ofBatches = plain.EndBatchesAsync();
        var isFirst = Volatile.Read(ref _queued) == 0 && !_isCut && session.Subscriptions is null;
        var ending = isFirst && !ofBatches.IsCompleted ? null : EndAsync(plain, ofBatches);
        if (ending is not { IsCompletedSuccessfully: true } || !isFirst || plain.Postponed.Count > 0)
        {
            lock (_spares)
            {
                _plain = _spares.TryPop(out var spare) ? spare : new PlainRequests(commands, time);
            }

            if (isFirst)
            {
                _hasAnswered = false;
                Interlocked.Increment(ref _queued);
                _first = AnswerFirstAsync(plain, ofBatches, ending);
                return true;
            }

            await QueueAsync(new PendingReply(default) { Plain = plain, Ended = ending });
            _plainEndings.Enqueue(ending!);
            if (_plainEndings.Count == PlainUnderwayMax && _plainEndings.Dequeue() is { IsCompleted: false } earliest)
            {
                await Task.WhenAny(earliest); // a failure is for the loop that answers
            }

            return true;
        }

        Answer(plain, plain.Replies.Span, plain.Began);
        _hasAnswered = true;
        await (pipe.Output.UnflushedBytes < FlushBytes ? default : SendAsync());
        return true;
    }
}
