using System.Security.Cryptography;
using System.Text;
using System.Text.Unicode;
using Toystore.Commands;
using Toystore.Core.Access;
using Toystore.Node;
using Toystore.Server.Access;

namespace Toystore.Server.Resp;

/// <summary>
/// The <c>ACL</c> command, as Redis has it. Users belong to the cluster, so a change holds at all members, and for good.
/// </summary>
/// <param name="access">The access control.</param>
/// <param name="node">The node; null if the endpoint stands in front of another store, which has no users.</param>
/// <param name="commands">Returns the table of commands.</param>
internal sealed class AclCommand(EndpointAccess access, ToystoreNode? node, Func<CommandTable> commands)
{
    private const int BitsMax = 4096;
    private const int RefusalsUsual = 10;

    private static readonly Reply NoFile = new Reply.Error(
        "ERR This Redis instance is not configured to use an ACL file. Every change of users is stored on all members at once; `toystore user import` reads such a file."
    );

    public IEnumerable<Command> All =>
        [
            new("acl", -2, RunAsync)
            {
                IsAlone = true,
                Subcommands =
                [
                    ("CAT [<category>]", "Return the categories, or the commands of one."),
                    ("DELUSER <username> [<username> ...]", "Remove users, and close their connections."),
                    ("DRYRUN <username> <command> [<arg> ...]", "Check whether a user may run a command, without running it."),
                    ("GENPASS [<bits>]", "Return a random secret, of 256 bits by default."),
                    ("GETUSER <username>", "Return the rules of a user."),
                    ("LIST", "Return all users with their rules, one per line."),
                    ("LOAD", "Return an error: there is no ACL file."),
                    ("LOG [<count> | RESET]", "Return or reset this node's recent refusals."),
                    ("SAVE", "Return an error: users are stored when they are changed."),
                    ("SETUSER <username> [<rule> ...]", "Create or change a user."),
                    ("USERS", "Return the names of all users."),
                    ("WHOAMI", "Return the user of this connection."),
                ],
            },
        ];

    private async ValueTask<Reply> RunAsync(RespSession session, RespRequest request)
    {
        var section = access.Now.Section;
        return (request.Text(1).ToUpperInvariant(), request.Count) switch
        {
            ("WHOAMI", 2) => Reply.Of(session.Caller.Name),
            ("USERS", 2) => Texts(section.Users.Select(static user => user.Name)),
            ("LIST", 2) => Texts(section.Users.Select(LineOf)),
            ("GETUSER", 3) => section.Find(request.Text(2)) is { } user ? Describe(user) : Reply.Null.Instance,
            ("SETUSER", > 2) => await SetAsync(session, request),
            ("DELUSER", > 2) => await RemoveAsync(session, request),
            ("CAT", 2) => Texts(Rights.Categories),
            ("CAT", 3) => Category(request.Text(2)),
            ("GENPASS", 2 or 3) => Generate(request),
            ("DRYRUN", > 3) => DryRun(section, request),
            ("LOG", 2 or 3) => Log(request),
            ("SAVE" or "LOAD", 2) => NoFile,
            _ when commands().Find("acl"u8)!.NameOf(request) is not "acl" and var name => Errors.Arity(name),
            _ => Errors.Subcommand("ACL", request.Text(1)),
        };
    }

    private static Reply Text(string text) => new Reply.Bulk(Encoding.UTF8.GetBytes(text));

    private static Reply Texts(IEnumerable<string> texts) => Reply.Of(texts.Select(Text));

    // RESTORE checks every payload, whatever the rules say.
    private static IEnumerable<string> FlagsOf(User user) => user.Flags.Append("sanitize-payload");

    private static string LineOf(User user) => string.Join(' ', ["user", user.Name, .. FlagsOf(user), .. user.Secrets, .. user.RightRules]);

    private static Reply.Map Describe(User user) =>
        ReplyMap.Of([
            ("flags", new Reply.Set([.. FlagsOf(user).Select(Text)])),
            ("passwords", Texts(user.Secrets.Select(static hash => hash.TrimStart('#')))),
            .. FieldsOf(user.Selectors[0]),
            ("selectors", Reply.Of(user.Selectors.Skip(1).Select(static selector => ReplyMap.Of(FieldsOf(selector))))),
        ]);

    private static (string Name, Reply? Value)[] FieldsOf(Selector selector) =>
        [
            ("commands", Text(string.Join(' ', selector.Commands))),
            ("keys", Text(string.Join(' ', selector.KeyRules))),
            ("channels", Text(string.Join(' ', selector.ChannelRules))),
            .. selector.DatabaseRules.Select(static rule => ("databases", (Reply?)Text(rule))),
        ];

    private static Reply Generate(RespRequest request)
    {
        var bits = 4L * SecretHashes.GeneratedChars;
        return request.Count == 3 && !request.TryInteger(2, out bits) ? Errors.NotAnInteger
            : bits is > 0 and <= BitsMax ? Text(RandomNumberGenerator.GetHexString((int)(bits + 3) / 4, lowercase: true))
            : new Reply.Error(
                $"ERR ACL GENPASS argument must be the number of bits for the output password, a positive number up to {BitsMax}"
            );
    }

