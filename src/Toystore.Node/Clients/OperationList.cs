using Toystore.Commands;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Clients;

/// <summary>The receiver of the replies of operations.</summary>
internal interface IReplyReceiver
{
    /// <summary>Takes the reply of an operation, or the exception of a bug.</summary>
    void End(int number, Reply? reply, Exception? problem);

    /// <summary>Wakes the receiver, once after <see cref="End"/> was called for all operations that have ended together.</summary>
    void Wake();
}

/// <summary>The receiver of one operation.</summary>
internal sealed class SingleReply : Completion<Reply>, IReplyReceiver
{
    /// <inheritdoc/>
    public void End(int number, Reply? reply, Exception? problem)
    {
        if (problem is null)
        {
            Complete(reply!);
        }
        else
        {
            Fail(problem);
        }
    }

    /// <inheritdoc/>
    public void Wake() { }
}

/// <summary>
/// The operations that a connection has read one after the other, by their numbers. None has a task of its own: the connection waits for
/// the list, and is woken once for all replies of a batch. One thread starts the operations, another may take their replies. It can be used
/// again once all are taken.
/// </summary>
internal abstract class OperationList : AnswerSignal, IReplyReceiver
{
    /// <summary>The largest number of operations.</summary>
    public const int OperationsMax = 32;

    private readonly Entry[] _entries = new Entry[OperationsMax];

    /// <summary>True if an operation has ended.</summary>
    public bool HasEnded(int number) => Volatile.Read(ref _entries[number].Outcome) is not null;

    /// <summary>Returns the reply of an operation that has ended, and forgets it.</summary>
    public ValueTask<Reply> Take(int number)
    {
        var outcome = _entries[number].Outcome;
        _entries[number] = default;
        return outcome is Reply reply ? new(reply) : ValueTask.FromException<Reply>((Exception)outcome!);
    }

    /// <summary>Notes that the node has admitted an operation, which is about to join its queue.</summary>
    public void Begin(int number, in AdmittedOperation admitted) => _entries[number].Admitted = admitted;

    /// <summary>Awaits the reply of an operation that runs as a task or was refused, and stores it under its number.</summary>
    public async Unawaited FollowAsync(int number, ValueTask<Reply> running)
    {
        try
        {
            End(number, await running, problem: null);
        }
        catch (Exception problem)
        {
            End(number, reply: null, problem);
        }

        Wake();
    }

    /// <inheritdoc/>
    public void End(int number, Reply? reply, Exception? problem)
    {
        ref var entry = ref _entries[number];
        if (problem is CommandException wrong)
        {
            reply = wrong.Reply;
        }

        reply = entry.Admitted?.End(reply, problem) ?? reply;
        if (reply is not null)
        {
            NoteReply(reply);
        }

        Volatile.Write(ref entry.Outcome, (object?)reply ?? problem);
    }

    /// <inheritdoc/>
    public void Wake() => Signal();

    protected internal sealed override void OnDue() { }

    /// <summary>Notes a reply as it arrives, on any thread.</summary>
    protected abstract void NoteReply(Reply reply);

    private struct Entry
    {
        public AdmittedOperation? Admitted;
        public object? Outcome; // a reply or an exception; null until the operation has ended
    }
}
