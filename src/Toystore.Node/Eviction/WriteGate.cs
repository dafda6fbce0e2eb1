using Toystore.Node.Runtime;

namespace Toystore.Node.Eviction;

/// <summary>
/// Keeps this node's clients from writing to one cache faster than keys are evicted. A write counts as <em>unmeasured</em> until a survey
/// of the cache's size has run that began after the write ended. While the unmeasured bytes exceed an allowance, further writes wait in
/// line. Safe to call from any thread.
/// </summary>
/// <param name="allowance">The allowance until the first survey, in bytes.</param>
/// <param name="survey">The signal that starts a survey.</param>
/// <param name="time">The node's clock.</param>
internal sealed class WriteGate(long allowance, Signal survey, TimeProvider time)
{
    // The longest time for which a write waits. An admitted write that takes longer counts as ended, so that it holds up no others.
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new(); // guards the fields, and the state of the tickets
    private readonly Queue<Ticket> _waiting = []; // one for each connection or call
    private readonly Queue<Ticket> _admitted = []; // in about the last two seconds
    private long _allowance = allowance;
    private long _unmeasured;
    private long _ended; // the part of the unmeasured bytes whose writes have ended
    private long _waits;

    /// <summary>The number of writes that had to wait.</summary>
    public long Waits => Volatile.Read(ref _waits);

    /// <summary>Lines a write up. <paramref name="other"/>: the write's ticket for another cache, which the new one includes.</summary>
    public Ticket Enter(long bytes, Ticket? other = null)
    {
        var ticket = new Ticket(this, bytes, other);
        lock (_lock)
        {
            if (_waiting.Count == 0 && _unmeasured < _allowance)
            {
                Admit(ticket);
                return ticket;
            }

            ticket.Turn = new Signal();
            _waiting.Enqueue(ticket);
            _waits++;
        }

        return ticket;
    }

    /// <summary>Returns the bytes that a survey will measure if it begins now.</summary>
    public long BeginSurvey()
    {
        lock (_lock)
        {
            while (_admitted.TryPeek(out var ticket) && (ticket.HasEnded || time.GetElapsedTime(ticket.AdmittedAt!.Value) >= WaitMax))
            {
                CountAsEnded(_admitted.Dequeue());
            }

            return _ended;
        }
    }

    /// <summary>Takes the bytes of <see cref="BeginSurvey"/> as measured, and admits writes up to a new allowance.</summary>
    public void EndSurvey(long measured, long newAllowance)
    {
        lock (_lock)
        {
            _unmeasured -= measured;
            _ended -= measured;
            _allowance = newAllowance;
            while (_waiting.TryPeek(out var ticket) && (_unmeasured < _allowance || ticket.AdmittedAt is not null))
            {
                Admit(_waiting.Dequeue());
            }
        }
    }

    /// <summary>Admits all writes, because no survey will follow.</summary>
    public void Open() => EndSurvey(measured: 0, long.MaxValue);

    private void Admit(Ticket ticket)
    {
        if (ticket.AdmittedAt is null)
        {
            ticket.AdmittedAt = time.GetTimestamp();
            _unmeasured += ticket.Bytes;
            _admitted.Enqueue(ticket);
            ticket.Turn?.Set();
        }
    }

    private void CountAsEnded(Ticket ticket)
    {
        _ended += ticket.HasEnded ? 0 : ticket.Bytes;
        ticket.HasEnded = true;
    }

    private async Task WaitAsync(Ticket ticket)
    {
        if (ticket.Turn is { } turn)
        {
            using var timeout = time.CreateTimer(_ => turn.Set(), null, WaitMax, Timeout.InfiniteTimeSpan);
            await turn.WaitAsync();
            lock (_lock)
            {
                Admit(ticket);
            }
        }
    }

    private void End(Ticket ticket)
    {
        lock (_lock)
        {
            Admit(ticket); // its caller may have given up waiting
            CountAsEnded(ticket);
            if (_ended < _allowance / 2 && _waiting.Count == 0)
            {
                return;
            }
        }

        survey.Set();
    }

    /// <summary>The place of one write. Await <see cref="WaitAsync"/> before the write, and dispose of the ticket after it.</summary>
    internal sealed class Ticket(WriteGate gate, long bytes, Ticket? other) : IDisposable
    {
        /// <summary>True if the write was not admitted at once.</summary>
        public bool MustWait => Turn is not null || other is { MustWait: true };

        internal long Bytes => bytes;

        internal Signal? Turn { get; set; }

        internal long? AdmittedAt { get; set; }

        internal bool HasEnded { get; set; }

        /// <summary>Waits until the write may begin. It takes a second at most, so it cannot be cancelled.</summary>
        public Task WaitAsync() => other is null ? gate.WaitAsync(this) : Task.WhenAll(gate.WaitAsync(this), other.WaitAsync());

        /// <inheritdoc/>
        public void Dispose()
        {
            gate.End(this);
            other?.Dispose();
        }
    }
}
