using System.Runtime.InteropServices;
using Toystore.Commands;
using Toystore.Node.Quorum;
using Toystore.Storage;

namespace Toystore.Node.Clients;

/// <summary>
/// Cuts the requests of a connection into <em>runs</em> by one rule: neighbours on the same way run together, and a change of way waits
/// until the earlier requests have ended (docs/protocols/order.md). Not thread-safe.
/// </summary>
/// <remarks>
/// The log keeps the order of a client's operations by itself. Quorum requests have no order, so one also waits for an earlier one with the
/// same key. Two keys may count as the same, but no key as two.
/// </remarks>
internal sealed class ConnectionRuns
{
    /// <summary>The number of <c>GET</c>s in a row that follow operations as operations. Gathering is much cheaper for more.</summary>
    public const int FollowingGetsMax = 32;

    private const int KeysMax = 2048; // a run with more counts as using every key

    private readonly Dictionary<int, KeyUse> _keys = []; // by the hashes of the keys
    private RunWay? _way; // null while the run has no request about keys
    private bool _hasKeylessWrite;
    private bool _hasLoneRequest;
    private bool _isClosed; // by a postponed request, which a later one would overtake
    private int _followingGets;

    [Flags]
    private enum KeyUse : byte
    {
        Read = 1,
        Written = 2,
        Alone = 4,
    }

    /// <summary>True if a request of the run may begin later, on another thread, and look at the session then.</summary>
    public bool HasPostponed { get; private set; }

    /// <summary>True if a request that makes others look at the keys, such as <c>PUBLISH</c>, has to wait for the run.</summary>
    public bool HoldsBackMessages => _way is not null || _hasKeylessWrite;

    /// <summary>True if a <c>GET</c> should join the run as an operation, since the next write would wait for a gathered one.</summary>
    public bool TakesGetAlong => _way == RunWay.Log && !_isClosed && _followingGets < FollowingGetsMax;

    /// <summary>True if a request cannot join the run.</summary>
    public bool MustWait(in RunRequest request)
    {
        if (_way is null)
        {
            return false;
        }

        if (_way != request.Way || _isClosed)
        {
            return true;
        }

        if (request.Way == RunWay.Quorum)
        {
            return Meets(request, KeyUse.Read | KeyUse.Written);
        }

        return request.IsAloneOnKeys ? SharesWrittenKey(request) : _hasLoneRequest && request.Writes && Meets(request, KeyUse.Alone);
    }

    /// <summary>True if the run and a request have a key in common, which one of them writes.</summary>
    public bool SharesWrittenKey(in RunRequest request) => Meets(request, request.Writes ? KeyUse.Read | KeyUse.Written : KeyUse.Written);

    /// <summary>Adds a request to the run. <paramref name="isPostponed"/>: true if it begins when all earlier ones have ended.</summary>
    public void Add(in RunRequest request, bool isPostponed = false)
    {
        _isClosed |= isPostponed && (_way, request.Way) is not (RunWay.Quorum, RunWay.Quorum);
        _way = request.Way;
        _hasLoneRequest |= request.IsAloneOnKeys;
        _followingGets = request.Words.Is(0, "GET"u8) ? _followingGets + 1 : 0;
        HasPostponed |= isPostponed;
        var use = (request.Writes ? KeyUse.Written : KeyUse.Read) | (request.IsAloneOnKeys ? KeyUse.Alone : 0);
        foreach (var index in request.Keys)
        {
            if (_keys.Count < KeysMax)
            {
                CollectionsMarshal.GetValueRefOrAddDefault(_keys, SecretHash.Of(request.Words.Word(index)), out _) |= use;
            }
        }
    }

    /// <summary>Adds a gathered <c>GET</c>. It joins any run, because it is sent only when all earlier requests have ended.</summary>
    public void AddGathered() => _way = RunWay.Gathered;

    /// <summary>Notes a request without keys, for <see cref="HasPostponed"/> and <see cref="HoldsBackMessages"/>.</summary>
    public void AddKeyless(bool writes, bool isPostponed)
    {
        _hasKeylessWrite |= writes;
        HasPostponed |= isPostponed;
    }

    /// <summary>Ends the run, when no request is under way any more.</summary>
    public void EndRun()
    {
        _keys.Clear();
        _way = null;
        _hasKeylessWrite = false;
        _hasLoneRequest = false;
        _isClosed = false;
        _followingGets = 0;
        HasPostponed = false;
    }

    private bool Meets(in RunRequest request, KeyUse uses)
    {
        foreach (var index in request.Keys)
        {
            if ((_keys.GetValueOrDefault(SecretHash.Of(request.Words.Word(index))) & uses) != 0)
            {
                return true;
            }
        }

        return _keys.Count >= KeysMax;
    }
}

/// <summary>A request about keys, as far as <see cref="ConnectionRuns"/> has to know it. A transaction is one for each command.</summary>
/// <param name="Words">The words.</param>
/// <param name="Keys">The indexes of the keys among them.</param>
/// <param name="Writes">True if it may change keys.</param>
/// <param name="Way">The way on which it runs.</param>
internal readonly record struct RunRequest(Words Words, KeyPlaces Keys, bool Writes, RunWay Way)
{
    /// <summary>True if it must not run together with another request for one of its keys, unless both only read.</summary>
    public bool IsAloneOnKeys { get; init; }
}

/// <summary>The ways on which the requests of a connection run.</summary>
internal enum RunWay : byte
{
    /// <summary>As an operation for the log's leader.</summary>
    Log,

    /// <summary>As one of <see cref="GatheredGets"/>.</summary>
    Gathered,

    /// <summary>As reads and writes of single keys: local keys, merging counters, and any key with the client's own R or W.</summary>
    Quorum,
}
