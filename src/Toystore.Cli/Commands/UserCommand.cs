using System.CommandLine;
using Spectre.Console;
using Toystore.Cli.Init;
using Toystore.Cli.Serve;

namespace Toystore.Cli.Commands;

/// <summary>
/// <c>toystore user</c>: lists, adds, changes and removes users and roles. Secrets are made here, and only their hashes are sent. A
/// password comes from standard input, never as an argument, where other users of the machine would see it.
/// </summary>
internal sealed class UserCommand(SharedOptions shared, Terminal terminal)
{
    private readonly Option<bool> _password = new("--password")
    {
        Description = "Prompt for a password, or read it from standard input, instead of generating a secret.",
    };

    private readonly Option<bool> _force = new("--force")
    {
        Description = "Proceed even if nobody could manage users afterwards, or if an imported user needs no secret.",
    };

    public static Command Create(SharedOptions shared, Terminal terminal)
    {
        var verbs = new UserCommand(shared, terminal);
        return new Command("user", "Manage users, their secrets, and roles. Once there is a user, every client has to log in.")
        {
            verbs.List(),
            verbs.Add(),
            verbs.Set("set", "Change a user. The rules are added to its existing ones.", isRole: false),
            verbs.Secret(),
            verbs.Remove("remove", "Remove a user, and close its connections on all members.", isRole: false),
            verbs.May(),
            verbs.Import(),
            verbs.EndSessions(),
            new Command("role", "Create, change and remove roles: rules that several users share.")
            {
                verbs.Set("set", "Create or change a role. The rules are added to its existing ones.", isRole: true),
                verbs.Remove("remove", "Remove a role that no user has.", isRole: true),
            },
        };
    }

    private static Argument<string> Name() => new("NAME") { Description = "Letters, digits, and . _ - @" };

    private static Option<string[]> Repeated(string name, string form, string description) =>
        new(name) { Description = $"{description} Repeatable.", HelpName = form };

    private static string Shown(UserStatus user) =>
        string.Join(' ', user.Rules.Where(static rule => rule is not ("resetchannels" or "-@all")));

