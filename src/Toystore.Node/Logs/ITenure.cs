using Toystore.Node.Runtime;

namespace Toystore.Node.Logs;

/// <summary>The work of this node in one term in which it leads. The log's loop makes all calls.</summary>
internal interface ITenure
{
    /// <summary>True if no operation is under way, no key is in memory, and the owners have all records.</summary>
    bool IsIdle { get; }

    /// <summary>Does what can be done now. Returns the time at which to call it again, even if nothing happens; null for never.</summary>
    Deadline? Work();

    /// <summary>Ends the work. Entries that were not confirmed may or may not be committed later.</summary>
    void End();
}
