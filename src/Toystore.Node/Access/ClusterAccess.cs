using System.Security.Cryptography;
using System.Text;
using Toystore.Core;
using Toystore.Core.Access;
using Toystore.Core.Placement;
using Toystore.Node.Changes;
using Toystore.Node.Peers.Messages;
using Toystore.Queues;

namespace Toystore.Node.Access;

/// <summary>The operators' interface to users and audit logs. It checks no rights; the endpoints do that.</summary>
/// <param name="agreement">The part of this node that has the topology.</param>
/// <param name="changes">The part that gets the cluster to agree on changes of users.</param>
/// <param name="members">The other members.</param>
/// <param name="access">This node's users and audit log.</param>
/// <param name="time">The clock.</param>
internal sealed class ClusterAccess(
    TopologyAgreement agreement,
    UserChanges changes,
    AccessCalls members,
    NodeAccess access,
    TimeProvider time
) : IClusterAccess
{
    private const int PasswordsMax = 32; // in one order; each takes 0.1 s
    private static readonly TimeSpan SpreadTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LogOutTimeout = TimeSpan.FromSeconds(3);
    private static readonly AuditEntry Application = new("application", "", "node", "", "");

    /// <summary>True if a change has a password in the clear, which must not cross a network that others can read.</summary>
    public static bool HasPassword(UserChange change) => change.Rules?.Any(IsPassword) == true;

    /// <inheritdoc/>
    public async ValueTask<UsersReport> UsersAsync(CancellationToken cancellationToken = default)
    {
        var section = access.Now.Section;
        var all = await members.AskAllAsync(PeerRequest.AskAccess.Standing, cancellationToken);
        return new UsersReport(
            section.IsEnforced,
            [.. section.Users.Select(StatusOf)],
            [.. section.Roles.Select(StatusOf)],
            IdsOf(all, static standing => standing is { TakesToken: true }),
            IdsOf(all, static standing => standing is null)
        );

        static UserStatus StatusOf(User user) => new(user.Name, [.. user.Flags], user.Secrets, [.. user.RightRules]);
    }

    /// <inheritdoc/>
    public ValueTask<UserChangeReport> ChangeUsersAsync(UserOrder order, CancellationToken cancellationToken = default) =>
        ChangeUsersAsync(order, Application, waits: true, cancellationToken);

    /// <summary>Changes users, with lines in the audit log before and after.</summary>
    /// <param name="order">The order.</param>
    /// <param name="by">An entry that says who orders it.</param>
    /// <param name="waits">True to wait for the other members to hear of it. They are told in any case.</param>
    /// <param name="cancellationToken">Ends the wait, until the order is proposed.</param>
    public async ValueTask<UserChangeReport> ChangeUsersAsync(
        UserOrder order,
        AuditEntry by,
        bool waits,
        CancellationToken cancellationToken
    )
    {
        if (agreement.Departure is not null || agreement.Edition is not { Topology: { } topology })
        {
            return new UserChangeReport(false, agreement.Departure ?? agreement.Problem ?? "The node is starting.", []);
        }

        if (agreement.RefusalBeforeRaise is { } tooEarly)
        {
            return new UserChangeReport(false, tooEarly, []);
        }

        ReadyOrder ready;
        AccessSection planned;
        try
        {
            ready = await PrepareOrderAsync(order, topology, cancellationToken);
            planned = UserChanges.Apply(topology, topology.Access, ready);
        }
        catch (RuleException wrong)
        {
            return new UserChangeReport(false, wrong.Message, []);
        }

        // The audit lines show the resulting rights, never the words of the order, which could include a mistyped password.
        var lines = order.Changes.Select(change => LineOf(change, topology.Access, planned, by)).ToList();
        lines.AddRange(order.EndSessions ? [by with { Command = "acl|setuser", Detail = "all sessions of browsers end" }] : []);
        var areKept = !(await Task.WhenAll(lines.Select(line => access.Audit.KeepAsync(line with { Outcome = "ordered" })))).Contains(
            false
        );
        var isRefusedByAudit =
            !areKept && access.Audit.IsStrict && order.Changes.Any(static change => change.Rules is not (null or ["off"]));
        var (problem, isUnknown, epoch) = isRefusedByAudit
            ? new OrderOutcome("The audit log cannot be written, so users can only be removed or disabled. Check this node's disk.")
            : await changes.ChangeAsync(
                // A removal must not require that the user exists, because a retry would find the user gone.
                ready with
                {
                    Changes = [.. ready.Changes.Select(static change => change.Rules is null ? change with { New = null } : change)],
                }
            );
        var outcome =
            problem is null ? "done"
            : isUnknown ? "unknown"
            : "failed";
        lines.ForEach(line => access.Audit.Add(line with { Outcome = outcome }));
        if (problem is not null)
        {
            return new UserChangeReport(false, problem, []) { Unknown = isUnknown };
        }

        var spreading = SpreadAsync(epoch);
        List<string> behind = waits ? await spreading : [];
        var done = Described(order, topology.Access, planned);
        var locksOut = !topology.Access.IsEnforced && planned.IsEnforced && planned.Find(User.Default) is null;
        done += locksOut && !ready.HasToken && !ready.HasAuthority ? $" All clients have to log in now. {UserChanges.WayBack}" : "";
        return new UserChangeReport(true, Summary(done, behind, areKept), behind);
    }

    /// <summary>
    /// Ends a browser's session on all members. Returns false if the cluster has not agreed in time: the session has then ended on this
    /// node, which keeps trying. It cannot be cancelled, since a browser that goes away must still be logged out.
    /// </summary>
    public async Task<bool> LogOutAsync(SessionId session)
    {
        var agreeing = AgreeAsync();
        await agreeing.EndsWithinAsync(LogOutTimeout, time);
        var outcome = agreeing.IsCompletedSuccessfully ? await agreeing : default(OrderOutcome?);
        if (outcome is { Problem: null, Epoch: var epoch })
        {
            await SpreadAsync(epoch);
        }

        if (access.Now.Section.Key?.LoggedOut.Contains(session) != true)
        {
            access.NoteLoggedOut(session);
        }

        return outcome is { Problem: null };

        // Given the order's own task, WhenAny would continue on the thread pool, outside a simulation.
        async Task<OrderOutcome> AgreeAsync() =>
            await changes.ChangeAsync(new ReadyOrder([], 0) { LogOuts = ([session], time.GetUtcNow()) });
    }

    /// <inheritdoc/>
    public ValueTask<RightReport> MayAsync(string user, string right, string? key = null, CancellationToken cancellationToken = default)
    {
        var section = access.Now.Section;
        if (section.Find(user) is not { } found || Rights.Find(right) is not { } wanted)
        {
            var unknown = Rights.Find(right) is null ? $"right '{right}': name a command, like get or client|list" : $"user {user}";
            return new(new RightReport(false, $"There is no {unknown}."));
        }

        var permit = section.PermitOf(found);
        var bytes = Encoding.UTF8.GetBytes(key ?? "");
        var reason =
            !permit.May(wanted) ? $"no rule gives the right {wanted}"
            : wanted.Name is "flushall" && !permit.MayAll(wanted, KeyUse.Write) ? "that needs the pattern ~* in all databases"
            : wanted.Name is "flushdb" && !permit.MayAll(wanted, KeyUse.Write, database: 0) ? "that needs the pattern ~* in database 0"
            : key is null ? null
            : wanted.Channels != ChannelUse.None
                ? permit.MayUseChannel(wanted, bytes) ? null
                    : "no channel pattern allows it"
            : permit.May(wanted, bytes, wanted.First) ? null
            : permit.MayIn(wanted, database: 0) ? "no key pattern allows it"
            : "the rules exclude database 0";
        var action = key is null ? wanted.Name : $"{wanted} {key}";
        return new(
            reason is not null ? new RightReport(false, $"No, {user} may not {action}: {reason}.")
            : found.IsOn ? new RightReport(true, $"Yes, {user} may {action}.")
            : new RightReport(false, $"No: the rules let {user} {action}, but the user is disabled.")
        );
    }

    /// <inheritdoc/>
    public async ValueTask<AuditReport> AuditAsync(AuditQuery query, CancellationToken cancellationToken = default)
    {
        var limit = Math.Clamp(query.Limit, 1, AuditQuery.LimitMax);
        var question = new PeerRequest.AskAccess(limit, query.Last ?? TimeSpan.MaxValue, query.User ?? "");
        var all = await members.AskAllAsync(question, cancellationToken);
        return new AuditReport(
            [.. all.SelectMany(static member => member.Standing?.Entries ?? []).OrderBy(static entry => entry.Time).TakeLast(limit)],
            IdsOf(all, static standing => standing is not { IsIncomplete: false })
        );
    }

    private static bool IsPassword(string rule) => rule is ['>' or '<', ..];

    private static List<string> IdsOf(IEnumerable<(NodeId Node, AccessStanding? Standing)> all, Func<AccessStanding?, bool> wanted) =>
        [.. all.Where(member => wanted(member.Standing)).Select(static member => member.Node.ToString())];

    private static User? Find(AccessSection section, UserChange change) =>
        (change.Role ? section.Roles : section.Users).FirstOrDefault(user => user.Name == change.Name);

    private static AuditEntry LineOf(UserChange change, AccessSection before, AccessSection after, AuditEntry by)
    {
        var kind = change.Role ? "role" : "user";
        var old = Find(before, change);
        var user = Find(after, change);
        var secrets =
            (user?.Secrets ?? []).SequenceEqual(old?.Secrets ?? []) ? ""
            : old is not null ? ", with other secrets"
            : user!.Secrets.Count == 1 ? ", with a secret"
            : ", with secrets";
        return by with
        {
            Command = change.Rules is null ? "acl|deluser" : "acl|setuser",
            Detail = user is null
                ? $"{kind} {old?.Name ?? "?"}"
                : $"{kind} {user.Name} {string.Join(' ', [.. user.Flags, .. user.RightRules])}{secrets}",
        };
    }

    private static string Described(UserOrder order, AccessSection before, AccessSection after) =>
        order.Changes switch
        {
            [] => "All browser sessions have ended.",
            [{ Rules: null } one] => Find(before, one) is null ? $"There was no {one.Name}." : $"{one.Name} is removed.",
            [var one] when Find(before, one) is { } old => old.ToLine() == Find(after, one)?.ToLine()
                ? $"{one.Name} is unchanged: these rules have no effect."
                : $"{one.Name} is changed.",
            [var one] => $"{one.Name} is added.",
            var many => $"{many.Count} changes are made.",
        };

    private static string Summary(string what, List<string> behind, bool isAudited)
    {
        var nodes = string.Join(", ", behind);
        var isOne = behind.Count == 1;
        return what
            + (
                behind.Count == 0
                    ? ""
                    : $" {nodes} {(isOne ? "has" : "have")} not heard of it yet: until then, the earlier users and rights hold there."
            )
            + (isAudited ? "" : " The audit log cannot be written: the entry is queued in memory.");
    }

    private async Task<ReadyOrder> PrepareOrderAsync(UserOrder order, Topology topology, CancellationToken cancellationToken)
    {
        if (order.Changes.Sum(static change => change.Rules?.Count(IsPassword) ?? 0) > PasswordsMax)
        {
            throw new RuleException($"A request can have at most {PasswordsMax} passwords. Split it, or send their hashes.");
        }

        var hashed = new List<UserChange>();
        foreach (var change in order.Changes)
        {
            hashed.Add(change.Rules is null ? change : change with { Rules = await HashPasswordsAsync(change, topology) });
        }

        var ready = new ReadyOrder(hashed, BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))))
        {
            Force = true,
            HasToken = access.TakesToken,
            HasAuthority = access.TakesCertificates,
            NeedsKey = key => order.EndSessions && key?.Since <= topology.Epoch.Number,
        };

        // Ask the other members for their tokens and authorities only for the first user, or if no admin would be left. Otherwise a silent
        // member would delay every change by a second.
        if (!topology.Access.IsEnforced || !UserChanges.HasAdmin(UserChanges.Apply(topology, topology.Access, ready), ready.HasAuthority))
        {
            var all = await members.AskAllAsync(PeerRequest.AskAccess.Standing, cancellationToken);
            ready = ready with
            {
                HasToken = all.Any(static member => member.Standing is { TakesToken: true }),
                HasAuthority = all.Any(static member => member.Standing is { TakesCertificates: true }),
            };
        }

        return ready with
        {
            Force = order.Force,
        };
    }

    // Replaces the passwords in a change's rules by their hashes. A password to be removed may be stored as a quick hash, if it came from
    // the file of a Redis server.
    private static async Task<List<string>> HashPasswordsAsync(UserChange change, Topology topology)
    {
        var rules = new List<string>();
        var known = topology.Access.Find(change.Name)?.Secrets ?? [];
        foreach (var rule in User.Joined(change.Rules!))
        {
            if (!IsPassword(rule))
            {
                rules.Add(rule);
                continue;
            }

            var quick = SecretHashes.Quick(Encoding.UTF8.GetBytes(rule[1..]));
            var hash =
                rule[0] == '<' && (known.Contains(quick) || rules.Contains(quick))
                    ? quick
                    : await SecretCheck.HashAsync(topology.ClusterId, change.Name, rule[1..]);
            rules.Add(rule[0] == '>' ? hash : $"!{hash.TrimStart('#')}");
        }

        return rules;
    }

    // Spreads a new topology by polling the members: the question names the epoch, which makes them fetch it. Returns the members that do
    // not have it in time.
    private async Task<List<string>> SpreadAsync(Epoch epoch)
    {
        var began = time.GetTimestamp();
        var all = await members.AskAllAsync(PeerRequest.AskAccess.Standing, CancellationToken.None);
        while (all.Any(member => member.Standing?.HasReached(epoch) == false) && time.GetElapsedTime(began) < SpreadTimeout)
        {
            await Task.Delay(SpreadTimeout / 20, time);
            var again = all.Where(member => member.Standing?.HasReached(epoch) == false).Select(static member => member.Node).ToList();
            all =
            [
                .. all.Where(member => !again.Contains(member.Node)),
                .. await members.AskAsync(again, PeerRequest.AskAccess.Standing, default),
            ];
        }

        return IdsOf(all, standing => standing?.HasReached(epoch) != true);
    }
}
