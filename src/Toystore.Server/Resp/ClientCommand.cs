using System.Globalization;
using Toystore.Commands;
using Toystore.Node.Peers.Messages;

namespace Toystore.Server.Resp;

/// <summary>The <c>CLIENT</c> command: what a connection says of itself, and what it can do to others.</summary>
internal sealed class ClientCommand(Connections connections)
{
    public static Reply BadName { get; } = new Reply.Error("ERR Client names cannot contain spaces, newlines or special characters.");

    public static bool IsName(string name) => name.All(letter => letter is >= '!' and <= '~');

    /// <summary>True if a request turns replies on again, beginning with its own.</summary>
    public static bool WantsReplies(RespRequest request) =>
        (request.Count == 3 && request.Is(0, "CLIENT"u8) && request.Is(1, "REPLY"u8) && request.Is(2, "ON"u8))
        || (request.Count == 1 && request.Is(0, "RESET"u8));

    public Reply Run(RespSession session, RespRequest request)
    {
        var verb = request.Text(1).ToUpperInvariant();
        var words = request.Count;
        switch (verb)
        {
            case "ID" when words == 2:
                return new Reply.Integer(session.Id);
            case "GETNAME" when words == 2:
                return session.Name.Length == 0 ? Reply.Null.Instance : Reply.Of(session.Name);
            case "SETNAME" when words == 3:
                if (IsName(request.Text(2)))
                {
                    session.Name = request.Text(2);
                }

                return IsName(request.Text(2)) ? Reply.Ok : BadName;
            case "SETINFO" when words == 4:
                return SetLibrary(session, request);
            case "INFO" when words == 2:
                return new Reply.Verbatim(Line(session) + "\n");
            case "LIST":
                return List(request);
            case "KILL" when words >= 3:
                return Kill(session, request);
            case "REPLY" when words == 3:
                return SetReplies(session, request);
            case "PAUSE" when words is 3 or 4:
                return Pause(request);
            case "UNBLOCK" when words is 3 or 4:
                return Unblock(request);
            case "UNPAUSE" when words == 2:
                connections.Resume();
                return Reply.Ok;
            case "NO-EVICT" or "NO-TOUCH" when words == 3 && !request.Is(2, "ON"u8) && !request.Is(2, "OFF"u8):
                return Errors.Syntax;
            case "NO-EVICT" when words == 3:
                return Reply.Ok;
            case "NO-TOUCH" when words == 3:
                session.IsNoTouch = request.Is(2, "ON"u8);
                return Reply.Ok;
            case "ID"
            or "GETNAME"
            or "SETNAME"
            or "SETINFO"
            or "INFO"
            or "NO-EVICT"
            or "NO-TOUCH"
            or "KILL"
            or "REPLY"
            or "PAUSE"
            or "UNBLOCK"
            or "UNPAUSE":
                return Errors.Arity($"client|{verb}");
            default:
                return Errors.Subcommand("CLIENT", request.Text(1));
        }
    }

