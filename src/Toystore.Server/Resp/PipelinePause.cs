using Toystore.Node;
using Toystore.Node.Clients;

namespace Toystore.Server.Resp;

/// <summary>Stops the reader of a pipeline while the node has enough work (<see cref="PipelineLimit"/>).</summary>
internal sealed class PipelinePause(ToystoreNode? node, RequestOrder order, ReplyQueue queue)
{
    private int _depth; // requests that have begun since none was under way

    /// <summary>Waits until all earlier requests have ended, if the node is too busy for another one beside them.</summary>
    public ValueTask BeforeAsync(RespRequest next)
    {
        var pauses = !queue.IsEmpty && LimitFor(next)?.TryPause(_depth) == true;
        _depth = pauses || queue.IsEmpty ? 1 : _depth + 1;
        return pauses ? new ValueTask(order.WaitForEarlierAsync(isAlone: true)) : default;
    }

    private PipelineLimit? LimitFor(RespRequest request) =>
        node?.CommandsFor(writes: false, out _) is not { } commands ? null
        : request.HasLocalKey(node) ? commands.LocalPipelines
        : commands.Pipelines;
}
