using System.Runtime.InteropServices;
using Toystore.Commands;
using Toystore.Core.Placement;
using Toystore.Storage;

namespace Toystore.Server.Resp;

/// <summary>
/// The keys that requests in progress read and write. The set is approximate: two keys may count as the same, but no key as two. Requests
/// in the same queue keep their order anyway, and need not wait for each other.
/// </summary>
internal sealed class Claims
{
    private const int KeysMax = 2048; // from here on all keys count as claimed

    private readonly Dictionary<int, Use> _uses = []; // by the hashes of the keys
    private bool _hasWrites;

    [Flags]
    private enum Use : byte
    {
        Read = 1,
        Written = 2,
        ReadInSlotQueue = 4,
        WrittenInSlotQueue = 8,
        ReadInHubQueue = 16,
        WrittenInHubQueue = 32,
        AnyRead = Read | ReadInSlotQueue | ReadInHubQueue,
        AnyWrite = Written | WrittenInSlotQueue | WrittenInHubQueue,
        OutsideQueues = Read | Written,
        InSlotQueue = ReadInSlotQueue | WrittenInSlotQueue,
        InHubQueue = ReadInHubQueue | WrittenInHubQueue,
    }

    /// <summary>True if a request in progress may begin later, on another thread, and look at the session then.</summary>
    public bool HasPostponed { get; private set; }

    /// <summary>
    /// True if a request has to wait until earlier ones have ended. <paramref name="isOutsideQueue"/>: true if it cannot rely on
    /// the queue of its slot, as a part of a transaction with keys of several slots cannot.
    /// </summary>
    public bool Clashes(Command command, Words request, bool isOutsideQueue = false)
    {
        if (!_hasWrites && (!command.Writes || _uses.Count == 0))
        {
            return false;
        }

        if ((command.FollowsWrites && _hasWrites) || _uses.Count >= KeysMax)
        {
            return true;
        }

        var clashing = command.Writes ? Use.AnyRead | Use.AnyWrite : Use.AnyWrite;
        if (!isOutsideQueue && QueueOf(command, request) is not Use.OutsideQueues and var queue)
        {
            clashing &= ~queue;
        }

        foreach (var key in command.KeysOf(request))
        {
            if ((_uses.GetValueOrDefault(SecretHash.Of(request.Word(key))) & clashing) != 0)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>True if the queued form of a command spares a request its wait, as for <c>EXPIRE</c> after <c>HSET</c>.</summary>
    public bool IsSparedBy(Command queued, Command command, Words request) => Clashes(command, request) && !Clashes(queued, request);

    /// <summary>
    /// Adds the keys of a request. <paramref name="isPostponed"/>: true if it begins only when all earlier ones have ended.
    /// <paramref name="isOutsideQueue"/>: see <see cref="Clashes"/>.
    /// </summary>
    public void Add(Command command, Words request, bool isPostponed = false, bool isOutsideQueue = false)
    {
        _hasWrites |= command.Writes;
        HasPostponed |= isPostponed;
        var queue = isPostponed || isOutsideQueue ? Use.OutsideQueues : QueueOf(command, request);
        var use = queue & (command.Writes ? Use.AnyWrite : Use.AnyRead);
        foreach (var key in command.KeysOf(request))
        {
            if (_uses.Count < KeysMax)
            {
                CollectionsMarshal.GetValueRefOrAddDefault(_uses, SecretHash.Of(request.Word(key)), out _) |= use;
            }
        }
    }

    /// <summary>Removes all keys, when no request is in progress any more.</summary>
    public void Clear()
    {
        _uses.Clear();
        (_hasWrites, HasPostponed) = (false, false);
    }

    // A script across slots goes straight to the hub. Any other such request may take several steps, between which others could pass it.
    private static Use QueueOf(Command command, Words request)
    {
        if (!command.IsQueued)
        {
            return Use.OutsideQueues;
        }

        var slot = default(Slot?);
        foreach (var key in command.KeysOf(request))
        {
            // A script may name a word that cannot be a key, such as an empty one. Its job is routed by the others.
            if (command.IsScript && !request.TryKeyInPlace(key, out _))
            {
                continue;
            }

            if (Slot.Of(request.Word(key)) is var next && (slot ??= next) != next)
            {
                return command.IsScript ? Use.InHubQueue : Use.OutsideQueues;
            }
        }

        return Use.InSlotQueue;
    }
}
