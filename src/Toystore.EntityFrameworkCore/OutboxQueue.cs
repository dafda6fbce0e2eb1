using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Toystore.EntityFrameworkCore;

/// <summary>A queue as a row names it.</summary>
/// <remarks>
/// A relay finds rows by a hash of this, their <i>lane</i>. One index on that number lets it step from lane to lane without reading their
/// rows, and no collation can confuse two queues, as MySQL's does with <c>shipping</c> and <c>Shipping</c>.
/// </remarks>
internal sealed record OutboxQueue(string Name, int Database, bool IsInOtherStore)
{
    /// <summary>The lane of the rows that were inserted without one.</summary>
    public const long Unsorted = 0;

    /// <summary>The lane of the queue, which is positive. The rows that the cluster has refused are in its negation.</summary>
    public long Lane
    {
        get
        {
            var hash = SHA256.HashData(Encoding.UTF8.GetBytes(FormattableString.Invariant($"{Database} {IsInOtherStore} {Name}")));
            return (BinaryPrimitives.ReadInt64LittleEndian(hash) & long.MaxValue) | 1;
        }
    }

    /// <summary>Returns the queue of a row.</summary>
    public static OutboxQueue Of(OutboxRow row) => new(row.Queue, row.QueueDatabase, row.IsInOtherStore);
}