    private async ValueTask<Reply> SetAsync(RespSession session, RespRequest request)
    {
        var words = Enumerable.Range(3, request.Count - 3).Select(index => request[index]).ToList();
        if (!words.TrueForAll(static word => Utf8.IsValid(word.Span)))
        {
            return new Reply.Error("ERR Rules must be UTF-8 text: in a pattern, write ? for any other byte.");
        }

        var rules = words.ConvertAll(static word => Encoding.UTF8.GetString(word.Span));
        return await ChangeAsync(session, [new UserChange(request.Text(2), rules)]) ?? Reply.Ok;
    }

    private async ValueTask<Reply> RemoveAsync(RespSession session, RespRequest request)
    {
        var names = Enumerable.Range(2, request.Count - 2).Select(index => request.Text(index)).Distinct().ToList();
        var count = names.Count(name => access.Now.Section.Find(name) is not null);
        return await ChangeAsync(session, names.ConvertAll(static name => new UserChange(name, null))) ?? new Reply.Integer(count);
    }

    // Returns the error; null once a majority of those who decide has the change.
    private async ValueTask<Reply?> ChangeAsync(RespSession session, List<UserChange> changes)
    {
        if (node is null)
        {
            return new Reply.Error("ERR Users need a member of the cluster in this process: AddToystore");
        }

        var report = await GuardedCluster.ChangeUsersAsync(
            node,
            session.Caller,
            new UserOrder(changes),
            waits: false,
            CancellationToken.None
        );
        return report.Done ? null : new Reply.Error($"ERR {report.Summary.ReplaceLineEndings(" ")}");
    }

    private Reply Category(string name) =>
        Rights.Categories.Contains(name.ToLowerInvariant())
            ? Texts(
                Rights
                    .All.Where(right => right.Categories.Contains(name.ToLowerInvariant()))
                    .Select(static right => right.Name)
                    .Where(right =>
                    {
                        var command = right.Split('|')[0];
                        return command == "toy" || commands().Find(Encoding.ASCII.GetBytes(command)) is not null;
                    })
            )
            : new Reply.Error($"ERR Unknown category '{Errors.Shown(name)}'");

    // As in Redis, keys that a request uses without naming them are not looked at.
    private Reply DryRun(AccessSection section, RespRequest outer)
    {
        var request = new WordList([.. outer.Kept().All.Skip(3)]) { Database = outer.Database };
        if (section.Find(outer.Text(2)) is not { } user)
        {
            return new Reply.Error($"ERR User '{Errors.Shown(outer.Text(2))}' not found");
        }

        if (
            commands().Find(request.Word(0)) is not { } command
            || (
                command is { IsForStrangers: false, Right.Subcommands.Length: > 0 }
                && request.Count > 1
                && command.Right.For(request) == command.Right
            )
        )
        {
            return new Reply.Error($"ERR Command '{Errors.Shown(request.Text(0))}' not found");
        }

        if (!command.Takes(request.Count))
        {
            return Errors.Arity(command.Name);
        }

        if (command.IsForStrangers)
        {
            return Reply.Ok;
        }

        var right = command.Right.For(request);
        return section.PermitOf(user).Judge(right, request, command.KeysOf(request)) switch
        {
            (DenialKind.None, _) => Reply.Ok,
            (DenialKind.Command, _) => Text($"User {user.Name} has no permissions to run the '{right}' command"),
            (DenialKind.Database, var word) => Text($"User {user.Name} has no permissions to access database {request.Text(word)}"),
            var (kind, word) => new Reply.Bulk(
                (byte[])
                    [
                        .. Encoding.UTF8.GetBytes($"User {user.Name} has no permissions to access the '"),
                        .. request.Word(word),
                        .. kind == DenialKind.Key ? "' key"u8 : "' channel"u8,
                    ]
            ),
        };
    }

    private Reply Log(RespRequest request)
    {
        if (request.Count == 3 && request.Is(2, "RESET"u8))
        {
            access.Refusals.Clear();
            return Reply.Ok;
        }

        var count = (long)RefusalsUsual;
        var now = access.Time.GetUtcNow();
        return request.Count == 3 && !request.TryInteger(2, out count)
            ? Errors.NotAnInteger
            : Reply.Of(access.Refusals.Newest(count).Select(entry => Describe(entry, now)));
    }

    private static Reply.Map Describe(RefusalLog.Entry entry, DateTimeOffset now) =>
        ReplyMap.Of(
            ("count", Reply.Of(entry.Count)),
            ("reason", Text(entry.Refusal.Reason)),
            ("context", Text(entry.Refusal.Context)),
            ("object", Text(entry.Refusal.What)),
            ("username", Text(entry.Refusal.User)),
            ("age-seconds", new Reply.Double(Math.Round((now - entry.At).TotalSeconds, 3))),
            ("client-info", Text($"addr={entry.Address} user={entry.Refusal.User}")),
            ("entry-id", Reply.Of(entry.Id)),
            ("timestamp-created", Reply.Of(entry.FirstAt.ToUnixTimeMilliseconds())),
            ("timestamp-last-updated", Reply.Of(entry.At.ToUnixTimeMilliseconds()))
        );
}
