using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Transactions;
using Microsoft.EntityFrameworkCore;

namespace Toystore.EntityFrameworkCore;

/// <summary>The jobs of one context, from <c>Enqueue</c> to their commit. Like the context, it is used by one thread at a time.</summary>
/// <remarks>
/// A context keeps its added entities when <c>SaveChanges</c> fails, so a strategy that repeats <c>Enqueue</c> would commit the job twice.
/// Dropping jobs at each failure would lose them for an application that just saves again. So they are dropped only when the attempt that
/// added them is repeated. That attempt may skip <c>Enqueue</c> because the failed one has already changed a tracked entity. Nobody can
/// tell whether the job is then still meant, so its commit throws, as does every later save until the context is cleared.
/// </remarks>
internal sealed class ContextJobs
{
    private static readonly ConditionalWeakTable<DbContext, ContextJobs> ByContext = [];

    private readonly DbContext _context;
    private readonly DbContextId _lease; // a pool lends a context many times
    private readonly List<(OutboxRow Row, JobNote Note)> _added = []; // the rows that the context may still have to save
    private readonly HashSet<JobNote> _saved = []; // those that were saved in the transaction below
    private readonly List<JobNote> _failed = []; // the jobs of failed attempts, whose ids are free for equal jobs
    private readonly List<(OutboxRow Row, JobNote Note)> _unreplaced = []; // the rows that were dropped, and not enqueued again
    private object? _savedIn;
    private Attempt? _attempt;

    private ContextJobs(DbContext context)
    {
        _context = context;
        _lease = context.ContextId;
        Relay = new ContextRelay(context);
    }

    /// <summary>The relay of the context.</summary>
    public ContextRelay Relay { get; }

    /// <summary>True if the context's statements are part of a transaction of the application.</summary>
    public bool IsInTransaction => CurrentTransaction is not null;

    private object? CurrentTransaction =>
        (object?)_context.Database.CurrentTransaction
        ?? (_context.Database.IsRelational() ? _context.Database.GetEnlistedTransaction() ?? Transaction.Current : null);

    /// <summary>Returns the jobs of a context; null if it has had none.</summary>
    public static ContextJobs? Find(DbContext? context) =>
        context is not null && ByContext.TryGetValue(context, out var jobs) && jobs._lease == context.ContextId ? jobs : null;

    /// <summary>Returns the jobs of a context, and follows its saves from now on.</summary>
    public static ContextJobs Of(DbContext context)
    {
        if (Find(context) is { } known)
        {
            return known;
        }

        OutboxTable.RequireIn(context);
        var jobs = new ContextJobs(context);
        ByContext.AddOrUpdate(context, jobs);
        context.SavingChanges += (_, _) => jobs.BeforeSave(); // a pool removes these when it takes the context back
        context.SavedChanges += (_, saved) => jobs.AfterSave(saved.AcceptAllChangesOnSuccess);
        return jobs;
    }

    /// <summary>
    /// Adds a row to the context. If it repeats one of a failed attempt and has a random id, it takes that one's id, so that the queue
    /// ignores it if only the reply to the commit was lost.
    /// </summary>
    public void Add(OutboxRow row, bool hasRandomId)
    {
        DropJobsOfFailedAttempts();
        var replaced = _unreplaced.FindIndex(dropped => dropped.Row.Lane == row.Lane && dropped.Row.JobType == row.JobType);
        if (replaced >= 0)
        {
            _unreplaced.RemoveAt(replaced);
        }

        var content = hasRandomId && _attempt is not null ? ContentOf(row) : null;
        if (content is not null && _failed.Find(failed => failed.Content == content) is { } repeated)
        {
            _failed.Remove(repeated);
            row.JobId = repeated.JobId;
        }

        _context.Add(row);
        _added.Add((row, new JobNote(row.Id, row.JobId, row.Lane, _attempt, content)));
    }

    /// <summary>Withdraws the rows of a job that no relay can have seen. Returns false if there are none.</summary>
    public async Task<bool> WithdrawUncommittedAsync(long lane, string jobId, CancellationToken cancellationToken)
    {
        var isOpen = _savedIn?.Equals(CurrentTransaction) == true;
        var saved = _saved.Where(note => isOpen && IsOfJob(note)).Select(static note => note.RowId).ToList();
        var deleted = saved.Count == 0 ? 0 : await new OutboxTable(_context).DeleteForApplicationAsync(saved, cancellationToken);
        var dropped = Drop(IsOfJob);
        return deleted > 0 || dropped.Exists(job => !_saved.Contains(job.Note));

        bool IsOfJob(JobNote note) => note.Lane == lane && note.JobId == jobId;
    }

