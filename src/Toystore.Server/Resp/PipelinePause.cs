using Toystore.Node.Routing;

namespace Toystore.Server.Resp;

/// <summary>Stops the reader of a pipeline while the node has enough work (<see cref="PipelineLimit"/>).</summary>
internal sealed class PipelinePause(RespBatches? batches, PlainPipeline plain, RequestOrder order, ReplyQueue queue)
{
    private const int PlainBetweenChecks = 32;

    private int _depth; // requests that have begun since none was under way

    /// <summary>True if the reader has to <see cref="WaitAsync"/> before it takes a request.</summary>
    public bool IsDueBefore(RespRequest next)
    {
        if (plain.Count > 0)
        {
            // Plain requests are so cheap that only some of them ask.
            if (_depth != PipelineLimit.BusyDepth && _depth % PlainBetweenChecks != 0 && !plain.IsFull)
            {
                return false;
            }

            plain.CountAsLoad();
            return batches!.PipelinesFor(batches.IsLocal(next))?.TryPause(Math.Max(_depth, plain.Count)) == true;
        }

        if (queue.IsEmpty)
        {
            _depth = 0;
            return false;
        }

        return batches?.PipelinesFor(batches.IsLocal(next))?.TryPause(_depth) == true;
    }

    /// <summary>Waits until all earlier requests have ended.</summary>
    public async Task WaitAsync()
    {
        await plain.EndAsync();
        await order.WaitForEarlierAsync(isAlone: true);
        _depth = 0;
    }

    public void NoteTaken() => _depth++;
}
