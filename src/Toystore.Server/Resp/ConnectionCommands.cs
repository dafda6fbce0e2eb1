using Toystore.Commands;
using Toystore.Core.Access;
using Toystore.Node.Publishing;
using Toystore.Server.Access;

namespace Toystore.Server.Resp;

/// <summary>Commands that concern the connection itself.</summary>
internal sealed class ConnectionCommands(Connections connections, EndpointAccess access, ServerRole role, Listeners listeners)
{
    public IEnumerable<Command> All =>
        [
            new("ping", -1, (session, request) => Now(
                    request.Count > 2 ? Errors.Arity("ping")
                    : session.IsListening ? Reply.Of([Reply.Of("pong"), request.Count == 2 ? Copy(request, 1) : Reply.Of("")])
                    : request.Count == 2 ? Copy(request, 1)
                    : new Reply.Simple("PONG")
                )) { IsForListeners = true },
            new("echo", 2, (_, request) => Now(Copy(request, 1))),
            new("hello", -1, HelloAsync) { IsAlone = true, IgnoresPauses = true },
            new("auth", -2, AuthenticateAsync) { IsAlone = true, IgnoresPauses = true },
            Alone("quit", -1, Quit) with
            {
                IsForListeners = true,
                IsForTransactions = true,
            },
            new("select", 2, (session, request) => Now(Select(session, request))) { IgnoresPauses = true, Selects = role },
            Alone("reset", 1, Reset) with
            {
                IsForListeners = true,
                IsForTransactions = true,
            },
            new("client", -2, async (session, request) =>
                await new TrackingCommands(connections, listeners).TryRunAsync(session, request)
                ?? new ClientCommand(connections).Run(session, request)
            )
            {
                IsAlone = true,
                IgnoresPauses = true,
                Subcommands =
                [
                    ("CACHING (YES|NO)", "Track the keys of the next command or not, in the modes OPTIN and OPTOUT."),
                    ("GETNAME", "Return the name of this connection."),
                    ("GETREDIR", "Return the connection that gets the invalidations of this one; 0 for itself, -1 without tracking."),
                    ("ID", "Return the id of this connection."),
                    ("INFO", "Return information about this connection."),
                    ("KILL <ip:port>", "Close the connection from this address."),
                    (
                        "KILL <option> <value> [...]",
                        "Close connections by ID, ADDR, LADDR, MAXAGE, TYPE or USER; SKIPME no includes this one."
                    ),
                    ("LIST [TYPE <type> | ID <id> [...]]", "Return information about this node's connections."),
                    ("NO-EVICT (ON|OFF)", "Return OK: no connection is closed to save memory."),
                    ("NO-TOUCH (ON|OFF)", "With ON, reads do not keep a cache's keys from being evicted."),
                    ("PAUSE <milliseconds> [WRITE|ALL]", "Suspend all requests at this node, or only writes."),
                    ("REPLY (ON|OFF|SKIP)", "Turn replies on or off, or skip the next one."),
                    ("SETINFO (LIB-NAME|LIB-VER) <text>", "Set the library name or version of this connection."),
                    ("SETNAME <name>", "Give this connection a name."),
                    (
                        "TRACKING (ON|OFF) [REDIRECT <id>] [BCAST] [PREFIX <prefix> ...] [OPTIN|OPTOUT] [NOLOOP]",
                        "Control invalidations for client-side caching."
                    ),
                    ("TRACKINGINFO", "Return the options of this connection's tracking."),
                    ("UNBLOCK <id> [TIMEOUT|ERROR]", "Unblock a connection that is waiting in a blocking command."),
                    ("UNPAUSE", "End a pause."),
                ],
            },
            Alone("readonly", 1, (_, _) => Reply.Ok),
            Alone("readwrite", 1, (_, _) => Reply.Ok),
            Alone("asking", 1, (_, _) => Reply.Ok),
            // The beginnings of HTTP requests: a web page may have made a browser connect here. Headers would follow, and then commands in
            // the name of the person who looks at the page.
            Alone("post", -1, Leave) with
            {
                IsForTransactions = true,
            },
            Alone("host:", -1, Leave) with
            {
                IsForTransactions = true,
            },
        ];

    private static Reply NoPassword { get; } =
        new Reply.Error(
            "ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?"
        );

    private static Reply WrongPassword { get; } = new Reply.Error("WRONGPASS invalid username-password pair or user is disabled.");

