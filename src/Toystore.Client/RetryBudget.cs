namespace Toystore.Client;

/// <summary>
/// Limits the second tries of calls that are only slow or refused to a tenth of all calls, with a reserve of ten. One that is served
/// quickly is refunded, unless the cluster has just shown that it is overloaded. Otherwise one node that refuses its third of the calls
/// would make most of them fail. Safe to use from any thread.
/// </summary>
internal sealed class RetryBudget(ClientContext context)
{
    /// <summary>The time after which a call is slow. A node that is silent has been found out by then.</summary>
    public static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(1100);

    /// <summary>The time within which a second try has to be served to be refunded.</summary>
    public static readonly TimeSpan Quick = TimeSpan.FromMilliseconds(500);

    private const int Price = 10; // of a second try, in calls
    private const int CreditMax = 10 * Price;

    private static readonly TimeSpan OverloadLasts = TimeSpan.FromSeconds(5);

    private int _credit = CreditMax;
    private int _underway;
    private long _overloadedUntil; // in ticks

    /// <summary>True if second tries are under way that may be refunded in a moment.</summary>
    public bool MayBeRefunded => Volatile.Read(ref _underway) > 0 && !IsOverloaded;

    /// <summary>The time after which a call that got no second try should ask again.</summary>
    public TimeSpan Pause => TimeSpan.FromMilliseconds(MayBeRefunded ? 10 : 250);

    private bool IsOverloaded => context.Now.Ticks < Volatile.Read(ref _overloadedUntil);

    /// <summary>Notes a new call.</summary>
    public void NoteCall() => Add(1);

    /// <summary>Notes that a node has answered slowly, not in time, or that it is overloaded.</summary>
    public void NoteOverload() => Volatile.Write(ref _overloadedUntil, (context.Now + OverloadLasts).Ticks);

    /// <summary>Pays for a second try, for which <see cref="End"/> has to be called. Returns false if the budget is used up.</summary>
    public bool TryTake()
    {
        for (var credit = Volatile.Read(ref _credit); credit >= Price; credit = Volatile.Read(ref _credit))
        {
            if (Interlocked.CompareExchange(ref _credit, credit - Price, credit) == credit)
            {
                Interlocked.Increment(ref _underway);
                return true;
            }
        }

        return false;
    }

    /// <summary>Refunds a second try that was served quickly. Returns false if the cluster is overloaded.</summary>
    public bool TryRefund()
    {
        if (IsOverloaded)
        {
            return false;
        }

        Add(Price);
        return true;
    }

    /// <summary>Notes that a second try has ended.</summary>
    public void End() => Interlocked.Decrement(ref _underway);

    private void Add(int amount)
    {
        for (var credit = Volatile.Read(ref _credit); credit < CreditMax; credit = Volatile.Read(ref _credit))
        {
            if (Interlocked.CompareExchange(ref _credit, Math.Min(credit + amount, CreditMax), credit) == credit)
            {
                return;
            }
        }
    }
}

/// <summary>An attempt that a <see cref="RetryBudget"/> has paid for.</summary>
internal sealed class SecondTry(RetryBudget budget, Attempt attempt) : IDisposable
{
    private Attempt _attempt = attempt;

    /// <summary>Follows the second try if it was sent again to the same node, in another form.</summary>
    public void GoOnWith(Attempt ended, Attempt next)
    {
        if (_attempt == ended)
        {
            _attempt = next;
        }
    }

    /// <summary>Refunds the second try if it is the attempt that has been served, and that was quick. Returns true if so.</summary>
    public bool RefundIfQuick(Attempt served, TimeSpan now) =>
        served == _attempt && now - served.Since < RetryBudget.Quick && budget.TryRefund();

    /// <inheritdoc/>
    public void Dispose() => budget.End();
}
