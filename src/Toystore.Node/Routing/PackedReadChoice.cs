namespace Toystore.Node.Routing;

/// <summary>
/// Chooses whether a connection's reads try to be <see cref="PackedReads"/>. These and other requests wait for each other, whereas jobs
/// travel together. So in a pipeline that mixes them, reads stay jobs until many have come in a row. A client that awaits each reply has
/// nothing to wait for. Not thread-safe.
/// </summary>
internal sealed class PackedReadChoice
{
    /// <summary>The number of reads that do not try a batch, after a read has met another kind of request.</summary>
    public const int SkippedAfterMix = 64;

    /// <summary>The number of reads that do not try a batch, after one in a pipeline was not taken.</summary>
    public const int SkippedAfterRefusalMin = 16;

    /// <summary>The limit of that number, which doubles whenever the next refusal comes within a few reads.</summary>
    public const int SkippedAfterRefusalMax = 512;

    private const int FewReads = 32;

    private bool _wasRead;
    private bool _wasRefused;
    private int _toSkip;
    private int _skippedAfterRefusal;
    private long _triedSinceRefusal = FewReads;

    /// <summary>Notes the next request, and returns true if it is a read that should try a batch.</summary>
    /// <param name="isRead">True if the request <see cref="PackedReads.Suits"/>.</param>
    /// <param name="isPipelined">True if the connection has jobs under way, or requests in an open batch.</param>
    public bool Next(bool isRead, bool isPipelined)
    {
        if (isPipelined && (_wasRefused || isRead != _wasRead))
        {
            _toSkip = Math.Max(_toSkip, _wasRefused ? _skippedAfterRefusal : SkippedAfterMix);
        }

        _wasRead = isRead;
        _wasRefused = false;
        if (isRead && _toSkip > 0)
        {
            _toSkip--;
            return false;
        }

        _triedSinceRefusal += isRead ? 1 : 0;
        return isRead;
    }

    /// <summary>Notes that the batch has not taken the last read. <paramref name="isPipelined"/>: see <see cref="Next"/>.</summary>
    public void NoteRefused(bool isPipelined)
    {
        _wasRefused = true;
        _skippedAfterRefusal =
            _triedSinceRefusal < FewReads ? Math.Min(2 * _skippedAfterRefusal, SkippedAfterRefusalMax) : SkippedAfterRefusalMin;
        _triedSinceRefusal = 0;
        _toSkip = isPipelined ? _skippedAfterRefusal : 0;
    }
}
