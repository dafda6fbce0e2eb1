using Toystore.Commands;
using Toystore.Node;
using Toystore.Node.Clients;
using Toystore.Node.Running;
using Toystore.Server.Access;

namespace Toystore.Server.Resp;

/// <summary>
/// The endpoint's side of the commands about keys (<see cref="StoreCommands"/>), most of which run at the log's leader.
/// </summary>
/// <param name="node">The node; null if the endpoint stands in front of another store, which has only strings.</param>
internal sealed class OwnerCommands(ToystoreNode? node)
{
    private static readonly Reply OnlyStrings = new Reply.Error(
        "ERR Collections, transactions and scripts need a member of the cluster in this process: AddToystore"
    );

    private static readonly Reply Unblocked = new Reply.Error("UNBLOCKED client unblocked via CLIENT UNBLOCK");

    /// <summary>The commands that clients may send.</summary>
    public IEnumerable<Command> All =>
        StoreCommands.All.Where(static store => store.Users is CommandUsers.All or CommandUsers.Clients).Select(store => Of(store));

    /// <summary>Returns the endpoint's command for one of the store, under a name of its own if <paramref name="name"/> is given.</summary>
    /// <param name="store">The command of the store.</param>
    /// <param name="name">The name; null for that of the store's command.</param>
    /// <param name="translate">See <see cref="Command.Translate"/>.</param>
    public Command Of(StoreCommand store, string? name = null, Func<Words, Words>? translate = null)
    {
        var queued = new Command(name ?? store.Name, store.Arity, (session, request) => RunAsync(session, store, request, translate))
        {
            Store = store,
            Translate = translate,
            Writes = store.IsWrite,
            KeyFirst = store.KeyFirst,
            KeyLast = store.KeyLast,
            KeyStep = store.KeyStep,
            IsQueued = true,
            IsAlone = store.ReadsAnyKey,
        };
        if (store.RunAnywhereAsync is { } anywhere)
        {
            return queued with { RunAsync = (session, request) => anywhere(session.Keys, request), IsQueued = false, Queued = queued };
        }

        return store.WaitsFor is null
            ? queued
            : queued with
            {
                Waiting = queued with { RunAsync = (session, request) => WaitAsync(session, queued, request), IsAlone = true },
            };
    }

    /// <summary>Returns the operation of a request.</summary>
    /// <exception cref="CommandException">The request cannot be translated.</exception>
    public static Operation OperationOf(RespSession session, StoreCommand store, RespRequest request, Func<Words, Words>? translate)
    {
        var words = (translate?.Invoke(request) ?? request).Kept();
        return new Operation([words])
        {
            IsStrict = session.ReadsWatched(store, words),
            RefusesStale = session.R is not null,
            User = store.IsScript ? session.Caller.UserOfScripts() : null,
            Footprint = request.Tracked?.Footprint,
        };
    }

    /// <inheritdoc cref="FindCommands"/>
    public CommandRouter? Find(bool writes, out Reply? problem)
    {
        var detail = "";
        var commands = node?.CommandsFor(writes, out detail);
        problem =
            commands is not null ? null
            : node is null ? OnlyStrings
            : Errors.Of(ErrorCause.Transient, detail);
        return commands;
    }

    private static ValueTask<Reply> RunAsync(RespSession session, StoreCommand store, RespRequest request, Func<Words, Words>? translate)
    {
        try
        {
            return session.Keys.RunAsync(OperationOf(session, store, request, translate));
        }
        catch (CommandException problem)
        {
            return new ValueTask<Reply>(problem.Reply);
        }
    }

    private async ValueTask<Reply> WaitAsync(RespSession session, Command command, RespRequest request)
    {
        var kept = request.Kept();
        var unblocking = session.Unblocking = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        session.Blocked = Tuple.Create(command, kept);
        session.CloseIfForbidden(); // the users may have changed since the request was checked
        var tracked = request.Tracked;
        tracked?.NoteRunning(false);
        try
        {
            var reply = Find(Operation.CommandOf(request).IsWrite, out var problem) is { } commands
                ? await commands.WaitAsync(
                    kept,
                    Task.WhenAny(session.Ended, UnblockedAsync()),
                    refusesStale: session.R is not null,
                    tracked?.Footprint,
                    tracked is null ? null : tracked.NoteRunning,
                    session.FindClosed
                )
                : problem!;

            // The requests behind a wait that its client has given up never begin: it may have sent newer ones on another connection.
            // The wait itself gets no reply, since a null would say that its time is up.
            if (reply is Reply.NullArray && session.Ended.IsCompleted)
            {
                session.IsEnding = true;
                return Reply.Silence.Instance;
            }

            return reply is Reply.NullArray && unblocking.Task.IsCompleted && await unblocking.Task ? Unblocked : reply;
        }
        finally
        {
            unblocking.TrySetResult(false);
            session.Blocked = null;
        }

        // Given the source's own task, WhenAny would continue on the thread pool, outside the connection's context.
        async Task UnblockedAsync() => await unblocking.Task;
    }
}
