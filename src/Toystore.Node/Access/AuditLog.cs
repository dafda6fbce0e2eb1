using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Access;
using Toystore.Node.Runtime;
using Toystore.Queues;

namespace Toystore.Node.Access;

/// <summary>
/// The audit log of a node (docs/operations/audit.md). Lines wait in a bounded queue for a thread that writes them, so no request waits for
/// the disk unless it changes users or the cluster. When the queue is full, lines are dropped, and a later line says how many. Safe to call
/// from any thread.
/// </summary>
/// <param name="node">The id of the node.</param>
/// <param name="options">The options.</param>
/// <param name="files">The files; null if the lines go to <paramref name="logger"/>.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The application's log, in the category <see cref="Category"/>.</param>
internal sealed class AuditLog(string node, AuditOptions options, AuditFiles? files, TimeProvider time, ILogger logger)
{
    /// <summary>The category of the lines in the application's log.</summary>
    public const string Category = "Toystore.Audit";

    /// <summary>The largest number of queued lines. <see cref="KeepAsync"/> may fill the queue to twice as many.</summary>
    public const int WaitingMax = 16_384;

    /// <summary>The largest number of refusals that are logged in a second, so that strangers cannot push other lines out.</summary>
    public const int RefusalsMax = 100;

    private const int KeyBytesMax = 128;
    private const int DetailCharsMax = 1000;
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ReadingMax = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly (byte[] Prefix, KeyUse Use)[] _loggedPrefixes = AuditOptions.Read(options.Data) ?? [];
    private readonly Lock _lock = new(); // guards all fields below
    private readonly List<(AuditEntry Entry, TaskCompletionSource<bool>? Kept)> _waiting = [];
    private Task _writing = Task.CompletedTask;
    private bool _isWriting;
    private bool _isStopped;
    private long _droppedLines;
    private (long Since, int Count) _refusals;

    /// <summary>True if the use of any keys is logged.</summary>
    public bool HasData => _loggedPrefixes.Length > 0;

    /// <summary>True if a request must be refused when its line cannot be stored.</summary>
    public bool IsStrict => options.Strict;

