namespace Toystore.Tests.Queues;

/// <summary>One application's connection to a store, whose scripts a test can count, refuse or intercept.</summary>
internal sealed class FaultyLink(IToystore store) : DelegatingToystore(store)
{
    private readonly TaskCompletionSource _waiting = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _running = new(); // held while a script runs
    private Func<CommandRequest, Task<CommandOutcome>>? _next;
    private int _scripts;

    public static CommandOutcome Unavailable { get; } = new CommandOutcome.NotDone(NotDoneReason.Unavailable, "Cut off.");

    public static CommandOutcome Unknown { get; } = new CommandOutcome.Unknown("The reply was lost.");

    /// <summary>The outcome of all scripts; null to run them. Setting it waits for a script that is running.</summary>
    public CommandOutcome? Refusal
    {
        get;
        set
        {
            using var turn = _running.EnterScope();
            field = value;
        }
    }

    public int Scripts => Volatile.Read(ref _scripts);

    /// <summary>Ends when a receiver first waits for the queue's signal.</summary>
    public Task Waiting => _waiting.Task;

    public void InterceptNext(Func<CommandRequest, Task<CommandOutcome>> run) => _next = run;

    public void LoseNextReply() =>
        InterceptNext(async request =>
        {
            await base.RunAsync(request, CancellationToken.None);
            return Unknown;
        });

    public override ValueTask<CommandOutcome> RunAsync(CommandRequest request, CancellationToken cancellationToken = default)
    {
        using var turn = _running.EnterScope();
        Interlocked.Increment(ref _scripts);
        return Interlocked.Exchange(ref _next, null) is { } run ? new(run(request))
            : Refusal is { } refusal ? new(refusal)
            : base.RunAsync(request, cancellationToken);
    }

    public override ValueTask<CommandOutcome> ExecuteAsync(KeyCommand command, CancellationToken cancellationToken = default)
    {
        _waiting.TrySetResult();
        return base.ExecuteAsync(command, cancellationToken);
    }
}