    private static Reply Unknown { get; } =
        new Reply.Error(
            "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> option can be used to authenticate the client and select the RESP protocol version at the same time"
        );

    private bool AsksNobody => access.TrustsAll || (access.IsOpen && !access.Now.Section.IsEnforced);

    private static Command Alone(string name, int arity, Func<RespSession, RespRequest, Reply> run) =>
        new(name, arity, (session, request) => Now(run(session, request))) { IsAlone = true, IgnoresPauses = true };

    private static ValueTask<Reply> Now(Reply reply) => new(reply);

    private static Reply.Bulk Copy(RespRequest request, int index) => new(request[index]);

    // Takes a token or a password alone, or after the name of a user.
    private async ValueTask<Reply> AuthenticateAsync(RespSession session, RespRequest request) =>
        request.Count > 3 ? Errors.Syntax
        : AsksNobody && request.Count == 2 ? NoPassword
        : await LogInAsync(session, request, request.Count - 1);

    // Checks the password at an index. A wrong password does not log out a client that is already admitted.
    private async ValueTask<Reply> LogInAsync(RespSession session, RespRequest request, int password)
    {
        var name = password == 1 ? User.Default : request.Text(password - 1);
        var origin = session.Caller.Origin;
        var (caller, delay) =
            name == User.Default && AsksNobody ? new Login(session.FirstCaller, null)
            : name is User.Default or User.Token && access.HasToken(request.Word(password)) ? new Login(access.OfToken(origin), null)
            : await access.LogInAsync(name, request[password], origin);
        session.Caller = caller ?? session.Caller;
        session.CloseIfForbidden();
        return caller is not null ? Reply.Ok
            : delay is not null ? new Reply.Error($"TRYAGAIN {delay}")
            : WrongPassword;
    }

    private async ValueTask<Reply> HelloAsync(RespSession session, RespRequest request)
    {
        var wanted = session.Version;
        if (request.Count > 1)
        {
            if (!request.TryInteger(1, out var version))
            {
                return new Reply.Error("ERR Protocol version is not an integer or out of range");
            }

            if (version is not (2 or 3))
            {
                return new Reply.Error("NOPROTO unsupported protocol version");
            }

            wanted = (int)version;
        }

        var name = session.Name;
        for (var index = 2; index < request.Count; index++)
        {
            if (request.Is(index, "AUTH"u8) && index + 2 < request.Count)
            {
                index += 2;
                if (await LogInAsync(session, request, index) is Reply.Error problem)
                {
                    return problem;
                }

                continue;
            }

            if (!request.Is(index, "SETNAME"u8) || index + 1 == request.Count)
            {
                return new Reply.Error($"ERR Syntax error in HELLO option '{request.Text(index)}'");
            }

            name = request.Text(++index);
            if (!ClientCommand.IsName(name))
            {
                return ClientCommand.BadName;
            }
        }

        if (!session.IsAdmitted)
        {
            return Unknown;
        }

        var isMaster = await role.ShownToAsync(session) is ShownRole.Master;
        session.Version = wanted;
        session.Name = name;
        return ReplyMap.Of(
            ("server", Reply.Of("redis")),
            ("version", Reply.Of(RedisVersion.Text)),
            ("proto", Reply.Of(wanted)),
            ("id", Reply.Of(session.Id)),
            ("mode", Reply.Of(role.Mode)),
            ("role", role.Mode == "sentinel" ? null : Reply.Of(isMaster ? "master" : "replica")),
            ("modules", Reply.Array.Empty)
        );
    }

    private Reply Select(RespSession session, RespRequest request)
    {
        var problem = role.Select(request, out var database);
        if (problem is null)
        {
            session.Database = database;
        }

        return problem ?? Reply.Ok;
    }

    private static Reply Quit(RespSession session, RespRequest request)
    {
        session.IsEnding = true;
        return Reply.Ok;
    }

    private static Reply Leave(RespSession session, RespRequest request)
    {
        session.IsEnding = true;

        // Without an answer, a client of the HTTP API that has the wrong port could not know that its write was not done.
        return request.Count > 1 && request.Word(1).StartsWith("/v1/"u8)
            ? new Reply.Error("ERR This port speaks the Redis protocol. Use the node's HTTP port.")
            : Reply.Silence.Instance;
    }

    private Reply Reset(RespSession session, RespRequest request)
    {
        connections.Tracker.End(session);
        session.Reset();
        return new Reply.Simple("RESET");
    }
}
