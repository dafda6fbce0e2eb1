using Toystore.Core;
using Toystore.Core.Membership;

namespace Toystore.Node.Membership;

/// <summary>Writes incarnations and members to the disk.</summary>
internal sealed partial class MembershipLoop
{
    private static readonly TimeSpan BetweenWrites = TimeSpan.FromSeconds(5);

    // Returns what must be written now; if nothing, the time of the next write.
    private (DueWrite? Write, Instant Next) DueWrites(Swim swim)
    {
        // Less than half of the reserved incarnations is left, or another member knew of an incarnation that this disk has forgotten.
        var mustReserve = swim.Incarnation.Value + (IncarnationClock.Reserved / 2) > _reservedEnd.Value;
        var isDiskCurrent = !mustReserve && swim.Version == _savedVersion;
        if (_isWriting || isDiskCurrent || _stopping.IsCancellationRequested)
        {
            return (null, Instant.Never);
        }

        if (Now < _nextSaveAt)
        {
            return (null, _nextSaveAt);
        }

        _isWriting = true;
        _nextSaveAt = Now + BetweenWrites;
        return (new DueWrite(mustReserve ? swim.Incarnation : null, swim.Version, swim.Save()), Instant.Never);
    }

    private async Task WriteAsync(DueWrite write)
    {
        await Task.Yield();
        try
        {
            if (write.Reserve is { } from)
            {
                await ReserveAsync(from, _stopping.Token);
            }

            var isSaved = await _records.WriteMembersAsync(write.Members, _stopping.Token);
            lock (_gate)
            {
                if (isSaved)
                {
                    _savedVersion = write.Version;
                }
            }
        }
        finally
        {
            lock (_gate)
            {
                _isWriting = false;
                if (!_stopping.IsCancellationRequested)
                {
                    Arm(Now + BetweenWrites);
                }
            }
        }
    }

    private async Task ReserveAsync(Incarnation from, CancellationToken cancellationToken)
    {
        var end = new Incarnation(from.Value + IncarnationClock.Reserved);
        if (!await _records.WriteEndAsync(end, cancellationToken))
        {
            if (!_hasComplainedOfDisk)
            {
                _hasComplainedOfDisk = true;
                _logger.NotReserved();
            }

            return;
        }

        lock (_gate)
        {
            _hasComplainedOfDisk = false;
            if (end > _reservedEnd)
            {
                _reservedEnd = end;
            }
        }
    }

    /// <summary>A write to the disk that is due.</summary>
    /// <param name="Reserve">The incarnation from which on to reserve more; null if enough are reserved.</param>
    /// <param name="Version">The version of the members in this write.</param>
    /// <param name="Members">The members, as <c>Swim.Save</c> encodes them.</param>
    private sealed record DueWrite(Incarnation? Reserve, long Version, byte[] Members);
}