    /// <summary>Throws if the context is about to write jobs where no relay reads them.</summary>
    public void BeforeWriting()
    {
        if (_added.Exists(job => IsAdded(job.Row)))
        {
            Relay.Require();
        }
    }

    /// <summary>Throws if the context is about to commit the changes of a failed attempt without its jobs.</summary>
    public void BeforeCommit()
    {
        if (_unreplaced is [var (row, _), ..] && Attempt.Current?.Strategy == _attempt?.Strategy)
        {
            // The rows return to the context, where they keep a later save from committing their changes alone.
            _context.AddRange(_unreplaced.Select(static job => job.Row));
            _added.AddRange(_unreplaced);
            throw OmissionOf(row);
        }
    }

    /// <summary>Wakes the relay for the jobs that have been saved, and forgets them.</summary>
    public void AfterCommit()
    {
        var wake = Relay.WakerOf(_saved.Select(static note => note.Lane));
        _added.RemoveAll(job => _saved.Contains(job.Note));
        _saved.Clear();
        _failed.Clear();
        wake();
    }

    private static string ContentOf(OutboxRow row) => $"{row.Lane:x} {row.JobType} {Convert.ToHexString(SHA256.HashData(row.Payload))}";

    private static InvalidOperationException OmissionOf(OutboxRow row) =>
        new(
            $"A failed attempt of the execution strategy has enqueued a job of {row.JobType} in {row.Queue}, and its repetition has not. "
                + "The context may still have the changes that the job belongs to. Begin each attempt with ChangeTracker.Clear()."
        );

    private void BeforeSave()
    {
        DropJobsOfFailedAttempts();
        BeforeWriting();
        if (_added.Find(job => job.Note.Attempt is { WasRepeated: true } && IsAdded(job.Row)).Row is { } leftOver)
        {
            throw OmissionOf(leftOver);
        }

        if (_context.Database.CurrentTransaction is null || !Relay.IsIntercepted)
        {
            BeforeCommit(); // no later step is seen: the save commits, or a TransactionScope does, or there is no interceptor
        }
    }

    private void AfterSave(bool hasAccepted)
    {
        var transaction = CurrentTransaction;
        if (!Equals(transaction, _savedIn))
        {
            _saved.Clear();
            _savedIn = transaction;
        }

        // The application's interceptors and handlers run first, and may have added rows that this save has not seen.
        var notes = _added.Where(job => !hasAccepted || !IsAdded(job.Row)).Select(static job => job.Note).ToList();
        _saved.UnionWith(notes);
        _added.RemoveAll(job => !IsAdded(job.Row)); // they stay added after SaveChanges(acceptAllChangesOnSuccess: false)
        if (transaction is null)
        {
            AfterCommit();
        }
        else if (transaction is Transaction ambient && notes.Count > 0)
        {
            var wake = Relay.WakerOf(notes.Select(static note => note.Lane));
            ambient.TransactionCompleted += (_, _) => wake();
        }
    }

    private void DropJobsOfFailedAttempts()
    {
        var current = Attempt.Current;
        if (current == _attempt)
        {
            return;
        }

        if (current?.Repeats(_attempt) == true)
        {
            // A job whose commit may have succeeded unseen keeps its id to itself: it may be of an earlier use of the same strategy.
            var seesCommits = Relay.IsIntercepted && _savedIn is not Transaction;
            var notes = _added.Select(static job => job.Note).Union(_saved.Where(_ => seesCommits));
            _failed.AddRange(notes.Where(HasFailed));
            _saved.RemoveWhere(HasFailed);
            _unreplaced.AddRange(Drop(HasFailed));
        }
        else
        {
            _failed.Clear();
            _unreplaced.Clear();
        }

        _attempt = current;

        bool HasFailed(JobNote note) => current.Repeats(note.Attempt);
    }

    // Returns those of the jobs that the context would have saved.
    private List<(OutboxRow Row, JobNote Note)> Drop(Predicate<JobNote> matches)
    {
        var dropped = _added.FindAll(job => matches(job.Note) && IsAdded(job.Row));
        _added.RemoveAll(job => matches(job.Note));
        foreach (var (row, _) in dropped)
        {
            _context.Entry(row).State = EntityState.Detached;
        }

        return dropped;
    }

    private bool IsAdded(OutboxRow row) => _context.Entry(row).State == EntityState.Added;

    /// <summary>A job without its payload. <c>Content</c> is equal for equal jobs, and null if a repetition cannot take the id.</summary>
    private sealed record JobNote(string RowId, string JobId, long Lane, Attempt? Attempt, string? Content);
}
