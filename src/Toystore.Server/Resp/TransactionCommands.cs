using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Running;
using Toystore.Server.Access;

namespace Toystore.Server.Resp;

/// <summary>
/// <c>MULTI</c> and related commands. <c>EXEC</c> sends the commands about keys to the leader as one operation, with the versions that
/// <c>WATCH</c> has read. The endpoint's own commands, such as <c>PUBLISH</c>, run when that has been stored.
/// </summary>
internal static class TransactionCommands
{
    private const int WatchedMax = 10_000;

    private static readonly Reply Aborted = new Reply.Error("EXECABORT Transaction discarded because of previous errors.");
    private static readonly Reply TooManyWatched = new Reply.Error($"ERR A connection watches at most {WatchedMax} keys.");

    public static IEnumerable<Command> All =>
        [
            Own("multi", 1, (session, _) => new(Begin(session))) with
            {
                IgnoresPauses = true,
                IsAlone = false,
            },
            Own("exec", 1, RunAsync) with
            {
                Writes = true,
            },
            Own("discard", 1, (session, _) => new(End(session) is (null, _) ? Without("DISCARD") : Reply.Ok)) with
            {
                IgnoresPauses = true,
            },
            Own("watch", -2, WatchAsync) with
            {
                KeyFirst = 1,
                KeyLast = -1,
                IsQueued = true,
            },
            new("unwatch", 1, static (session, _) => new(Forget(session))) { IsAlone = true },
        ];

    /// <summary>
    /// True for a <c>WATCH</c> or an <c>EXEC</c> that need not be alone (<see cref="Command.IsAlone"/>): it is done with the session
    /// once it is queued for the leader. Each transaction would otherwise hold up all callers that share a connection.
    /// </summary>
    public static bool JoinsQueue(Command command, RespSession session, RespRequest request) =>
        command.Name switch
        {
            "watch" => request.Count == 2,
            "exec" => session.Transaction is { SuitsQueue: true } transaction
                && (!session.IsWatching || session.Watched.All(each => each.Value.IsCompleted && transaction.Names(each.Key))),
            _ => false,
        };

    private static Command Own(string name, int arity, CommandAction run) =>
        new(name, arity, run) { IsAlone = true, IsForTransactions = true };

    private static Reply.Error Without(string command) => new($"ERR {command} without MULTI");

    private static Reply Begin(RespSession session)
    {
        if (session.Transaction is not null)
        {
            return new Reply.Error("ERR MULTI calls can not be nested");
        }

        session.Transaction = new Transaction(session.Database);
        return Reply.Ok;
    }

    private static Reply Forget(RespSession session)
    {
        session.Watched.Clear();
        return Reply.Ok;
    }

    private static (Transaction? Transaction, (Key, long?)[] Watched) End(RespSession session)
    {
        var ended = (session.Transaction, session.Watched.Select(static each => (each.Key, VersionOf(each.Value))).ToArray());
        if (session.Transaction is not null)
        {
            session.Transaction = null;
            session.Watched.Clear();
        }

        return ended;
    }

    private static long? VersionOf(Task<Reply> read) =>
        read is { IsCompletedSuccessfully: true, Result: Reply.Integer(var version) } ? version : null;

    // A client would take a null reply to EXEC for a conflict, and try again for ever.
    private static Reply.Error? RefusalOfLocalKey(RespSession session)
    {
        foreach (var (_, read) in session.Watched)
        {
            if (read is { IsCompletedSuccessfully: true, Result: Reply.Error error } && LocalKeyRefusal.Is(error.Detail))
            {
                return error;
            }
        }

        return null;
    }

    // A key whose version could not be read counts as changed: many clients send EXEC without looking at the reply of WATCH.
    private static async ValueTask<Reply> WatchAsync(RespSession session, RespRequest request)
    {
        if (session.Transaction is not null)
        {
            return new Reply.Error("ERR WATCH inside MULTI is not allowed");
        }

        var problem = default(Reply);
        for (var index = 1; index < request.Count; index++)
        {
            if (!request.TryKey(index, out var key) || session.Watched.ContainsKey(key))
            {
                continue; // a key that cannot exist does not change
            }

            if (session.Watched.Count == WatchedMax)
            {
                session.Watched[session.Watched.Keys.First()] = Task.FromResult(TooManyWatched);
                return TooManyWatched;
            }

            var read = problem is null ? session.Keys.RunAsync(Words.Of(NodeCommands.Version, key)).AsTask() : Task.FromResult(problem);
            session.Watched[key] = read;
            problem = await read as Reply.Error;
        }

        return problem ?? Reply.Ok;
    }

