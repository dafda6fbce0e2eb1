namespace Toystore.Commands;

/// <content>Bounds on the time and the memory of commands whose cost does not follow from the length of their request.</content>
internal sealed partial class Keyspace
{
    private const int BytesOfStep = 64;
    private const int StepsBetweenChecks = 1 << 16; // about a millisecond
    private const int BriefScriptStepsMax = 200_000; // about a millisecond
    private const int SortedAtOnceMax = 10_000;

    // Commands that begin late, because their keys had to be read from the disk, get this long even after their deadline.
    private static readonly TimeSpan TimeInAnyCase = TimeSpan.FromMilliseconds(250);

    private static readonly Reply TimeIsUp = Errors.Of(
        ErrorCause.Busy,
        "The request timed out before it finished; nothing was done. If that happens again, split it into smaller ones."
    );

    private long? _firstCommandAt;
    private long _steps;

    /// <summary>True if the running operation ends with <see cref="LongOperationException"/> after about a millisecond of work.</summary>
    public bool IsBrief { get; private set; }

    /// <summary>The steps that the scripts of a brief operation may still take.</summary>
    public long BriefScriptSteps { get; set; }

    /// <summary>The limit of the reply that the running command builds.</summary>
    public ReplyLimit ReplyLimit => field ??= new(limits.ReplyBytesMax);

    /// <summary>An estimate of the memory that writes have added, in bytes. Writes that were undone count too.</summary>
    public long AddedBytes { get; private set; }

    /// <summary>Counts work that a command is about to do: so many looks at a name or a value of this length.</summary>
    /// <exception cref="CommandException">The deadline has passed.</exception>
    public void Spend(int bytes = 0, int looks = 1)
    {
        _steps += (1L + (bytes / BytesOfStep)) * looks;
        if (_steps >= StepsBetweenChecks)
        {
            _steps = 0;
            CheckTime();
            if (IsBrief)
            {
                throw new LongOperationException();
            }
        }
    }

    /// <summary>Counts the work of sorting a collection, before it is done.</summary>
    /// <exception cref="OrderNeededException">
    /// The collection is large and stored, and the operation has a deadline that sorting might miss.
    /// </exception>
    public void BeforeSorting(OpenKey key, Collection collection, IComparer<Element> order)
    {
        if (collection.Count > SortedAtOnceMax && Until is not null && collection == key.Found.Collection && !key.IsForeign)
        {
            throw new OrderNeededException(key, order);
        }

        Spend(looks: collection.Count);
    }

    /// <summary>Enumerates elements, and counts the work of so many looks at the name of each.</summary>
    /// <exception cref="CommandException">The deadline has passed.</exception>
    public IEnumerable<Element> Spending(IEnumerable<Element> elements, int looksEach)
    {
        foreach (var element in elements)
        {
            Spend(element.Name.Length, looksEach);
            yield return element;
        }
    }

    private void CheckTime()
    {
        if (Until is not var (deadline, time))
        {
            return;
        }

        var timestamp = time.GetTimestamp();
        _firstCommandAt ??= timestamp;
        if (timestamp >= deadline && time.GetElapsedTime(_firstCommandAt.Value, timestamp) > TimeInAnyCase)
        {
            throw new CommandException(TimeIsUp);
        }
    }

    // Returns the error that ends a transaction before its next command; null if it may go on.
    private Reply? ExcessOf(ReplyLimit replies, long addedBytes) =>
        replies.IsExceeded ? replies.Refusal
        : addedBytes > limits.TransactionBytesMax
            ? Errors.Of(
                ErrorCause.TooLarge,
                $"A transaction has written more than {limits.TransactionBytesMax >> 20} MiB; nothing was done. Split it."
            )
        : null;
}
