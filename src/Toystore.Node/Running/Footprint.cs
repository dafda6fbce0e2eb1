using Toystore.Commands;
using Toystore.Core;

namespace Toystore.Node.Running;

/// <summary>
/// The keys that an operation has really read and changed, for client-side caching. A script may use keys that it does not declare, and
/// only the leader knows whether another client has written a key just before. The leader fills the footprint before the operation is
/// answered.
/// </summary>
internal sealed class Footprint
{
    private const int BatchBytesMax = 4 << 20; // of the footprints in one message; the others stay unknown
    private const int KeyBytesMin = 40;

    /// <summary>False if the operation has failed, or was answered from its receipt.</summary>
    public bool IsKnown { get; set; }

    /// <summary>The keys that its reading commands have used.</summary>
    public HashSet<Key> Read { get; } = [];

    /// <summary>The keys that it has changed, each with its write if nothing else has changed the key in that effect.</summary>
    public Dictionary<Key, SoleWrite?> Changed { get; } = [];

    /// <summary>True if any of these operations has a footprint.</summary>
    public static bool AreWanted(Operation[] operations) => Array.Exists(operations, static operation => operation.Footprint is not null);

    /// <summary>
    /// Returns the replies of operations for their sender. If any operation has a footprint, one more reply carries them all.
    /// </summary>
    public static IReadOnlyList<Reply> Append(Operation[] operations, IReadOnlyList<Reply> replies)
    {
        if (!AreWanted(operations))
        {
            return replies;
        }

        var all = new List<Reply>();
        var bytes = 0L;
        foreach (var footprint in operations.Select(static operation => operation.Footprint))
        {
            bytes += footprint?.Read.Concat(footprint.Changed.Keys).Sum(static key => (long)KeyBytesMin + key.Length) ?? 0;
            all.Add(footprint is { IsKnown: true } && bytes <= BatchBytesMax ? footprint.ToReply() : Reply.Null.Instance);
        }

        return [.. replies, new Reply.Array(all)];
    }

    /// <summary>
    /// Undoes <see cref="Append"/>, and fills the footprints of the operations. Returns null if the last reply is missing.
    /// </summary>
    public static Reply[]? Extract(Operation[] operations, Reply[]? replies)
    {
        if (!AreWanted(operations))
        {
            return replies;
        }

        if (replies is not [.. var answers, Reply.Array(var all)])
        {
            return null;
        }

        foreach (var (operation, encoded) in operations.Zip(all))
        {
            if (operation.Footprint is { } footprint)
            {
                footprint.IsKnown = footprint.TryFill(encoded);
            }
        }

        return answers;
    }

    /// <summary>Forgets an earlier run of the operation.</summary>
    public void Clear()
    {
        IsKnown = false;
        Read.Clear();
        Changed.Clear();
    }

    private Reply ToReply()
    {
        var changes = Changed.Select(static each =>
            each.Value is var (before, after)
                ? Reply.Of([new Reply.Bulk(each.Key.Memory), Reply.Of((long)before), Reply.Of((long)after)])
                : Reply.Of([new Reply.Bulk(each.Key.Memory)])
        );
        return Reply.Of(Read.Select(static key => new Reply.Bulk(key.Memory)).Concat(changes));
    }

    private bool TryFill(Reply encoded)
    {
        if (encoded is not Reply.Array(var items))
        {
            return false;
        }

        foreach (var item in items)
        {
            switch (item)
            {
                case Reply.Bulk(var bytes) when Key.TryCreate(bytes, out var key):
                    Read.Add(key);
                    break;
                case Reply.Array([Reply.Bulk(var bytes), ..] parts) when Key.TryCreate(bytes, out var key):
                    Changed[key] = parts is [_, Reply.Integer(var before), Reply.Integer(var after)]
                        ? new SoleWrite((ulong)before, (ulong)after)
                        : null;
                    break;
                default:
                    return false;
            }
        }

        return true;
    }
}

/// <summary>A write that carries the changes of one operation only, with the digests of the key's container before and after it.</summary>
internal readonly record struct SoleWrite(ulong Before, ulong After);
