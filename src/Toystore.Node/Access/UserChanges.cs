using System.Security.Cryptography;
using Toystore.Core.Access;
using Toystore.Core.Placement;
using Toystore.Node.Changes;

namespace Toystore.Node.Access;

/// <summary>
/// Gets the cluster to agree on changes of users, which are stored in the topology. Each order (a list of changes) is applied to the newest
/// topology, so concurrent operators lose nothing. Orders that wait together become one new topology, and consecutive such topologies share
/// one entry in the history, which names no user.
/// </summary>
internal sealed class UserChanges(TopologyAgreement agreement, TimeProvider time)
{
    /// <summary>The advice on how a cluster with users is opened to clients that do not log in.</summary>
    public const string WayBack =
        "To let everybody in without a login, run `ACL SETUSER default on nopass +%admin`, or `toystore user set default on nopass +%admin`.";

    private const int WaitingMax = 1024;
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(10);
    private static readonly Right SetUser = Rights.Of("acl|setuser");

    private readonly Lock _lock = new(); // guards the two fields below
    private List<Waiting> _waiting = [];
    private bool _isWorking;

    /// <summary>
    /// Applies an order to a topology's users and roles, and returns the result. Pure, except that it may draw a new session key.
    /// </summary>
    /// <exception cref="RuleException">The order is invalid, or is refused.</exception>
    public static AccessSection Apply(Topology topology, AccessSection access, ReadyOrder order)
    {
        var next = access;
        foreach (var change in order.Changes)
        {
            RequirePresence(next, change, order);
            next = change.Rules is null
                ? next.Remove(change.Name, change.Role)
                : next.Set(change.Name, change.Role, change.Rules, order.Birth);
        }

        // Before the first user any certificate may do everything. Neither keeping that nor locking those clients out is a safe guess.
        if (!access.IsEnforced && next.IsEnforced && order.HasAuthority && next.Find(User.Certificate) is null)
        {
            throw new RuleException(
                "Every client with a certificate from --client-ca has all rights so far. Say first what those without a user of their own may do, as the user 'certificate': `toystore user set certificate on +%admin` changes nothing for them, `on +%writer '~*'` leaves them the data, and `off` refuses them."
            );
        }

        if (order.LogOuts is var (sessions, now) && next.Key is { } key)
        {
            next = next.With(key.WithLoggedOut(sessions, now));
        }

        if (order.NeedsKey(access.Key) || (access.Key is null && next != access) || HasTooManyLogOuts(next))
        {
            var bytes = RandomNumberGenerator.GetBytes(AccessSection.SessionKeyBytes);
            next = next.With(new SessionKey(bytes, topology.Epoch.Number + 1, order.IsPrivate || access.Key?.IsPrivate == true));
        }

        if (next.Encode().Length > AccessSection.BytesMax)
        {
            throw new RuleException(
                $"Users and roles can take at most {AccessSection.BytesMax >> 10} KiB in total. Remove some, or move shared rules into a role."
            );
        }

        var needsAdmin = order.Changes.Count > 0 && !order.Force && !order.HasToken && next.IsEnforced;
        return !needsAdmin || HasAdmin(next, order.HasAuthority)
            ? next
            : throw new RuleException(
                "Nobody could change users afterwards: no user who can log in would have the right acl|setuser, and no member that answers has a token. Add an admin first (`toystore user add NAME --role admin`), or use --force. "
                    + (
                        access.IsEnforced
                            ? $"Removing users does not reopen a cluster. {WayBack}"
                            : $"The first user makes all clients log in. {WayBack}"
                    )
            );
    }

    /// <summary>True if a user can log in and change users.</summary>
    public static bool HasAdmin(AccessSection access, bool hasAuthority) =>
        access.Users.Any(user => user.CanLogIn(hasAuthority) && access.PermitOf(user).May(SetUser));

    /// <summary>Queues an order, and returns its outcome once the cluster has agreed on it or the attempt has failed.</summary>
    public Task<OrderOutcome> ChangeAsync(ReadyOrder order)
    {
        var waiting = new Waiting(order);
        lock (_lock)
        {
            if (_waiting.Count >= WaitingMax)
            {
                return Task.FromResult(new OrderOutcome("Too many changes are in progress. Try again in a moment."));
            }

            _waiting.Add(waiting);
            if (_isWorking)
            {
                return waiting.Task;
            }

            _isWorking = true;
        }

        _ = WorkAsync();
        return waiting.Task;
    }

