using System.Net;

namespace Toystore.Client;

/// <summary>The problems that one call has met, from which follow its next node, its pause and its error.</summary>
/// <param name="whenDisposed">Wakes the call when the client is disposed of.</param>
internal sealed class CallHistory(CancellationTokenRegistration whenDisposed) : IDisposable
{
    private static readonly TimeSpan BackoffMax = TimeSpan.FromMilliseconds(200);

    private readonly Dictionary<NodeLink, Sent> _troubles = []; // the latest of each node
    private Sent? _stale;
    private Sent? _noQuorum;
    private TimeSpan _backoff = TimeSpan.FromMilliseconds(10);

    /// <summary>The nodes that have been tried since the last pause.</summary>
    public List<NodeLink> Tried { get; } = [];

    /// <summary>The time until which no attempt begins.</summary>
    public TimeSpan PausedUntil { get; set; }

    /// <summary>The first answer of a node that has refused the call without taking the blame; null if none has.</summary>
    public Sent? Refusal { get; private set; }

    /// <summary>The time of <see cref="Refusal"/>.</summary>
    public TimeSpan RefusedAt { get; private set; }

    /// <summary>The number of such answers.</summary>
    public int Refusals { get; private set; }

    /// <summary>The nodes that lack the call's quorum.</summary>
    public List<NodeLink> WithoutQuorum { get; } = [];

    /// <summary>The answer that the call settles for if no node serves it: a stale read, or else a refusal. Null if it has none.</summary>
    public Sent? Answer => _stale ?? Refusal ?? _noQuorum;

    /// <summary>The time at which a read settles for its stale answer; null if it has none.</summary>
    public TimeSpan? SettlesAt { get; private set; }

    /// <summary>The attempt that the budget has paid for; null if there was none.</summary>
    public SecondTry? SecondTry { get; set; }

    /// <summary>True if an attempt has failed, or its node has fallen silent.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>True if the refusal has asked the client to slow down.</summary>
    public bool IsOverloaded => Refusal is Sent.Answered { Answer.IsOverloaded: true };

    /// <summary>True if all nodes have failed for reasons that waiting does not fix.</summary>
    public bool IsHopeless =>
        _troubles.Count > 0 && _troubles.Values.All(static trouble => trouble is Sent.Unreached { IsPermanent: true });

    /// <summary>Notes an attempt that was not served.</summary>
    public void Note(Attempt attempt, Sent result, Verdict verdict, TimeSpan now)
    {
        // The first connection that breaks may only have been old, so its node gets another try without a pause.
        if (result is not Sent.Lost || HasFailed)
        {
            NoteStalled(attempt);
        }

        HasFailed = true;
        if (verdict == Verdict.NodeTrouble)
        {
            _troubles[attempt.Link] = result;
        }
        else if (verdict == Verdict.NoQuorum)
        {
            NoteNoQuorum(attempt.Link, result, now);
        }
        else if (Refusals++ == 0)
        {
            Refusal = result;
            RefusedAt = now;
        }
    }

    /// <summary>Notes that the call cannot count on an attempt.</summary>
    public void NoteStalled(Attempt attempt)
    {
        HasFailed = true;
        if (attempt.Since >= PausedUntil && !Tried.Contains(attempt.Link))
        {
            Tried.Add(attempt.Link);
        }
    }

    /// <summary>Pauses the call, each time for longer. After that it tries all nodes again.</summary>
    public void BackOff(TimeSpan now)
    {
        PausedUntil = now + _backoff;
        _backoff = TimeSpan.FromTicks(Math.Min(2 * _backoff.Ticks, BackoffMax.Ticks));
        Tried.Clear();
    }

    /// <summary>Returns the result of a call that gives up: a node's own explanation, or else what went wrong at each node.</summary>
    /// <param name="silent">The nodes that get no calls.</param>
    /// <param name="context">Tells a node's silence from that of DNS.</param>
    public Sent Failure(IEnumerable<NodeLink> silent, ClientContext context)
    {
        foreach (var node in silent)
        {
            _troubles.TryAdd(node, Sent.Unreached.Silent);
        }

        foreach (var node in _troubles.Keys.Where(node => context.Hosts.IsAwaited(node.Address.IdnHost)).ToList())
        {
            _troubles[node] = Sent.Unreached.Unresolved;
        }

        var troubles = _troubles.Values;
        return Answer
            ?? troubles.FirstOrDefault(static trouble => trouble is Sent.Answered { Answer.Status: not HttpStatusCode.BadGateway })
            ?? troubles.FirstOrDefault(static trouble => trouble is Sent.Answered or Sent.Lost)
            ?? ConnectionFailures.Summarize([.. _troubles.Select(static each => (each.Key.Address, (Sent.Unreached)each.Value))]);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        whenDisposed.Dispose();
        SecondTry?.Dispose();
    }

    private void NoteNoQuorum(NodeLink node, Sent result, TimeSpan now)
    {
        WithoutQuorum.Add(node);
        if (Replies.IsStale(result))
        {
            _stale ??= result;
            SettlesAt ??= now + RetryBudget.Slow;
        }
        else
        {
            _noQuorum ??= result;
        }
    }
}
