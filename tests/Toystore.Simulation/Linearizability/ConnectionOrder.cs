namespace Toystore.Simulation.Linearizability;

/// <summary>The requests of a pipeline that must keep their order.</summary>
internal enum OrderScope
{
    /// <summary>Requests that share a key, which one of them may write.</summary>
    Key,

    /// <summary>Requests that share a hash tag.</summary>
    Slot,

    /// <summary>All requests.</summary>
    All,
}

/// <summary>
/// The order that a connection promises. In no scope does it hold among neighbouring plain reads and <c>SET</c>s of different keys.
/// </summary>
internal static class ConnectionOrder
{
    /// <summary>True if one call of a history must take effect before a later one, even if both were under way together.</summary>
    public static bool Holds(IReadOnlyList<Call> calls, int earlier, int later, OrderScope scope)
    {
        var connection = calls[earlier].Connection;
        if (earlier >= later || calls[later].Connection != connection)
        {
            return false;
        }

        var first = calls[earlier].Request;
        var second = calls[later].Request;
        if (scope == OrderScope.Key)
        {
            return first.WrittenKeys.Intersect(second.Keys).Any() || second.WrittenKeys.Intersect(first.Keys).Any();
        }

        var shared = GroupsOf(first).Intersect(GroupsOf(second));
        var jobs = calls.Take(earlier..(later + 1)).Where(call => call.Connection == connection && !call.Request.IsPlain);
        return first.Keys.Intersect(second.Keys).Any() || jobs.Any(job => GroupsOf(job.Request).Intersect(shared).Any());

        IEnumerable<string> GroupsOf(Request request) => request.Keys.Select(key => scope == OrderScope.All ? "" : TagOf(key));
    }

    /// <summary>Returns the hash tag of a key, or the key if it has none.</summary>
    public static string TagOf(string key) => key.Split('{', '}') is [_, var tag, _] ? tag : key;
}
