namespace Toystore.Commands;

/// <content>The reply of <c>PUBLISH</c> in a job. Its message leaves after the commit, so its receivers are counted before.</content>
internal sealed partial class Keyspace
{
    private bool _isUncounted;

    /// <summary>Runs a <c>PUBLISH</c> whose reply nobody uses, so that its receivers need not be counted.</summary>
    public Reply RunUncounted(Words request)
    {
        _isUncounted = true;
        try
        {
            return Run(request);
        }
        finally
        {
            _isUncounted = false;
        }
    }

    /// <inheritdoc cref="QueryResults.ReceiversOf"/>
    public long ReceiversOf(ChannelName channel) => _isUncounted ? 0 : Results.ReceiversOf(channel);

    /// <summary>Ends a run that has used a number of receivers which was not known. To be called when its commands have replied.</summary>
    /// <exception cref="QueryNeededException">The receivers have to be counted.</exception>
    public void RequireReceivers() => _results?.RequireReceivers();
}
