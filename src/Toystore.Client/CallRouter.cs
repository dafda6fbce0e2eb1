using System.Net;
using Toystore.Calls;
using Toystore.Core.Placement;

namespace Toystore.Client;

/// <summary>The meaning of an attempt's result for its call.</summary>
internal enum Verdict
{
    /// <summary>The node has dealt with the call, with or without success.</summary>
    Served,

    /// <summary>The node cannot serve calls now, and another one may.</summary>
    NodeTrouble,

    /// <summary>
    /// The node lacks the call's quorum, which a node on the other side of a partition may have. It has refused the call at once, which
    /// costs the cluster no work, or has answered a stale read.
    /// </summary>
    NoQuorum,

    /// <summary>The node has not done the call, and other nodes may well answer the same.</summary>
    Refused,
}

/// <summary>
/// Decides where a call goes, and tells a node's trouble from a call's (docs/protocols/calls.md, "Where a call goes"). A call tries the
/// leader and the owners of its key, then the listed nodes, then the other members: first those that are ready, then those that are
/// avoided, and never one that is silent. Safe to use from any thread.
/// </summary>
internal sealed class CallRouter : INodeEvents, IDisposable
{
    private const int BatchCalls = 64; // under way at one node; larger batches save little, so further calls go to the next owner

    private readonly Outage _readOutage = new();
    private readonly Outage _writeOutage = new(); // a node without a majority may still serve reads
    private uint _turn = uint.MaxValue;

    /// <summary>Creates a router that knows only the listed nodes.</summary>
    public CallRouter(ClientContext context)
    {
        Context = context;
        Budget = new RetryBudget(context);
        Lanes = new Lanes(context);
        Nodes = new KnownNodes(context.Options.Nodes, address => new NodeLink(address, context, this));
    }

    /// <summary>Raised when a node is left or none accepts a call, since the members may have changed.</summary>
    public event Action? Troubled;

    /// <summary>The parts that the whole client shares.</summary>
    public ClientContext Context { get; }

    /// <summary>The budget for second tries.</summary>
    public RetryBudget Budget { get; }

    /// <summary>The source of the numbers of writes.</summary>
    public Lanes Lanes { get; }

    /// <summary>The nodes to choose from.</summary>
    public KnownNodes Nodes { get; }

    /// <summary>Reports that a node has not answered an attempt in time, though it may answer probes.</summary>
    public static void NoteUnanswered(Attempt attempt)
    {
        attempt.Link.Drop(attempt.Carrier);
        attempt.Link.Monitor.Doubt();
    }

    /// <summary>Returns the best node for a call that is not among <paramref name="tried"/>; null if none is left.</summary>
    /// <param name="call">The call.</param>
    /// <param name="tried">The nodes to leave out.</param>
    /// <param name="wasRefused">True to take owners that the ring has as down before the nodes that are no owners.</param>
    public NodeLink? Choose(in Call call, List<NodeLink>? tried, bool wasRefused = false)
    {
        if (call.OnlyAt is { } only)
        {
            return Find([only], turn: 0, NodeState.Ready, tried) ?? Find([only], turn: 0, NodeState.Avoided, tried);
        }

        var owners = OwnersOf(call);
        if (owners.Leader is { } leader && GoesToLeader(call, leader, tried))
        {
            return leader;
        }

        if (call.Shared is { SuitsAnyOwner: true } && !call.MayBlock && FindPreferred(owners.Up, tried) is { } preferred)
        {
            return preferred;
        }

        var turn = Interlocked.Increment(ref _turn);
        foreach (var state in (ReadOnlySpan<NodeState>)[NodeState.Ready, NodeState.Avoided])
        {
            var node = Find(owners.Up, call.Kind == CallKind.Read ? turn : 0, state, tried)
                ?? Find(wasRefused ? owners.Down : [], turn: 0, state, tried)
                ?? Find(Nodes.Listed, turn, state, tried)
                ?? Find(call.IsForListedNode ? [] : Nodes.Discovered, turn, state, tried);
            if (node is not null)
            {
                return node;
            }
        }

        return null;
    }