    private string Line(RespSession session) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"id={session.Id} addr={session.Address} laddr={session.LocalAddress} name={session.Name} age={connections.SecondsSince(session.Began)} idle={connections.SecondsSince(session.LastRequest)} flags={FlagsOf(session)} db={session.Database} sub={Count(session, ChannelKind.Channel)} psub={Count(session, ChannelKind.Pattern)} ssub={Count(session, ChannelKind.Shard)} multi={(session.Transaction?.Requests.Count ?? -1)} watch={(session.IsWatching ? session.Watched.Count : 0)} cmd={session.LastCommand} user={session.Caller.Name} redir={session.Tracking?.Options.Redirect ?? -1} resp={session.Version} lib-name={session.Library} lib-ver={session.LibraryVersion}"
        );

    private static string FlagsOf(RespSession session) =>
        (StateOf(session) + (session.IsNoTouch ? "T" : "")) is { Length: > 0 } flags ? flags : "N";

    private static string StateOf(RespSession session) =>
        session.IsMonitor ? "O"
        : session.Transaction is not null ? "x"
        : session.Blocked is not null ? "b"
        : Listens(session) ? "P"
        : session.Tracking is not null ? "t"
        : "";

    private static int Count(RespSession session, ChannelKind kind) => session.Subscriptions?.CountOf(kind) ?? 0;

    private static bool Listens(RespSession session) => session.Subscriptions is { Count: > 0 };

    // Lists all connections, those with the given ids, or those of a type.
    private Reply List(RespRequest request)
    {
        var shown = connections.All;
        if (request.Count > 3 && request.Is(2, "ID"u8))
        {
            var ids = new HashSet<long>();
            for (var at = 3; at < request.Count; at++)
            {
                if (!request.TryInteger(at, out var id) || id < 1)
                {
                    return new Reply.Error("ERR Invalid client ID");
                }

                ids.Add(id);
            }

            shown = shown.Where(each => ids.Contains(each.Id));
        }
        else if (request.Count == 4 && request.Is(2, "TYPE"u8))
        {
            if (IsType(request, 3, out var isOfType) is { } problem)
            {
                return problem;
            }

            shown = shown.Where(isOfType);
        }
        else if (request.Count > 2)
        {
            return Errors.Syntax;
        }

        return new Reply.Verbatim(string.Concat(shown.Select(each => Line(each) + "\n")));
    }

    private static Reply.Error? IsType(RespRequest request, int index, out Func<RespSession, bool> isOfType)
    {
        var type = request.Text(index).ToUpperInvariant();
        isOfType = each => type == (Listens(each) ? "PUBSUB" : "NORMAL");
        return type is "NORMAL" or "PUBSUB" or "MASTER" or "SLAVE" or "REPLICA"
            ? null
            : new Reply.Error($"ERR Unknown client type '{request.Text(index)}'");
    }

    // Takes an address alone, as in old versions of Redis, or pairs of a filter and its value.
    private Reply Kill(RespSession session, RespRequest request)
    {
        if (request.Count == 3)
        {
            return End(session, [each => each.Address == request.Text(2)], skipsMe: false) > 0
                ? Reply.Ok
                : new Reply.Error("ERR No such client");
        }

        var wanted = new List<Func<RespSession, bool>>();
        var skipsMe = true;
        for (var at = 2; at < request.Count; at += 2)
        {
            if (at + 1 == request.Count)
            {
                return Errors.Syntax;
            }

            var value = request.Text(at + 1);
            switch (request.Text(at).ToUpperInvariant())
            {
                case "ID" when request.TryInteger(at + 1, out var id) && id > 0:
                    wanted.Add(each => each.Id == id);
                    break;
                case "ID":
                    return new Reply.Error("ERR client-id should be greater than 0");
                case "ADDR":
                    wanted.Add(each => each.Address == value);
                    break;
                case "LADDR":
                    wanted.Add(each => each.LocalAddress == value);
                    break;
                case "MAXAGE" when request.TryInteger(at + 1, out var seconds) && seconds > 0:
                    wanted.Add(each => connections.SecondsSince(each.Began) >= seconds);
                    break;
                case "MAXAGE":
                    return new Reply.Error(
                        request.TryInteger(at + 1, out _)
                            ? "ERR maxage should be greater than 0"
                            : "ERR maxage is not an integer or out of range"
                    );
                case "USER":
                    wanted.Add(each => each.IsAdmitted && each.Caller.Name == value);
                    break;
                case "TYPE":
                    if (IsType(request, at + 1, out var isOfType) is { } problem)
                    {
                        return problem;
                    }

                    wanted.Add(isOfType);
                    break;
                case "SKIPME" when request.Is(at + 1, "YES"u8) || request.Is(at + 1, "NO"u8):
                    skipsMe = request.Is(at + 1, "YES"u8);
                    break;
                default:
                    return Errors.Syntax;
            }
        }

        return new Reply.Integer(End(session, wanted, skipsMe));
    }

    private int End(RespSession session, List<Func<RespSession, bool>> wanted, bool skipsMe)
    {
        var chosen = connections.All.Where(each => wanted.TrueForAll(holds => holds(each)) && !(skipsMe && each == session)).ToList();
        foreach (var each in chosen)
        {
            if (each == session)
            {
                session.IsEnding = true; // its reply is still sent
            }
            else
            {
                connections.End(each); // no longer listed, even while it gets its last replies
                each.Close();
            }
        }

        return chosen.Count;
    }

    private Reply Unblock(RespRequest request)
    {
        var isError = request.Count == 4 && request.Is(3, "ERROR"u8);
        return request.Count == 4 && !isError && !request.Is(3, "TIMEOUT"u8)
                ? new Reply.Error("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR")
            : !request.TryInteger(2, out var id) ? Errors.NotAnInteger
            : Reply.Of(
                connections.All.FirstOrDefault(each => each.Id == id) is { Blocked: not null, Unblocking: { } wait }
                    && wait.TrySetResult(isError)
            );
    }

    private static Reply SetLibrary(RespSession session, RespRequest request)
    {
        var isName = request.Is(2, "LIB-NAME"u8);
        var text = request.Text(3);
        if (!isName && !request.Is(2, "LIB-VER"u8))
        {
            return new Reply.Error($"ERR Unrecognized option '{request.Text(2)}'");
        }

        if (!IsName(text))
        {
            return new Reply.Error($"ERR {request.Text(2)} cannot contain spaces, newlines or special characters.");
        }

        (session.Library, session.LibraryVersion) = isName ? (text, session.LibraryVersion) : (session.Library, text);
        return Reply.Ok;
    }

    private static Reply SetReplies(RespSession session, RespRequest request)
    {
        switch (request.Text(2).ToUpperInvariant())
        {
            case "ON":
                session.Silence = Silence.None;
                return Reply.Ok;
            case "OFF":
                session.Silence = Silence.All;
                return Reply.Silence.Instance;
            case "SKIP":
                session.Silence = session.Silence == Silence.All ? Silence.All : Silence.Next;
                return Reply.Silence.Instance;
            default:
                return Errors.Syntax;
        }
    }

    private Reply Pause(RespRequest request)
    {
        if (!request.TryInteger(2, out var milliseconds) || milliseconds is < 0 or > int.MaxValue)
        {
            return new Reply.Error("ERR timeout is not an integer or out of range");
        }

        var mode = request.Count == 4 ? request.Text(3).ToUpperInvariant() : "ALL";
        if (mode is not ("ALL" or "WRITE"))
        {
            return new Reply.Error("ERR CLIENT PAUSE mode must be WRITE or ALL");
        }

        connections.Pause(TimeSpan.FromMilliseconds(milliseconds), writesOnly: mode == "WRITE");
        return Reply.Ok;
    }
}
