using Toystore.Core.Membership;

namespace Toystore.Node.Membership;

/// <summary>Reports the state and the figures of membership, for metrics and for operators.</summary>
internal sealed partial class MembershipLoop
{
    private readonly MembershipTally _tally = new();
    private readonly MembershipMetrics? _metrics;

    /// <summary>Returns how long this node has held a verdict.</summary>
    public TimeSpan Lasting(MemberVerdict verdict) => _time.GetElapsedTime(verdict.Since);

    /// <summary>Reads the figures under the lock of the loop; returns <paramref name="before"/> if the loop has not begun.</summary>
    public T Read<T>(Func<MembershipFigures, T> read, T before)
    {
        lock (_gate)
        {
            return _swim is { } swim ? read(new MembershipFigures(swim.View, swim.LocalHealth + 1, swim.Counts, _tally)) : before;
        }
    }

    /// <summary>Reads a list of figures; empty if the loop has not begun.</summary>
    public IEnumerable<T> Read<T>(Func<MembershipFigures, IEnumerable<T>> read) => Read(read, []);

    /// <summary>Returns this node's own state and the members that it does not see as alive; null before the loop has begun.</summary>
    public NodeMembership? Status()
    {
        lock (_gate)
        {
            if (_swim is not { } swim)
            {
                return null;
            }

            var now = Now;
            var doubts = swim
                .View.Members.Where(member => member.State != MemberState.Alive && member.Node != swim.Self && _places.Has(member.Node))
                .Select(member => new MemberDoubt(
                    member.Node.ToString(),
                    NameOf(member.State),
                    member.Incarnation.ToString(),
                    Math.Max(0, (now - member.Since).TotalSeconds),
                    member.By.Value == 0 ? null : member.By.ToString()
                ));
            var unknown = _places
                .Endpoints.Keys.Where(node => swim.View.Members.All(member => member.Node != node))
                .Select(node => new MemberDoubt(node.ToString(), "unknown", null, 0, null));
            return new NodeMembership(
                swim.Incarnation.ToString(),
                swim.LocalHealth + 1,
                [.. doubts.Concat(unknown).OrderBy(doubt => doubt.Id, StringComparer.Ordinal)]
            );
        }
    }

    /// <summary>Returns the name of a state as operators read it.</summary>
    public static string NameOf(MemberState state) =>
        state switch
        {
            MemberState.Alive => "alive",
            MemberState.Suspect => "suspect",
            MemberState.Dead => "dead",
            MemberState.Left => "left",
            _ => throw new Core.InvariantException($"no such state: {state}"),
        };
}
