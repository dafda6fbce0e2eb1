using Toystore.Core.Bytes;
using Toystore.Core.Logs;

namespace Toystore.Core.Placement;

/// <summary>
/// A log beside the main one, under <c>order slot</c> (docs/protocols/loans.md). An owner set votes in it, and it runs the slots that one
/// member of that set owns first.
/// </summary>
/// <param name="Id">The name.</param>
/// <param name="Leader">The voter that leads whenever it can.</param>
/// <param name="Electorate">The voters. They change only when one is removed from the cluster; otherwise the log is replaced.</param>
/// <param name="IsEnding">True if it only has to give its slots back.</param>
internal sealed record SetLog(LogId Id, NodeId Leader, Electorate Electorate, bool IsEnding = false)
{
    /// <summary>Reads what <see cref="Write"/> has written.</summary>
    public static SetLog Read(ref ByteReader from)
    {
        var log = new SetLog(new LogId(from.Number()), new NodeId(from.U64()), from.Electorate()!, from.Bool());
        from.Require(!log.Id.IsMain);
        return log;
    }

    /// <summary>Writes the log's entry in the topology.</summary>
    public void Write(ByteWriter to)
    {
        to.Number(Id.Value);
        to.U64(Leader.Value);
        to.Electorate(Electorate);
        to.Bool(IsEnding);
    }
}