    private static async ValueTask<Reply> RunAsync(RespSession session, RespRequest request)
    {
        Reply? ofLocalKey = session.IsWatching ? RefusalOfLocalKey(session) : null;
        var (transaction, watched) = End(session);
        if (transaction is not { IsSpoiled: false, Requests: var requests })
        {
            return transaction is null ? Without("EXEC") : Aborted;
        }

        var isInOperation = transaction.PartsOfOperation();
        if (isInOperation.Contains(true) && FirstOnKeysOutside(requests, isInOperation) is { } other)
        {
            return new Reply.Error(
                $"EXECABORT {other.Name.ToUpperInvariant()} cannot run atomically with commands on keys; nothing was run."
            );
        }

        if (watched.Any(static each => each.Item2 is null))
        {
            return ofLocalKey ?? Reply.NullArray.Instance;
        }

        // Rights may have changed since the requests were queued.
        var caller = session.Caller;
        if (
            (
                requests.Select(each => caller.Refusal(each.Command, each.Request, isQueued: true)).OfType<Reply>().FirstOrDefault()
                ?? requests.Select(each => caller.LogUse(each.Command, each.Request)).OfType<Reply>().FirstOrDefault()
            )
            is Reply.Error(var refusal)
        )
        {
            return new Reply.Error($"EXECABORT Transaction discarded because of: {refusal}");
        }

        for (var index = 0; index < requests.Count; index++)
        {
            if (
                isInOperation[index]
                && requests[index].Command.InTransaction is { IsAudited: true } audited
                && !await caller.KeepAsync(caller.Entry(audited.Name, "ordered"))
            )
            {
                return Errors.Of(ErrorCause.Busy, NotAllowedException.UnloggedText);
            }
        }

        var replies = new Reply?[requests.Count];
        var operation = new Operation(Translated(requests, isInOperation, replies))
        {
            IsTransaction = true,
            Footprint = request.Tracked?.Footprint,
            User = requests.Any(static each => each.Command is { IsScript: true } or { InTransaction.ListsKeys: true })
                ? caller.UserOfScripts()
                : null,
            Watched = [.. watched.Select(static each => (each.Item1, each.Item2!.Value))],
        };
        request.Transaction = operation;
        var ran = operation is { Commands: [], Watched: [] } ? Reply.Array.Empty : await session.Keys.RunAsync(operation);
        if (ran is not Reply.Array(var stored))
        {
            return ran;
        }

        await transaction.Earlier;
        var limit = new ReplyLimit();
        for (int index = 0, next = 0; index < replies.Length; index++)
        {
            var reply = replies[index]
                ?? (isInOperation[index] ? stored[next++] : limit.Count(await RunHereAsync(session, requests[index], limit)));
            replies[index] = PipelinePlace.WithoutRetry(reply, session);
        }

        return new Reply.Array(replies!);
    }

    // Returns the first command outside the operation that writes or names keys; null if there is none.
    private static Command? FirstOnKeysOutside(IReadOnlyList<(Command Command, WordList Request)> requests, bool[] isInOperation)
    {
        for (var index = 0; index < requests.Count; index++)
        {
            var (command, request) = requests[index];
            if (!isInOperation[index] && (command.Writes || command.KeysOf(request).MoveNext()))
            {
                return command;
            }
        }

        return null;
    }

    // Returns the requests for the leader. One that cannot be translated gets its error as its reply.
    private static List<WordList> Translated(
        IReadOnlyList<(Command Command, WordList Request)> requests,
        bool[] isInOperation,
        Reply?[] replies
    )
    {
        var translated = new List<WordList>();
        for (var index = 0; index < requests.Count; index++)
        {
            try
            {
                var (command, request) = requests[index];
                if (isInOperation[index])
                {
                    translated.Add((command.Translate?.Invoke(request) ?? request).Kept());
                }
            }
            catch (CommandException problem)
            {
                replies[index] = problem.Reply;
            }
        }

        return translated;
    }

    // The writes are stored by now, so a limit refuses single commands, and none of the messages that tell of the writes.
    private static async ValueTask<Reply> RunHereAsync(RespSession session, (Command Command, WordList Request) queued, ReplyLimit limit)
    {
        if (limit.IsExceeded && !queued.Command.FollowsWrites)
        {
            return limit.Refusal;
        }

        using var request = RespRequest.Of(queued.Request.All, queued.Request.Database);
        Reply reply;
        try
        {
            var runAsync = queued.Command.RunAtExecAsync ?? queued.Command.RunAsync;

            // An AUTH before it may have changed the user.
            reply = session.Caller.Refusal(queued.Command, request, isQueued: true) ?? await runAsync(session, request);
        }
        catch (CommandException refused)
        {
            return refused.Reply;
        }

        return reply is Reply.Bulk(var bytes) ? new Reply.Bulk(bytes.ToArray()) : reply; // it may stand in the memory of the request
    }
}
