using Toystore.Commands;
using Toystore.Node.Clients;

namespace Toystore.Server.Resp;

/// <summary>The choice whether a request runs, and in which form: at once, as an operation, or waiting for elements.</summary>
internal sealed class CommandChoice(RespSession session, CommandTable commands, Monitors monitors)
{
    /// <summary>Returns the command to run, or the reply if the request is queued, or not allowed in the session's state.</summary>
    public (Command? Command, Reply? Problem) Find(RespRequest request)
    {
        var (command, problem) = commands.Find(request);
        if (command is not null && RefuseIfForbidden(command, request) is { } refusal)
        {
            return (null, refusal);
        }

        if (session.IsListening && command is { IsForListeners: false })
        {
            command.Calls.Reject();
            return (null, Errors.Listening(command.NameOf(request)));
        }

        if (command is not null)
        {
            monitors.Show(session, command, request);
        }

        if (session.Transaction is { } transaction && command is not { IsForTransactions: true })
        {
            return (null, command is null ? transaction.Refuse(problem!) : transaction.Add(command, request));
        }

        if (command is { Selects: { } role })
        {
            problem = role.Select(request, out var database);
            if (problem is null)
            {
                session.Database = database;
            }

            session.LastCommand = command.Name;
            command.Calls.Add(TimeSpan.Zero, hasFailed: problem is not null);
            return (null, problem ?? Reply.Ok);
        }

        if (command is not null && session.Caller.LogUse(command, request) is { } unlogged)
        {
            return (null, unlogged);
        }

        return (command is { Store: { } store } ? FormOf(command, store, request) : command, problem);
    }

    /// <summary>Returns the error for a forbidden request, which also spoils an open transaction; null if it is allowed.</summary>
    public Reply? RefuseIfForbidden(Command command, RespRequest request)
    {
        session.CheckedUnder = session.Caller.Permit;
        return session.Caller.Refusal(command, request, session.Transaction is not null) is { } refusal ? Refuse(command, refusal) : null;
    }

    /// <summary>Returns the reply to a refused request. That spoils an open transaction, and ends it at <c>EXEC</c>.</summary>
    public Reply Refuse(Command command, Reply refusal)
    {
        var open = session.Transaction;
        if (command.Name == "exec")
        {
            session.Transaction = null;
            session.Watched.Clear();
        }

        return open?.Refuse(refusal) ?? refusal;
    }

    // Returns the form of a command that takes the request's path.
    private Command FormOf(Command command, StoreCommand store, RespRequest request) =>
        session.Keys.Paths.PathOf(store, request) switch
        {
            CommandPath.Waiting => command.Waiting!,
            CommandPath.Leader when command.MustBeAlone?.Invoke(request) == true => command with { IsAlone = true },
            CommandPath.Leader => command.Queued ?? command,
            _ => command,
        };
}
