using Toystore.Core;

namespace Toystore.Server.Console;

/// <summary>
/// A store whose reads do not count as uses, so that looking changes neither which keys a cache evicts nor the slow and hot reports.
/// </summary>
internal sealed class NoTouchStore(IToystore inner) : DelegatingToystore(inner)
{
    /// <inheritdoc/>
    public override ValueTask<ReadOutcome> GetAsync(Key key, ReadOptions? options = null, CancellationToken cancellationToken = default) =>
        base.GetAsync(key, (options ?? new ReadOptions()) with { IsNoTouch = true }, cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<ListOutcome> ListAsync(ListOptions? options = null, CancellationToken cancellationToken = default) =>
        base.ListAsync((options ?? new ListOptions()) with { IsNoTouch = true }, cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<ElementReadOutcome> GetElementsAsync(
        Key key,
        ElementReadOptions? options = null,
        CancellationToken cancellationToken = default
    ) => base.GetElementsAsync(key, (options ?? new ElementReadOptions()) with { IsNoTouch = true }, cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<CommandOutcome> RunAsync(CommandRequest request, CancellationToken cancellationToken = default) =>
        base.RunAsync(request with { IsNoTouch = true }, cancellationToken);
}
