using Toystore.Core;

namespace Toystore.Tests;

/// <summary>A store whose reads and commands, while it hangs, fail after five seconds of a fake clock.</summary>
internal sealed class HangingStore(IToystore inner, TimeProvider time) : DelegatingToystore(inner)
{
    private static readonly CommandOutcome TimedOut = new CommandOutcome.Unknown("No answer.");

    private int _hungCalls;

    public static TimeSpan Timeout { get; } = TimeSpan.FromSeconds(5);

    public bool Hangs { get; set; }

    public int HungCalls => Volatile.Read(ref _hungCalls);

    public override async ValueTask<ReadOutcome> GetAsync(
        Key key,
        ReadOptions? options = null,
        CancellationToken cancellationToken = default
    ) => await HangAsync() ? new ReadOutcome.Overloaded(Timeout) : await base.GetAsync(key, options, cancellationToken);

    public override async ValueTask<CommandOutcome> ExecuteAsync(KeyCommand command, CancellationToken cancellationToken = default) =>
        await HangAsync() ? TimedOut : await base.ExecuteAsync(command, cancellationToken);

    public override async ValueTask<CommandOutcome> RunAsync(CommandRequest request, CancellationToken cancellationToken = default) =>
        await HangAsync() ? TimedOut : await base.RunAsync(request, cancellationToken);

    private async Task<bool> HangAsync()
    {
        if (!Hangs)
        {
            return false;
        }

        var timeout = Task.Delay(Timeout, time);
        Interlocked.Increment(ref _hungCalls);
        await timeout;
        return true;
    }
}
