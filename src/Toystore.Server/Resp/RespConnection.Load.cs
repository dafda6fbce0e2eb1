using Toystore.Node.Routing;

namespace Toystore.Server.Resp;

/// <content>Stops reading a pipeline while the node has enough work (<see cref="PipelineLimit"/>).</content>
internal sealed partial class RespConnection
{
    private const int PlainBetweenChecks = 32;

    private int _depth; // requests that have begun since none was under way

    private bool MustPause(RespRequest next)
    {
        if (_plain.Count > 0)
        {
            // Plain requests are so cheap that only some of them ask.
            if (_depth != PipelineLimit.BusyDepth && _depth % PlainBetweenChecks != 0 && !_plain.IsFull)
            {
                return false;
            }

            _plain.CountAsLoad(batches!);
            return batches!.PipelinesFor(batches.IsLocal(next))?.TryPause(Math.Max(_depth, _plain.Count)) == true;
        }

        if (Volatile.Read(ref _queued) == 0)
        {
            _depth = 0;
            return false;
        }

        return batches?.PipelinesFor(batches.IsLocal(next))?.TryPause(_depth) == true;
    }

    private async Task PauseAsync()
    {
        await EndPlainAsync();
        await RestAsync(isAlone: true);
        _depth = 0;
    }
}
