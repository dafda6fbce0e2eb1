namespace Toystore.Node.Jobs;

/// <summary>
/// The extent to which a job is ordered with all other commands. Its sender decides, and sends the decision along. So the sender and the
/// leader agree on what a receipt covers, even while the cluster's settings change.
/// </summary>
internal enum JobOrder : byte
{
    /// <summary>Only atomic operations need a ballot: for a node's own jobs, and for writes that have to use a stand-in.</summary>
    None,

    /// <summary>The job runs under its slot's ballot, unless it is sent as a fallback.</summary>
    Slot,

    /// <summary>As <see cref="Slot"/>, and the hub runs the job if it uses several slots.</summary>
    All,
}
