using Toystore.Commands;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Clients;

/// <summary>The receiver of the replies of jobs.</summary>
internal interface IJobReceiver
{
    /// <summary>Takes the reply of a job, or the exception of a bug.</summary>
    void End(int number, Reply? reply, Exception? problem);

    /// <summary>Wakes the receiver, once after <see cref="End"/> was called for all jobs that have ended together.</summary>
    void Wake();
}

/// <summary>The receiver of one job.</summary>
internal sealed class SingleJob : Completion<Reply>, IJobReceiver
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
/// The jobs that a connection has read one after the other, by their numbers. None has a task of its own: the connection waits for the
/// list, and is woken once for all replies of a batch. One thread starts the jobs, another may take their replies. It can be used again
/// once all are taken.
/// </summary>
internal abstract class JobList : AnswerSignal, IJobReceiver
{
    /// <summary>The largest number of jobs.</summary>
    public const int JobsMax = 32;

    private readonly Entry[] _entries = new Entry[JobsMax];

    /// <summary>True if a job has ended.</summary>
    public bool HasEnded(int number) => Volatile.Read(ref _entries[number].Outcome) is not null;

    /// <summary>Returns the reply of a job that has ended, and forgets it.</summary>
    public ValueTask<Reply> Take(int number)
    {
        var outcome = _entries[number].Outcome;
        _entries[number] = default;
        return outcome is Reply reply ? new(reply) : ValueTask.FromException<Reply>((Exception)outcome!);
    }

    /// <summary>Notes that the node has admitted a job, which is about to join its queue.</summary>
    public void Begin(int number, in AdmittedJob admitted) => _entries[number].Admitted = admitted;

    /// <summary>Awaits the reply of a job that runs as a task or was refused, and stores it under its number.</summary>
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
        public AdmittedJob? Admitted;
        public object? Outcome; // a reply or an exception; null until the job has ended
    }
}
