using Toystore.Node.Access;

namespace Toystore.Server.Access;

/// <summary>
/// Audits the use of a node's token once there are users, with one line an hour for each address and protocol. Operators check these lines
/// before they remove the token, so connections and pages that stay open count, too. Safe to call from any thread.
/// </summary>
internal sealed class TokenNotes(NodeAccess? node, TimeProvider time)
{
    private const int NotedMax = 4096;
    private static readonly TimeSpan BetweenNotes = TimeSpan.FromHours(1);
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new(); // guards all fields below
    private readonly Dictionary<(object? Host, string Door), long> _noted = []; // when the last line was written
    private readonly HashSet<Stay> _open = [];
    private ITimer? _timer; // runs while any is open

    /// <summary>Notes a caller, if it has the token and a line is due.</summary>
    public void Note(Caller caller)
    {
        if (caller.Identity.IsToken && node is { Now.Section.IsEnforced: true } && caller.IsIn && IsDue(caller.Origin))
        {
            node.Audit.Add(caller.Entry("auth", "allowed"));
        }
    }

    /// <summary>Notes a caller that stays connected, until the result is disposed of. Null if the caller has no token.</summary>
    public IDisposable? Follow(Caller caller)
    {
        if (!caller.Identity.IsToken || node is null)
        {
            return null;
        }

        var stay = new Stay(this, caller);
        lock (_lock)
        {
            _open.Add(stay);
            if (_timer is null)
            {
                _timer = time.CreateTimer(static notes => ((TokenNotes)notes!).Look(), this, BetweenLooks, Timeout.InfiniteTimeSpan);
                node.Changed += Look;
            }
        }

        Note(caller);
        return stay;
    }

    private void Look()
    {
        Stay[] open;
        lock (_lock)
        {
            open = [.. _open];
            _timer?.Change(BetweenLooks, Timeout.InfiniteTimeSpan);
        }

        Array.ForEach(open, stay => Note(stay.Caller));
    }

    private void End(Stay stay)
    {
        lock (_lock)
        {
            if (_open.Remove(stay) && _open.Count == 0)
            {
                _timer!.Dispose();
                _timer = null;
                node!.Changed -= Look;
            }
        }
    }

    private bool IsDue(Origin origin)
    {
        lock (_lock)
        {
            if (_noted.TryGetValue((origin.Host, origin.Door), out var last) && time.GetElapsedTime(last) < BetweenNotes)
            {
                return false;
            }

            if (_noted.Count >= NotedMax)
            {
                _noted.Clear();
            }

            _noted[(origin.Host, origin.Door)] = time.GetTimestamp();
            return true;
        }
    }

    private sealed class Stay(TokenNotes notes, Caller caller) : IDisposable
    {
        public Caller Caller => caller;

        public void Dispose() => notes.End(this);
    }
}
