namespace Toystore.Commands;

/// <content>
/// The reply of <c>PUBLISH</c> in an operation. Its message leaves after the commit, so its receivers are counted before. That holds up the
/// operation until all members have answered, so it is done only for a script that uses the reply.
/// </content>
internal sealed partial class Keyspace
{
    private bool _isCounted;

    /// <summary>Runs a <c>PUBLISH</c> that replies with the number of its receivers, and not with 0.</summary>
    public Reply RunCounted(Words request)
    {
        _isCounted = true;
        try
        {
            return Run(request);
        }
        finally
        {
            _isCounted = false;
        }
    }

    /// <inheritdoc cref="QueryResults.ReceiversOf"/>
    public long ReceiversOf(ChannelName channel) => _isCounted ? Results.ReceiversOf(channel) : 0;

    /// <summary>Ends a run that has used a number of receivers which was not known. To be called when its commands have replied.</summary>
    /// <exception cref="QueryNeededException">The receivers have to be counted.</exception>
    public void RequireReceivers() => _results?.RequireReceivers();
}
