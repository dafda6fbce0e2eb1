using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;

namespace Toystore.Simulation.Mutations;

/// <summary>
/// Runs seeds in order with a mutation chosen (none if null), until one fails. Tells how each ended, and returns the one that failed, if
/// any did.
/// </summary>
internal delegate Task<SeedVerdict?> Hunt(string? mutation, ulong[] seeds, Action<SeedVerdict> ended, CancellationToken cancellationToken);

/// <summary>
/// Hunts in processes of their own, because a mutation may crash one or run for ever. A process is reused only if it still runs a clean
/// seed exactly as it did at first, so that one mutation's leftovers are not blamed on the next.
/// </summary>
internal sealed class Hunter(string program, TimeSpan timeout) : IDisposable
{
    private readonly ConcurrentBag<Process> _idle = [];
    private SeedVerdict? _clean; // the first seed without mutations

    /// <summary>As <see cref="Mutations.Hunt"/> says.</summary>
    public async Task<SeedVerdict?> HuntAsync(
        string? mutation,
        ulong[] seeds,
        Action<SeedVerdict> ended,
        CancellationToken cancellationToken
    )
    {
        var process = _idle.TryTake(out var idle) ? idle : Start();
        var isWell = false;
        try
        {
            var found = await FollowAsync(process, mutation, seeds, ended, cancellationToken);
            isWell = found?.Kind is not (SeedVerdict.Crashed or SeedVerdict.Hung) && await RunsAsBeforeAsync(process, cancellationToken);
            return found;
        }
        finally
        {
            if (isWell)
            {
                _idle.Add(process);
            }
            else
            {
                End(process);
            }
        }
    }

    public void Dispose()
    {
        while (_idle.TryTake(out var process))
        {
            End(process);
        }
    }

    private static void End(Process process)
    {
        if (!process.HasExited)
        {
            process.Kill(entireProcessTree: true);
        }

        process.Dispose();
    }

    private Process Start()
    {
        var start = new ProcessStartInfo(DotNet.Path) { RedirectStandardInput = true, RedirectStandardOutput = true };
        start.ArgumentList.Add(program);
        return Process.Start(start) ?? throw new PlantingException($"{DotNet.Path} could not be started.");
    }

    private async Task<bool> RunsAsBeforeAsync(Process process, CancellationToken cancellationToken)
    {
        var verdict = default(SeedVerdict);
        await FollowAsync(process, mutation: null, seeds: [1], ended => verdict = ended, cancellationToken);
        if (verdict is not { Kind: null })
        {
            return false;
        }

        _clean ??= verdict;
        return verdict == _clean;
    }

    private async Task<SeedVerdict?> FollowAsync(
        Process process,
        string? mutation,
        ulong[] seeds,
        Action<SeedVerdict> ended,
        CancellationToken cancellationToken
    )
    {
        var words = "";
        var done = 0;
        var found = default(SeedVerdict);
        try
        {
            await process.StandardInput.WriteLineAsync(SeedHunt.Order(mutation, seeds).AsMemory(), cancellationToken);
            await process.StandardInput.FlushAsync(cancellationToken);
            while (await process.StandardOutput.ReadLineAsync(cancellationToken).AsTask().WaitAsync(timeout, cancellationToken) is { } line)
            {
                if (line == SeedHunt.End)
                {
                    return found;
                }

                if (!line.StartsWith('{') || JsonSerializer.Deserialize<SeedVerdict>(line) is not { } verdict)
                {
                    words = line; // somebody's last words
                    continue;
                }

                done++;
                ended(verdict);
                found = verdict.Kind is null ? null : verdict;
            }
        }
        catch (TimeoutException)
        {
            return Failed(SeedVerdict.Hung, $"It did not end within {timeout.TotalSeconds:0} s.");
        }
        catch (IOException)
        {
            // the process has ended
        }

        return Failed(SeedVerdict.Crashed, words);

        SeedVerdict Failed(string kind, string message)
        {
            var verdict = new SeedVerdict(seeds[Math.Min(done, seeds.Length - 1)], kind, null, message, 0);
            ended(verdict);
            return verdict;
        }
    }
}