    private Command List()
    {
        var command = new Command("list", "Show users and roles with their rules, and the members that still accept a token.");
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = shared.Connect(parsed);
            var report = await client.UsersAsync(cancellationToken);
            if (parsed.GetValue(shared.Json))
            {
                await Json.PrintAsync(terminal, report);
                return ExitCode.Done;
            }

            var table = new Table().Border(TableBorder.Rounded).AddColumns("name", "is", "secrets", "rules");
            foreach (var user in report.Users.Concat(report.Roles))
            {
                var (state, secrets) = user.Flags.Count == 0 ? ("a role", "") : (string.Join(' ', user.Flags), $"{user.Secrets.Count}");
                table.AddRow(new Text(user.Name), new Text(state), new Text(secrets), new Text(Shown(user)));
            }

            terminal.Tables.Write(table);
            string?[] notes =
            [
                report.Enforced ? null : "There is no user yet: `toystore user add NAME --role admin` creates the first.",
                report.TakeTokens.Count == 0 ? null : $"Anyone with the token has full access at {string.Join(", ", report.TakeTokens)}.",
                report.Silent.Count == 0 ? null : $"No answer from {string.Join(", ", report.Silent)}, which may still accept a token.",
            ];
            terminal.Output.Write(string.Concat(notes.OfType<string>().Select(static note => $"{note}\n")));
            return ExitCode.Done;
        });
        return command;
    }

    private Command Add()
    {
        var name = Name();
        var roles = Repeated("--role", "ROLE", "reader, writer, operator, admin, or one of your own.");
        var keys = Repeated(
            "--keys",
            "PATTERN",
            "Keys that it may use, like 'shop:*'; operator and admin have all. The .NET packages use 'queue:*', 'cache:*', 'lock:*', "
                + "'ratelimit:*' and data-protection-keys."
        );
        var channels = Repeated("--channels", "PATTERN", "Channels that it may use.");
        var rules = Repeated("--rules", "RULES", "More rules, as for ACL SETUSER: '%R~prices:* -del'.");
        var isCertified = new Option<bool>("--no-secret")
        {
            Description = "Create no secret: the user logs in with a certificate that has its name.",
        };
        var command = new Command("add", "Add a user and print its secret. The secret is shown only once.")
        {
            name,
            roles,
            keys,
            channels,
            rules,
            _password,
            isCertified,
            _force,
        };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            string[] Of(Option<string[]> option) => parsed.GetValue(option) ?? [];
            if (
                Of(rules).Length == 0
                && (Of(roles).Length == 0 || (Of(keys).Length == 0 && Of(roles).All(role => role is "reader" or "writer")))
            )
            {
                throw new UsageException(
                    "Specify what the user may do, and with which keys: --role writer --keys 'shop:*', or --keys '*' for all."
                );
            }

            if (parsed.GetValue(isCertified) && parsed.GetValue(_password))
            {
                throw new UsageException("--no-secret cannot be combined with --password.");
            }

            var (secret, login) = parsed.GetValue(isCertified) ? (null, "") : await NewSecretAsync(parsed, cancellationToken);
            string[] all =
            [
                "on",
                login,
                .. Of(roles).Select(role => $"+%{role}"),
                .. Of(keys).Select(pattern => $"~{pattern}"),
                .. Of(channels).Select(pattern => $"&{pattern}"),
                .. RulesIn(Of(rules)),
            ];
            return await OrderAsync(parsed, [new UserChange(parsed.GetValue(name)!, all) { New = true }], secret, cancellationToken);
        });
        return command;
    }

    private Command Set(string verb, string description, bool isRole)
    {
        var name = Name();
        var rules = new Argument<string[]>("RULES")
        {
            Arity = ArgumentArity.OneOrMore,
            Description = "As for ACL SETUSER: off, '~shop:*', '%R~prices:*', '&news', +@read, -del, +%writer, resetkeys, reset.",
        };
        var command = new Command(verb, description) { name, rules, _force };
        command.Does(terminal, (parsed, cancellationToken) =>
            OrderAsync(
                parsed,
                [
                    new UserChange(parsed.GetValue(name)!, RulesIn(parsed.GetValue(rules)!))
                    {
                        Role = isRole,
                        New = isRole || parsed.GetValue(name) is "default" or "certificate" ? null : false,
                    },
                ],
                null,
                cancellationToken
            )
        );
        return command;
    }

    private Command Secret()
    {
        var name = Name();
        var replaces = new Option<bool>("--replace")
        {
            Description = "Remove all other secrets, and close the connections that used them.",
        };
        var dropsOld = new Option<bool>("--drop-old") { Description = "Create no secret; remove all but the newest one." };
        var command = new Command("secret", "Add a secret to a user, and print it. Its other secrets stay valid.")
        {
            name,
            _password,
            replaces,
            dropsOld,
        };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            var user = parsed.GetValue(name)!;
            string? secret = null;
            var rules = new List<string>(parsed.GetValue(replaces) ? ["resetpass"] : []);
            if (parsed.GetValue(dropsOld))
            {
                using var client =
                    rules.Count == 0 && !parsed.GetValue(_password)
                        ? shared.Connect(parsed)
                        : throw new UsageException("--drop-old cannot be combined with --password or --replace.");
                var known = (await client.UsersAsync(cancellationToken)).Users.FirstOrDefault(each => each.Name == user)?.Secrets ?? [];
                rules.AddRange(known.SkipLast(1).Select(static hash => $"!{hash.TrimStart('#')}"));
            }
            else
            {
                (secret, var rule) = await NewSecretAsync(parsed, cancellationToken);
                rules.Add(rule);
            }

            return await OrderAsync(parsed, [new UserChange(user, rules) { New = false }], secret, cancellationToken);
        });
        return command;
    }

    private Command Remove(string verb, string description, bool isRole)
    {
        var name = Name();
        var command = new Command(verb, description) { name, _force };
        command.Does(terminal, (parsed, cancellationToken) =>
            OrderAsync(parsed, [new UserChange(parsed.GetValue(name)!, null) { Role = isRole, New = false }], null, cancellationToken)
        );
        return command;
    }

    private Command May()
    {
        var name = Name();
        var right = new Argument<string>("COMMAND") { Description = "Like get, del or 'client|list'." };
        var key = new Argument<string?>("KEY") { Arity = ArgumentArity.ZeroOrOne, Description = "The key, or the channel." };
        var command = new Command("may", "Check whether a user may do something. Exit code 1 if not.") { name, right, key };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = shared.Connect(parsed);
            var report = await client.MayAsync(parsed.GetValue(name)!, parsed.GetValue(right)!, parsed.GetValue(key), cancellationToken);
            await terminal.PrintAsync(parsed.GetValue(shared.Json), report, report.Summary);
            return report.Allowed ? ExitCode.Done : ExitCode.Failed;
        });
        return command;
    }

    private Command Import()
    {
        var file = new Argument<FileInfo>("FILE")
        {
            Description = "Lines as in an aclfile of Redis or Valkey, or as `redis-cli ACL LIST` prints them.",
        };
        var command = new Command("import", "Add or replace the users from a file, atomically.") { file, _force };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            var path = parsed.GetValue(file)!.FullName;
            var text = TextFile.Read(path);
            var changes = UserFile.Read(text, path);
            if (!parsed.GetValue(_force) && UserFile.OpenUsers(changes) is { Length: > 0 } open)
            {
                throw new UsageException(
                    $"{path}: with `on nopass`, anyone who can reach a node could log in as {open} without a secret. Nothing was imported. Delete that line, or change `on` to `off`; to let everyone in, use --force."
                );
            }

            await terminal.WarnAsync(UserFile.Warnings(changes, text.StartsWith(FirstUser.Heading, StringComparison.Ordinal)));
            return await OrderAsync(parsed, changes, null, cancellationToken);
        });
        return command;
    }

    private Command EndSessions()
    {
        var command = new Command("end-sessions", "Log all browsers out of the console.");
        command.Does(terminal, (parsed, cancellationToken) => OrderAsync(parsed, [], null, cancellationToken));
        return command;
    }

    private static List<string> RulesIn(IEnumerable<string> arguments)
    {
        var rules = arguments.SelectMany(static text => text.Split(' ', StringSplitOptions.RemoveEmptyEntries)).ToList();
        return !rules.Exists(static rule => rule is ['>' or '<', ..])
            ? rules
            : throw new UsageException(
                "Other users of this machine can read a command line. "
                    + "Set a password with `toystore user secret NAME --password`, and remove one with its --replace or --drop-old."
            );
    }

    // Returns the secret to print, which is null for a password, and the rule that sets it.
    private async Task<(string? Secret, string Rule)> NewSecretAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        if (parsed.GetValue(_password))
        {
            return (null, $">{await PasswordInput.ReadAsync(terminal, cancellationToken)}");
        }

        var secret = new GeneratedSecret();
        return (secret.Text, secret.Rule);
    }

    // An order without changes ends the sessions.
    private async Task<int> OrderAsync(ParseResult parsed, List<UserChange> changes, string? secret, CancellationToken cancellationToken)
    {
        using var client = shared.Connect(parsed);
        var order = new UserOrder(changes) { Force = parsed.GetValue(_force), EndSessions = changes.Count == 0 };
        try
        {
            return await PrintAsync(parsed, await client.ChangeUsersAsync(order, cancellationToken), secret);
        }
        catch (OperationCanceledException) when (secret is not null)
        {
            await PrintAsync(
                parsed,
                new UserChangeReport(false, "Interrupted: the change may or may not have been made.", []) { Unknown = true },
                secret
            );
            throw;
        }
    }

    // A secret whose change may have been made is printed, too: it may be the only one that is valid.
    private async Task<int> PrintAsync(ParseResult parsed, UserChangeReport report, string? secret)
    {
        if (!report.Done && !report.Unknown)
        {
            secret = null;
        }

        if (parsed.GetValue(shared.Json))
        {
            await Json.PrintAsync(terminal, new UserOutcome(report.Done, report.Unknown, report.Summary, report.Behind, secret));
        }
        else
        {
            var lead =
                secret is null ? ""
                : report.Done ? " The secret is shown only this once:"
                : " The secret, valid if the change was made, is shown only this once:";
            terminal.Error.WriteLine(report.Summary + lead);
            terminal.Output.Write(secret is null ? "" : $"{secret}\n");
        }

        return report.Done ? ExitCode.Done
            : report.Unknown ? ExitCode.Unknown
            : ExitCode.Failed;
    }
}

/// <summary>The outcome of a change of users, for scripts: a <see cref="UserChangeReport"/>, and the new secret, if there is one.</summary>
internal sealed record UserOutcome(bool Done, bool Unknown, string Summary, IReadOnlyList<string> Behind, string? Secret);
