using System.Collections.Immutable;

namespace Toystore.Core.Agreement;

/// <summary>
/// A change to the newest decree, retried until it is chosen or the change itself declines: compare-and-set on top of
/// <see cref="Proposal"/>. If another proposer is faster, the change is applied to that proposer's decree.
/// </summary>
/// <remarks>
/// An attempt that failed may still have left its decree with an acceptor, and another proposer may get that decree chosen later. The
/// amendment notices if it is the newest decree or the one before. If more decrees came in between, it cannot tell. So a change must
/// recognise a decree that already contains it, and then return <see cref="Verdict.Settled"/>: "n7 is a member", not "one member more".
/// <para>
/// The amendment is done when a majority of the acceptors that the <i>new</i> decree names know that decree. The acceptors of the decree
/// before have accepted it, but the new decree may remove them, and they may then be switched off for good.
/// </para>
/// </remarks>
internal sealed class Amendment
{
    /// <summary>
    /// The limit of the first pause, doubled for each further one. A pause is random, from half its limit up to all of it.
    /// </summary>
    public static readonly TimeSpan PauseFirst = TimeSpan.FromMilliseconds(50);

    /// <summary>The highest limit of a pause.</summary>
    public static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(5);

    private readonly NodeId _self;
    private readonly SeedList? _seeds;
    private readonly Func<IReadOnlyList<AcceptorName>, Decree>? _first;
    private readonly Func<Decree, Verdict> _change;
    private readonly Random _random;
    private readonly HashSet<ulong> _proposed = [];
    private Decree? _newest;
    private Proposal? _attempt;
    private ulong _number;
    private int _failures;
    private bool _isOver;

    // Once the change is chosen: the acceptors of the newest decree that have not confirmed yet that they know it.
    private List<NodeId>? _untold;

    /// <summary>Creates a change to <paramref name="newest"/>, the newest decree known here, or to a newer one if there is one.</summary>
    public Amendment(NodeId self, Decree newest, Func<Decree, Verdict> change, Random random)
    {
        _self = self;
        _newest = newest;
        _change = change;
        _random = random;
    }

    /// <summary>
    /// Creates the founding of a cluster: done when there is a first decree, from this node or another seed. <paramref name="first"/> gets
    /// the seeds that answered, a majority, and returns the first decree; it may be called several times.
    /// </summary>
    public Amendment(NodeId self, SeedList seeds, Func<IReadOnlyList<AcceptorName>, Decree> first, Random random)
        : this(self, null!, _ => Verdict.Settled.Instance, random)
    {
        _seeds = seeds;
        _first = first;
    }

    /// <summary>Starts the first attempt.</summary>
    public AmendmentStep Begin() => Attempt([]);

    /// <summary>Handles an answer, also a late one to an earlier attempt.</summary>
    public AmendmentStep Heard(RegisterReply reply)
    {
        if (_untold is not null && reply is RegisterReply.Learned learned && learned.Epoch == _newest!.Epoch)
        {
            return Told(learned.Name);
        }

        if (_isOver || _attempt is null)
        {
            return reply is RegisterReply.Overtaken(_, var newest) ? Learned(newest) : Wait([]);
        }

        return After(_attempt.Heard(reply));
    }

    /// <summary>Handles a newer decree that this node has learned from any source.</summary>
    public AmendmentStep Learned(Decree decree) =>
        !_isOver && IsNews(decree)
            ? _untold is null
                ? GoOn(decree, [])
                : Tell(decree, [])
            : Wait([]);

    /// <summary>
    /// Handles a decree that this node has stored. After a forced one the change starts again, since the old acceptors never answer.
    /// </summary>
    public AmendmentStep Stored(Decree decree)
    {
        if (_isOver || _newest is null || decree.Epoch.Lineage == _newest.Epoch.Lineage || decree.Epoch.Number <= _newest.Epoch.Number)
        {
            return Learned(decree);
        }

        _untold = null;
        return GoOn(decree, []);
    }

    /// <summary>Returns the requests without an answer, to send them again.</summary>
    public AmendmentStep Again() =>
        Wait(
            _isOver ? []
            : _untold is not null ? Untold()
            : _attempt?.Again().Messages ?? []
        );