    /// <summary>
    /// Returns another node for a call that is slow or was refused. With <paramref name="maySameNode"/>, the only address that the call has
    /// will do, since a load balancer may be behind it.
    /// </summary>
    public NodeLink? ChooseForSecondTry(in Call call, List<NodeLink> tried, bool maySameNode)
    {
        var other = Choose(call, tried, wasRefused: true);
        var mayRepeat = maySameNode && (call.Kind == CallKind.Read || CandidatesOf(call).Count == 1);
        return mayRepeat && other is not { Monitor.State: NodeState.Ready } ? Choose(call, tried: null) : other;
    }

    /// <summary>True if so many owners of a call's key lack its quorum that no side of a partition can have it.</summary>
    public bool HasNoMajority(in Call call, List<NodeLink> withoutQuorum)
    {
        var owners = call.Shared is SharedCall.Commands ? SlotOwners.Unknown : OwnersOf(call); // their key is only a guess
        var lacking = owners.Up.Concat(owners.Down).Count(withoutQuorum.Contains);
        return lacking > 1 && 2 * lacking >= owners.Count;
    }

    /// <summary>Judges the result of an attempt, and leaves its node if that is to blame.</summary>
    public Verdict Judge(Attempt attempt, Sent result, TimeSpan now)
    {
        var node = attempt.Link;
        switch (result)
        {
            case Sent.Lost { IsTooLarge: true }:
                return Verdict.Refused;
            case Sent.Unreached { IsSilent: true }:
                node.NoteSilence(attempt.Carrier);
                return Verdict.NodeTrouble;
            case Sent.Unreached(var reason):
                node.Leave(reason, attempt.Carrier);
                return Verdict.NodeTrouble;
            case Sent.Lost:
                node.Leave("a connection broke", attempt.Carrier);
                return Verdict.NodeTrouble;
            case Sent.Answered({ IsNodeTrouble: true } answer):
                node.Leave(answer.HealthText, attempt.Carrier);
                return Verdict.NodeTrouble;
            default:
                NoteAnswer(attempt, result, now);
                return LacksQuorum(result, now - attempt.Since) && CandidatesOf(attempt.Call).Count > 1 ? Verdict.NoQuorum
                    : result is Sent.Answered { Answer.IsRefusal: true } ? Verdict.Refused
                    : Verdict.Served;
        }
    }

    /// <summary>
    /// Notes that a call has tried every node that it may, and returns true if it should wait and try again. It waits until an outage has
    /// lasted a whole timeout. One that <paramref name="failsFast"/> waits only if nodes may be merely slow: all are silent, or one has
    /// just fallen silent.
    /// </summary>
    public bool NoteNoNode(in Call call, bool failsFast)
    {
        var candidates = CandidatesOf(call);
        candidates.ForEach(static node => node.Monitor.NoteNeeded());
        if (!IsAboutOneNode(call))
        {
            Troubled?.Invoke();
            if (OutageOf(call).Meet(Context.Now) >= Context.Options.Timeout)
            {
                return false;
            }
        }

        return !failsFast
            || (call.OnlyAt is null && candidates.TrueForAll(static node => node.Monitor.State == NodeState.Silent))
            || candidates.Exists(static node => node.Monitor.HasJustFallenSilent);
    }

    /// <summary>Returns the nodes that a call could go to if they were not silent.</summary>
    public IEnumerable<NodeLink> SilentNodes(in Call call) =>
        CandidatesOf(call).Where(static node => node.Monitor.State == NodeState.Silent);

    /// <inheritdoc/>
    public void Dispose() => Nodes.Dispose();

    /// <inheritdoc/>
    void INodeEvents.OnLeft() => Troubled?.Invoke();

