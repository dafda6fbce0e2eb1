using Toystore.Core.Access;

namespace Toystore.Server.Access;

/// <summary>Cancels a blocking call as soon as its caller loses the right to make it.</summary>
internal sealed class RightLease : IDisposable
{
    private readonly CancellationTokenSource _ending = new(); // not disposed, since a change of users may be under way
    private readonly CancellationTokenRegistration _leaving;
    private readonly Caller _caller;
    private readonly Func<Permit, bool> _allows;

    /// <summary>Starts watching for changes to users.</summary>
    public RightLease(Caller caller, Func<Permit, bool> allows, CancellationToken cancellationToken)
    {
        _caller = caller;
        _allows = allows;
        _leaving = cancellationToken.Register(_ending.Cancel);
        caller.Access.Node?.Changed += Check;
        Check();
    }

    /// <summary>The token for the call.</summary>
    public CancellationToken Token => _ending.Token;

    /// <inheritdoc/>
    public void Dispose()
    {
        _caller.Access.Node?.Changed -= Check;
        _leaving.Dispose();
    }

    private void Check()
    {
        if (_caller.Permit is not { } permit || !_allows(permit))
        {
            _ending.Cancel();
        }
    }
}