    // A new key needs no list, so a log-out never fails for lack of space, and never keeps a user from being added.
    private static bool HasTooManyLogOuts(AccessSection access) =>
        access.Key?.LoggedOut.Count is > SessionKey.LoggedOutMax
        || (access.Key?.LoggedOut.Count > 0 && access.Encode().Length > AccessSection.BytesMax);

    private static void RequirePresence(AccessSection access, UserChange change, ReadyOrder order)
    {
        // User.Birth is a random number of the order that created the user. If it is this order's, an earlier attempt created the user,
        // which is no conflict.
        var present = (change.Role ? access.Roles : access.Users).FirstOrDefault(user => user.Name == change.Name);
        if (change.New == true && present is not null && present.Birth != order.Birth)
        {
            throw new RuleException($"{change.Name} already exists. Change it with `toystore user set`, or choose another name.");
        }

        if (change.New == false && present is null)
        {
            throw new RuleException($"There is no {(change.Role ? "role" : "user")} {change.Name}: see `toystore user list`.");
        }
    }

    private static TopologyVerdict Judge(Topology topology, List<Waiting> all)
    {
        var access = topology.Access;
        foreach (var each in all)
        {
            try
            {
                access = Apply(topology, access, each.Order);
                each.Problem = null;
                each.WasProposed = true;
            }
            catch (RuleException problem)
            {
                each.Problem = each.WasProposed
                    ? $"{problem.Message} Somebody else changed users at the same time, and this change may already have been applied. Check the user."
                    : problem.Message;
            }
        }

        return access.Encode().AsSpan().SequenceEqual(topology.Access.Encode())
            ? TopologyVerdict.Settled.Instance
            : new TopologyVerdict.Next(topology.With(access)) { IsProgress = true };
    }

    private async Task WorkAsync()
    {
        while (Take() is { Count: > 0 } all)
        {
            using var limit = new CancellationTokenSource(WaitTimeout, time);
            try
            {
                var outcome = await agreement.ChangeAsync("Users were changed.", edition => Judge(edition.Topology, all), limit.Token);
                foreach (var each in all)
                {
                    var problem = outcome.Problem ?? each.Problem;
                    each.SetResult(
                        new OrderOutcome(problem, problem is not null && each.WasProposed, outcome.Newest?.Topology.Epoch ?? default)
                    );
                }
            }
            catch (OperationCanceledException)
            {
                const string Unknown =
                    "A majority of the acceptors does not answer, so the change may or may not be applied. `toystore topology show` lists who is down. Try again when they are back.";
                all.ForEach(each => each.SetResult(new OrderOutcome(Unknown, IsUnknown: true)));
            }
            catch (Exception mistake)
            {
                all.ForEach(each => each.TrySetException(mistake));
            }
        }
    }

    private List<Waiting> Take()
    {
        lock (_lock)
        {
            var all = _waiting;
            _waiting = [];
            _isWorking = all.Count > 0;
            return all;
        }
    }

    private sealed class Waiting(ReadyOrder order) : TaskCompletionSource<OrderOutcome>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public ReadyOrder Order => order;

        public string? Problem { get; set; }

        public bool WasProposed { get; set; }
    }
}

/// <summary>The outcome of a <see cref="ReadyOrder"/>.</summary>
/// <param name="Problem">The reason why the changes are not known to be made; null if they are.</param>
/// <param name="IsUnknown">True if they were proposed, and may be made in spite of the problem.</param>
/// <param name="Epoch">The epoch that has the changes.</param>
internal readonly record struct OrderOutcome(string? Problem, bool IsUnknown = false, Epoch Epoch = default);

/// <summary>An order whose passwords are hashed, with what is known of the members.</summary>
/// <param name="Changes">The changes.</param>
/// <param name="Birth">The <see cref="User.Birth"/> of the users that it creates, or whose sessions it ends.</param>
internal sealed record ReadyOrder(IReadOnlyList<UserChange> Changes, ulong Birth)
{
    /// <summary>True to make the changes even if nobody could change users afterwards.</summary>
    public bool Force { get; init; }

    /// <summary>True if some member is known to have a token.</summary>
    public bool HasToken { get; init; }

    /// <summary>True if some member is known to have an authority for clients.</summary>
    public bool HasAuthority { get; init; }

    /// <summary>True if all members are known to require TLS.</summary>
    public bool IsPrivate { get; init; }

    /// <summary>The sessions whose browsers have logged out, and the time of the order; null if there are none.</summary>
    public (IReadOnlyCollection<SessionId> Sessions, DateTimeOffset Now)? LogOuts { get; init; }

    /// <summary>The function that returns true if a session key has to be replaced.</summary>
    public Func<SessionKey?, bool> NeedsKey { get; init; } = static _ => false;
}
