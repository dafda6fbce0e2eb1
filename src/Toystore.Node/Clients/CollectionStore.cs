using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Running;
using Toystore.Node.Runtime;

namespace Toystore.Node.Clients;

/// <summary>
/// The whole store of a node: calls for elements become commands, and their replies outcomes. All other calls are passed on.
/// </summary>
/// <param name="values">The store for single values and listings.</param>
/// <param name="commands">The way to the owners that run commands.</param>
/// <param name="watch">Runs a watch of a prefix.</param>
internal sealed class CollectionStore(
    IToystore values,
    CommandRouter commands,
    Func<ReadOnlyMemory<byte>, WatchOptions, CancellationToken, IAsyncEnumerable<WatchEvent>> watch
) : DelegatingToystore(values)
{
    /// <inheritdoc/>
    public override IAsyncEnumerable<WatchEvent> WatchAsync(
        ReadOnlyMemory<byte> prefix,
        WatchOptions? options = null,
        CancellationToken cancellationToken = default
    ) => watch(prefix, options ?? new WatchOptions(), cancellationToken);

    /// <inheritdoc/>
    public override async ValueTask<ElementReadOutcome> GetElementsAsync(
        Key key,
        ElementReadOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        options ??= new ElementReadOptions();
        if (ElementRules.Check(options) is { } problem)
        {
            return Refuse(RequestKind.GetElements, key, new ElementReadOutcome.Invalid(problem));
        }

        var version = options.WantsVersion
            ? await commands.RunAsync(new Operation([Words.Of(NodeCommands.Version, key).Kept()]), isRequest: false)
            : null;
        var reply =
            version as Reply.Error ?? await RunAsync(RequestKind.GetElements, ElementCommands.ToRead(key, options), cancellationToken);
        var outcome = OutcomeOfRead(reply, options.IsRaw);
        return outcome is ElementReadOutcome.Page page && version is Reply.Integer(var number) ? page with { Version = number } : outcome;
    }

    /// <inheritdoc/>
    public override async ValueTask<ElementWriteOutcome> AddElementsAsync(
        Key key,
        CollectionType type,
        IReadOnlyList<CollectionElement> elements,
        ElementWriteOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        options ??= new ElementWriteOptions();
        return ElementRules.RefusalOf(type, elements, options) is { } refusal
            ? Refuse(RequestKind.AddElements, key, refusal)
            : OutcomeOf(await RunAsync(RequestKind.AddElements, ElementCommands.ToAdd(key, type, elements, options), cancellationToken));
    }

    /// <inheritdoc/>
    public override async ValueTask<ElementWriteOutcome> RemoveElementsAsync(
        Key key,
        IReadOnlyList<ReadOnlyMemory<byte>> names,
        CancellationToken cancellationToken = default
    ) =>
        ElementRules.RefusalOf(names.Count) is { } refusal
            ? Refuse(RequestKind.RemoveElements, key, refusal)
            : OutcomeOf(await RunAsync(RequestKind.RemoveElements, ElementCommands.ToRemove(key, names), cancellationToken));

    /// <summary>Returns the outcome of a write of elements. An error without a cause is the command's own: nothing was done.</summary>
    public static ElementWriteOutcome OutcomeOf(Reply reply) =>
        reply switch
        {
            Reply.Integer(var changed) => new ElementWriteOutcome.Done((int)changed),
            _ when reply == Errors.TooLong => new ElementWriteOutcome.NotDone(NotDoneReason.TooLarge, ElementRules.TooLarge),
            Reply.Error error => CommandOutcomes.FailureOf(error),
            _ => throw new InvariantException($"{reply} is no reply to a write of elements"),
        };

    private static ElementReadOutcome OutcomeOfRead(Reply reply, bool isRaw) =>
        reply switch
        {
            Reply.Stale(var answer) => OutcomeOfRead(answer, isRaw) with { MayBeStale = true },
            Reply.Error { Cause: var cause, Detail: var detail } => cause switch
            {
                null or ErrorCause.WrongType => new ElementReadOutcome.Invalid(detail) { IsWrongType = cause is not null },
                ErrorCause.Busy => new ElementReadOutcome.Overloaded(TimeSpan.FromSeconds(1)),
                _ => new ElementReadOutcome.Unavailable(detail),
            },
            _ => ElementCommands.PageOf(reply, isRaw) ?? (ElementReadOutcome)new ElementReadOutcome.NotFound(),
        };

    private T Refuse<T>(RequestKind kind, Key key, T invalid) => commands.Observer.Begin(kind, key).End(invalid, RequestError.Invalid);

    private Task<Reply> RunAsync(RequestKind kind, Words request, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return commands
            .RunAsync(new Operation([request.Kept()]) { IsElementCall = true }, marksStale: true, kind.Name)
            .AsTask()
            .WaitAsync(cancellationToken);
    }
}
