using Toystore.Commands;
using Toystore.Core;

namespace Toystore.Node.Jobs;

/// <summary>
/// The whole store of a node: calls for elements become commands, and their replies outcomes. All other calls are passed on.
/// </summary>
/// <param name="values">The store for single values and listings.</param>
/// <param name="commands">The way to the owners that run commands.</param>
internal sealed class CollectionStore(IToystore values, CommandRouter commands) : IToystore
{
    /// <inheritdoc/>
    public ValueTask<ReadOutcome> GetAsync(Key key, ReadOptions? options = null, CancellationToken cancellationToken = default) =>
        values.GetAsync(key, options, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<WriteOutcome> PutAsync(
        Key key,
        Value value,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => values.PutAsync(key, value, options, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<WriteOutcome> DeleteAsync(Key key, WriteOptions? options = null, CancellationToken cancellationToken = default) =>
        values.DeleteAsync(key, options, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<WriteOutcome> UpdateAsync(
        Key key,
        Update update,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => values.UpdateAsync(key, update, options, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<ListOutcome> ListAsync(ListOptions? options = null, CancellationToken cancellationToken = default) =>
        values.ListAsync(options, cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<ElementReadOutcome> GetElementsAsync(
        Key key,
        ElementReadOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        options ??= new ElementReadOptions();
        if (ElementRules.Check(options) is { } problem)
        {
            return new ElementReadOutcome.Invalid(problem);
        }

        var reply = await RunAsync(ElementCommands.ToRead(key, options), cancellationToken);
        return OutcomeOfRead(reply, options.IsRaw);
    }

    /// <inheritdoc/>
    public async ValueTask<ElementWriteOutcome> AddElementsAsync(
        Key key,
        CollectionType type,
        IReadOnlyList<CollectionElement> elements,
        ElementWriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) =>
        ElementRules.Check(type, elements, options ??= new ElementWriteOptions()) is { } problem
            ? new ElementWriteOutcome.Invalid(problem)
            : OutcomeOf(await RunAsync(ElementCommands.ToAdd(key, type, elements, options), cancellationToken));

    /// <inheritdoc/>
    public async ValueTask<ElementWriteOutcome> RemoveElementsAsync(
        Key key,
        IReadOnlyList<ReadOnlyMemory<byte>> names,
        CancellationToken cancellationToken = default
    ) =>
        ElementRules.Check(names.Count) is { } problem
            ? new ElementWriteOutcome.Invalid(problem)
            : OutcomeOf(await RunAsync(ElementCommands.ToRemove(key, names), cancellationToken));

    /// <summary>Returns the outcome of a write of elements. An error that is not known to leave nothing behind counts as unknown.</summary>
    public static ElementWriteOutcome OutcomeOf(Reply reply) =>
        reply switch
        {
            Reply.Integer(var changed) => new ElementWriteOutcome.Done((int)changed),
            _ when reply == Errors.TooLong => new ElementWriteOutcome.NotDone(
                NotDoneReason.TooLarge,
                "An element, with its name, is larger than the cluster allows a value to be."
            ),
            Reply.Error(var error) => Split(error) switch
            {
                ("CLUSTERDOWN", var detail) => new ElementWriteOutcome.NotDone(NotDoneReason.Unavailable, detail),
                ("TRYAGAIN", var detail) => new ElementWriteOutcome.NotDone(NotDoneReason.Overloaded, detail),
                ("READONLY", var detail) => new ElementWriteOutcome.NotDone(NotDoneReason.ReadOnly, detail),
                ("OOM", var detail) => new ElementWriteOutcome.NotDone(
                    detail.StartsWith("A collection", StringComparison.Ordinal) ? NotDoneReason.TooLarge : NotDoneReason.DiskFull,
                    detail
                ),
                ("WRONGTYPE", var detail) => new ElementWriteOutcome.Invalid(detail) { IsWrongType = true },
                ("ERR", var detail) => new ElementWriteOutcome.Invalid(detail),
                var (_, detail) => new ElementWriteOutcome.Unknown(detail),
            },
            _ => throw new InvariantException($"{reply} is no reply to a write of elements"),
        };

    private static ElementReadOutcome OutcomeOfRead(Reply reply, bool isRaw) =>
        reply switch
        {
            Reply.Stale(var answer) => OutcomeOfRead(answer, isRaw) with { MayBeStale = true },
            Reply.Error(var error) => Split(error) switch
            {
                ("TRYAGAIN", _) => new ElementReadOutcome.Overloaded(TimeSpan.FromSeconds(1)),
                ("WRONGTYPE", var detail) => new ElementReadOutcome.Invalid(detail) { IsWrongType = true },
                ("ERR", var detail) => new ElementReadOutcome.Invalid(detail),
                var (_, detail) => new ElementReadOutcome.Unavailable(detail),
            },
            _ => ElementCommands.PageOf(reply, isRaw) ?? (ElementReadOutcome)new ElementReadOutcome.NotFound(),
        };

    private static (string Word, string Detail) Split(string error) =>
        error.Split(' ', 2) is [var word, var detail] ? (word, detail) : (error, error);

    private Task<Reply> RunAsync(Words request, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return commands.RunAsync(new Job([request.Kept()]), marksStale: true).AsTask().WaitAsync(cancellationToken);
    }
}
