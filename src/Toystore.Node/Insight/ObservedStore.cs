using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Insight;

/// <summary>Samples the calls of one HTTP or embedded client, and logs the slow ones.</summary>
/// <param name="store">The store.</param>
/// <param name="activity">The sampler and the slow log.</param>
/// <param name="time">The node's clock.</param>
internal class ObservedStore(IToystore store, ClientActivity activity, TimeProvider time) : DelegatingToystore(store)
{
    /// <summary>The client. Only a slow call asks for it.</summary>
    protected virtual RequestClient Client => new("embedded", "", "", "");

    /// <inheritdoc/>
    public override ValueTask<ReadOutcome> GetAsync(Key key, ReadOptions? options = null, CancellationToken cancellationToken = default) =>
        ObserveAsync(Begin(RequestKind.Get, key), base.GetAsync(key, options, cancellationToken));

    /// <inheritdoc/>
    public override ValueTask<WriteOutcome> PutAsync(
        Key key,
        Value value,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => ObserveAsync(Begin(RequestKind.Put, key), base.PutAsync(key, value, options, cancellationToken));

    /// <inheritdoc/>
    public override ValueTask<WriteOutcome> DeleteAsync(
        Key key,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => ObserveAsync(Begin(RequestKind.Delete, key), base.DeleteAsync(key, options, cancellationToken));

    /// <inheritdoc/>
    public override ValueTask<WriteOutcome> UpdateAsync(
        Key key,
        Update update,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => ObserveAsync(Begin(RequestKind.Update, key), base.UpdateAsync(key, update, options, cancellationToken));

    /// <inheritdoc/>
    public override ValueTask<ListOutcome> ListAsync(ListOptions? options = null, CancellationToken cancellationToken = default) =>
        ObserveAsync(Begin(RequestKind.List, key: default), base.ListAsync(options, cancellationToken));

    /// <inheritdoc/>
    public override ValueTask<ElementReadOutcome> GetElementsAsync(
        Key key,
        ElementReadOptions? options = null,
        CancellationToken cancellationToken = default
    ) => ObserveAsync(Begin(RequestKind.GetElements, key), base.GetElementsAsync(key, options, cancellationToken));

    /// <inheritdoc/>
    public override ValueTask<ElementWriteOutcome> AddElementsAsync(
        Key key,
        CollectionType type,
        IReadOnlyList<CollectionElement> elements,
        ElementWriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => ObserveAsync(Begin(RequestKind.AddElements, key), base.AddElementsAsync(key, type, elements, options, cancellationToken));

    /// <inheritdoc/>
    public override ValueTask<ElementWriteOutcome> RemoveElementsAsync(
        Key key,
        IReadOnlyList<ReadOnlyMemory<byte>> names,
        CancellationToken cancellationToken = default
    ) => ObserveAsync(Begin(RequestKind.RemoveElements, key), base.RemoveElementsAsync(key, names, cancellationToken));

    /// <inheritdoc/>
    public override ValueTask<CommandOutcome> ExecuteAsync(KeyCommand command, CancellationToken cancellationToken = default) =>
        ObserveAsync(new Call(time.GetTimestamp(), command), base.ExecuteAsync(command, cancellationToken));

    /// <inheritdoc/>
    public override ValueTask<CommandOutcome> RunAsync(CommandRequest request, CancellationToken cancellationToken = default) =>
        ObserveAsync(new Call(time.GetTimestamp(), request), base.RunAsync(request, cancellationToken));

    private Call Begin(RequestKind kind, Key key) => new(time.GetTimestamp(), kind.Name, key);

    private ValueTask<T> ObserveAsync<T>(Call call, ValueTask<T> running)
    {
        if (!running.IsCompleted)
        {
            return EndAsync(call, running);
        }

        End(call);
        return running;
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<T> EndAsync<T>(Call call, ValueTask<T> running)
    {
        try
        {
            return await running;
        }
        finally
        {
            End(call);
        }
    }

    private void End(Call call)
    {
        var took = time.GetElapsedTime(call.Began);
        var selection = activity.Sampler.Select(requests: 1, call.Began);
        var isSampledOrSlow = selection.Has(0) || SlowLog.IsSlow(took);
        if (!isSampledOrSlow || Summarize(call) is not { } request)
        {
            return;
        }

        if (selection.Has(0))
        {
            activity.Sampler.Add(request, selection);
        }

        if (SlowLog.IsSlow(took))
        {
            var words = request.Keys is [var key, ..] ? Words.Of(request.Command, Databases.NameOf(key)) : Words.Of(request.Command);
            activity.Slow.Add(request, words, Client, call.Began, took);
        }
    }

    // Returns null for an invalid command.
    private static RequestSummary? Summarize(Call call) =>
        call.Subject switch
        {
            string kind => new RequestSummary(kind, call.Key.Length == 0 ? [] : [call.Key]),
            KeyCommand command => Summarize(command.ToRequest()),
            CommandRequest request => Summarize(request),
            _ => null,
        };

    private static RequestSummary? Summarize(CommandRequest request)
    {
        try
        {
            var parsed = ParsedRequest.Of(request);
            var each = parsed.Commands.Select(words => RequestSummary.Of(parsed.Name, words.Command, words, words.Command!.KeysOf(words)));
            return request.IsTransaction ? RequestSummary.OfTransaction(each.SelectMany(static command => command.Keys)) : each.First();
        }
        catch (CommandException)
        {
            return null;
        }
    }

    // Subject: the name of an operation on Key, a KeyCommand or a CommandRequest.
    private readonly record struct Call(long Began, object? Subject, Key Key = default);
}
