using Toystore.Node.Runtime;

namespace Toystore.Node.Rounds;

/// <summary>
/// Remembers for a second that a read had to be sent again, because the writes in its round were refused. Reads get rounds of their own
/// meanwhile, or a steady stream of such writes would fail every try. Safe to call from any thread.
/// </summary>
internal sealed class RefusedReads(TimeProvider time)
{
    private const long Never = long.MinValue;
    private static readonly TimeSpan RememberedFor = TimeSpan.FromSeconds(1);

    private long _until = Never;

    /// <summary>True if a read was refused within the last second.</summary>
    public bool AreRecent
    {
        get
        {
            var until = Volatile.Read(ref _until);
            return until != Never && time.GetTimestamp() < until;
        }
    }

    /// <summary>Notes a refused read.</summary>
    public void Note() => Volatile.Write(ref _until, Deadline.After(RememberedFor, time).Timestamp);
}