    /// <inheritdoc/>
    /// <remarks>One cause often silences several nodes. Calls that met them one after the other would lose a second at each.</remarks>
    void INodeEvents.OnSilent() => Nodes.All.ForEach(static node => node.Verify());

    /// <inheritdoc/>
    void INodeEvents.OnFit()
    {
        _readOutage.End();
        _writeOutage.End();
    }

    // Calls at one owner join the same batches, which costs the cluster far less than a share of them at each owner.
    private static NodeLink? FindPreferred(NodeLink[] owners, List<NodeLink>? tried)
    {
        NodeLink? preferred = null;
        foreach (var owner in owners)
        {
            if (Suits(owner, NodeState.Ready, tried) && owner.Rank > (preferred?.Rank ?? -1) && owner.Sharing.HasFewerCallsThan(BatchCalls))
            {
                preferred = owner;
            }
        }

        return preferred;
    }

    private static NodeLink? Find(ReadOnlySpan<NodeLink> nodes, uint turn, NodeState state, List<NodeLink>? tried)
    {
        for (var index = 0u; index < nodes.Length; index++)
        {
            var node = nodes[(int)((turn + index) % (uint)nodes.Length)];
            if (Suits(node, state, tried))
            {
                return node;
            }
        }

        return null;
    }

    private static bool Suits(NodeLink node, NodeState state, List<NodeLink>? tried) =>
        node.Monitor.Consider() == state && tried?.Contains(node) != true;

    private static bool IsAboutOneNode(in Call call) => call.OnlyAt is not null || call.IsForListedNode;

    private static bool LacksQuorum(Sent result, TimeSpan took) =>
        Replies.IsStale(result) || (result is Sent.Answered({ IsRefusal: true, Problem.Name: "unavailable" }) && took < RetryBudget.Quick);

    // Any other node would pass the call on to the leader.
    private bool GoesToLeader(in Call call, NodeLink leader, List<NodeLink>? tried) =>
        call.Shared
            is SharedCall.OnKey
                or SharedCall.Commands
                or SharedCall.Read { Options.R: null }
                or SharedCall.Write { Options: { DependsOnValue: true } or { Context: null, W: null } }
        && !call.MayBlock
        && !Nodes.IsLocal(call.Key)
        && Suits(leader, NodeState.Ready, tried)
        && leader.Sharing.HasFewerCallsThan(SharedCall.UnderwayMax);

    private SlotOwners OwnersOf(in Call call) => call.Key.Length > 0 ? Nodes.OwnersOf(Slot.Of(call.Key)) : SlotOwners.Unknown;

    private void NoteAnswer(Attempt attempt, Sent result, TimeSpan now)
    {
        var monitor = attempt.Link.Monitor;
        var answer = (result as Sent.Answered)?.Answer;
        monitor.NoteAnswer();
        if (!IsAboutOneNode(attempt.Call) && !attempt.Call.FailsFast)
        {
            OutageOf(attempt.Call).End();
        }

        if (answer is { IsOverloaded: true } || (now - attempt.Since >= RetryBudget.Slow && !attempt.Call.MayBlock))
        {
            Budget.NoteOverload();
        }

        // A node that drains closes its connections. After a stale read, another owner may have a majority.
        if (Replies.IsStale(result) || answer is { Headers.ConnectionClose: true, Status: not HttpStatusCode.RequestEntityTooLarge })
        {
            monitor.Doubt();
        }
        else if (answer is { IsRefusal: true, IsOverloaded: false })
        {
            monitor.Check();
        }
    }

    private Outage OutageOf(in Call call) => call.Kind == CallKind.Read ? _readOutage : _writeOutage;

    private List<NodeLink> CandidatesOf(in Call call) =>
        call switch
        {
            { OnlyAt: { } only } => [only],
            { IsForListedNode: true } => [.. Nodes.Listed],
            _ => Nodes.All,
        };
}