    /// <summary>Handles a timeout: ends the attempt; once the change is chosen, sends the unanswered messages again instead.</summary>
    public AmendmentStep TooLong() => _untold is not null || _attempt is null ? Again() : After(_attempt.Stop());

    /// <summary>Starts the next attempt, after a pause.</summary>
    public AmendmentStep Rested() => _isOver || _attempt is not null || _untold is not null ? Wait([]) : Attempt([]);

    private AmendmentStep Attempt(ImmutableArray<Outgoing> messages)
    {
        var ballot = new Ballot(_number + 1, _self, (ulong)_random.NextInt64(long.MinValue, long.MaxValue));
        _number = ballot.Number;
        if (_newest is null)
        {
            _attempt = new Proposal(_seeds!, _first!, ballot);
            return Asked(_attempt.Begin().Messages);
        }

        switch (_change(_newest))
        {
            case Verdict.Settled:
                return Tell(_newest, messages);
            case Verdict.Refuse(var reason):
                return End(new AmendmentNext.Refused(_newest, reason), messages);
            case Verdict.Propose(var next):
                _proposed.Add(next.Fingerprint);
                _attempt = new Proposal(_newest, next, ballot);
                return Asked([.. messages, .. _attempt.Begin().Messages]);
            case var other:
                throw new InvariantException($"an unknown verdict: {other}");
        }
    }

    private AmendmentStep After(ProposalStep step)
    {
        switch (step.Outcome)
        {
            case null:
                return Wait(step.Messages);
            case ProposalOutcome.Chosen(var decree):
                return GoOn(decree, step.Messages);
            case ProposalOutcome.Overtaken(var decree):
                return GoOn(decree, step.Messages);
            case ProposalOutcome.Beaten(var by):
                _number = Math.Max(_number, by.Number);
                return Rest([]);
            case ProposalOutcome.Undecided(var refusals):
                return Rest(refusals);
            default:
                throw new InvariantException($"an unknown outcome: {step.Outcome}");
        }
    }

    private AmendmentStep GoOn(Decree decree, ImmutableArray<Outgoing> messages)
    {
        if (_proposed.Contains(decree.Fingerprint) || _proposed.Contains(decree.Previous))
        {
            return Tell(decree, messages);
        }

        _newest = decree;
        _attempt = null;
        _number = 0;
        _failures = 0;
        _proposed.Clear();
        return Attempt(messages);
    }

    private AmendmentStep Tell(Decree decree, ImmutableArray<Outgoing> messages)
    {
        _newest = decree;
        _attempt = null;
        _untold = [.. decree.Acceptors.ToArray().Select(name => name.Node)];
        return Asked([.. messages, .. Untold().Where(message => !messages.Contains(message))]);
    }

    private AmendmentStep Told(AcceptorName name)
    {
        var needed = Instance.Majority(_newest!.Acceptors.Length);
        return _newest.Names(name) && _untold!.Remove(name.Node) && _newest.Acceptors.Length - _untold.Count == needed
            ? End(new AmendmentNext.Done(_newest), [])
            : Wait([]);
    }

    private ImmutableArray<Outgoing> Untold() => [.. _untold!.Select(node => new Outgoing(node, new RegisterRequest.Learn(_newest!)))];

    private AmendmentStep Rest(ImmutableArray<(NodeId Node, Refusal Reason)> refusals)
    {
        _attempt = null;
        var longest = Math.Min(PauseMax.Ticks, PauseFirst.Ticks << Math.Min(_failures++, 20));
        return new AmendmentStep([], new AmendmentNext.Pause(TimeSpan.FromTicks(_random.NextInt64(longest / 2, longest + 1)), refusals));
    }

    private AmendmentStep End(AmendmentNext how, ImmutableArray<Outgoing> messages)
    {
        _isOver = true;
        _attempt = null;
        _untold = null;
        return new AmendmentStep(messages, how);
    }

    private bool IsNews(Decree decree) => _newest is null ? decree.Origin == _seeds!.Fingerprint : decree.IsLaterThan(_newest);

    private static AmendmentStep Wait(ImmutableArray<Outgoing> messages) => new(messages, null);

    private static AmendmentStep Asked(ImmutableArray<Outgoing> messages) => new(messages, AmendmentNext.Answers.Instance);
}