    /// <summary>True if this use of a key is logged. <see cref="KeyUse.Look"/> counts as a read.</summary>
    public bool Covers(ReadOnlySpan<byte> key, KeyUse use)
    {
        foreach (var (prefix, logged) in _loggedPrefixes)
        {
            if (((use == KeyUse.Look ? KeyUse.Read : use) & logged) != 0 && Databases.NameOf(key).StartsWith(prefix))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns a key as the log shows it: either hashed, or truncated and percent-encoded.</summary>
    public string Shown(ReadOnlySpan<byte> key)
    {
        key = Databases.NameOf(key);
        if (options.HashesKeys)
        {
            return $"sha256:{Convert.ToHexStringLower(SHA256.HashData(key))[..32]}";
        }

        var text = new StringBuilder();
        foreach (var letter in key[..Math.Min(key.Length, KeyBytesMax)])
        {
            if (letter is > 32 and < 127 and not (byte)'%')
            {
                text.Append((char)letter);
            }
            else
            {
                text.Append(CultureInfo.InvariantCulture, $"%{letter:X2}");
            }
        }

        return text.ToString();
    }

    /// <summary>Adds a line, without waiting for it. Returns false if there is no room for it.</summary>
    public bool Add(AuditEntry entry)
    {
        lock (_lock)
        {
            if (entry.Outcome == "refused")
            {
                _refusals =
                    time.GetElapsedTime(_refusals.Since) < Second ? (_refusals.Since, _refusals.Count + 1) : (time.GetTimestamp(), 1);
            }

            var hasRoom = _waiting.Count < WaitingMax && (entry.Outcome != "refused" || _refusals.Count <= RefusalsMax);
            if (!hasRoom)
            {
                _droppedLines++;
            }

            Enqueue(hasRoom ? entry : null, null);
            return hasRoom;
        }
    }

    /// <summary>
    /// Adds the line of a change, and waits until it is on the disk. Returns false if the disk fails or hangs, in which case the line stays
    /// queued; or if the queue is full.
    /// </summary>
    public async Task<bool> KeepAsync(AuditEntry entry)
    {
        var kept = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            if (_waiting.Count >= 2 * WaitingMax)
            {
                _droppedLines++;
                return false;
            }

            Enqueue(entry, kept);
        }

        using var late = time.CreateTimer(
            static it => ((TaskCompletionSource<bool>)it!).TrySetResult(false),
            kept,
            WaitTimeout,
            Timeout.InfiniteTimeSpan
        );
        return await kept.Task;
    }

    /// <summary>Returns the newest entries, oldest first, and whether some may be missing.</summary>
    /// <param name="limit">The largest number of entries.</param>
    /// <param name="last">The age of the oldest wanted entry.</param>
    /// <param name="user">The user whose entries are wanted; empty for all.</param>
    public async Task<(List<AuditEntry> Entries, bool IsIncomplete)> ReadAsync(int limit, TimeSpan last, string user)
    {
        if (files is null)
        {
            return ([], true);
        }

        await FlushAsync();
        var now = time.GetUtcNow();
        var began = time.GetTimestamp();
        var since = last < now - DateTimeOffset.UnixEpoch ? now - TimeSpan.FromTicks(Math.Max(0, last.Ticks)) : DateTimeOffset.UnixEpoch;
        return await OwnThread.RunAsync(() => files.Read(limit, since, user, () => time.GetElapsedTime(began) > ReadingMax));
    }

    /// <summary>
    /// Writes the lines so far, waiting two seconds at most. Lines that the disk refuses go to the application's log from now on: a retry
    /// would write into the directory of a node that has stopped.
    /// </summary>
    public Task StopAsync()
    {
        lock (_lock)
        {
            _isStopped = true;
        }

        return FlushAsync();
    }

    /// <summary>Waits until the lines so far are written, or for two seconds.</summary>
    public async Task FlushAsync()
    {
        Task writing;
        lock (_lock)
        {
            writing = _writing;
        }

        await writing.EndsWithinAsync(WaitTimeout, time);
    }

    // The caller holds the lock.
    private void Enqueue(AuditEntry? entry, TaskCompletionSource<bool>? kept)
    {
        if (entry is not null)
        {
            var detail = entry.Detail is { Length: > DetailCharsMax } whole ? $"{whole[..DetailCharsMax]}..." : entry.Detail;
            _waiting.Add((entry with { Time = time.GetUtcNow(), Node = node, Detail = detail }, kept));
        }

        if (!_isWriting)
        {
            _isWriting = true;
            _writing = WriteAsync();
        }
    }

    // Writes the queue in batches, with a pause after each so that lines accumulate. Dropped lines are reported only after the current
    // one-second window of refusals has ended.
    private async Task WriteAsync()
    {
        await Task.Yield();
        for (var hasFailed = false; ; )
        {
            (AuditEntry Entry, TaskCompletionSource<bool>? Kept)[] batch;
            long missing;
            bool isLastTry;
            lock (_lock)
            {
                isLastTry = _isStopped;
                batch = [.. _waiting];
                missing = time.GetElapsedTime(_refusals.Since) < Second ? 0 : _droppedLines;
                if (batch.Length == 0 && _droppedLines == 0)
                {
                    _isWriting = false;
                    return;
                }
            }

            string? problem = null;
            if (batch.Length + missing != 0)
            {
                problem = files is null ? Write(batch, missing, to: null) : await OwnThread.RunAsync(() => Write(batch, missing, files));
            }

            if (problem is not null && !hasFailed)
            {
                logger.AuditNotWritten(problem);
            }

            // A failed batch stays queued for a retry. After the stop there is no retry, so it goes to the application's log instead.
            hasFailed = problem is not null && (!isLastTry || Write(batch, missing, to: null) is not null);
            lock (_lock)
            {
                _waiting.RemoveRange(0, hasFailed ? 0 : batch.Length);
                _droppedLines -= hasFailed ? 0 : missing;
            }

            Array.ForEach(batch, line => line.Kept?.TrySetResult(problem is null));
            await Task.Delay(hasFailed ? Second : Second / 100, time);
        }
    }

    // Returns the problem; null if all is written. `to`: null for the application's log.
    private string? Write((AuditEntry Entry, TaskCompletionSource<bool>? Kept)[] batch, long missing, AuditFiles? to)
    {
        var entries = batch.Select(static line =>
            line.Kept is { Task.IsCompleted: true } ? line.Entry with { Delayed = true } : line.Entry
        );
        if (missing > 0)
        {
            entries = entries.Append(
                new AuditEntry("?", "", "node", "audit", "missing")
                {
                    Time = time.GetUtcNow(),
                    Node = node,
                    Detail = string.Create(CultureInfo.InvariantCulture, $"{missing} lines came too quickly, or found no room"),
                }
            );
        }

        try
        {
            to?.Append(entries, syncs: Array.Exists(batch, static line => line.Kept is not null));
            if (to is null)
            {
                foreach (var line in entries.Select(AuditFiles.LineOf))
                {
                    logger.Audited(line);
                }
            }

            return null;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return problem.Message;
        }
    }
}
