using Toystore.Queues;

namespace Toystore.Cli.Bench;

/// <summary>The progress of a benchmark, for display.</summary>
internal sealed record BenchProgress(string Phase, TimeSpan Elapsed, long Ended, long Failed);

/// <summary>
/// Runs a benchmark: writes all keys once, warms up, then measures. Each connection has a thread that blocks: with few connections that
/// takes the least processor time, which the nodes on the same machine need.
/// </summary>
internal sealed class BenchRun(BenchOptions options, Func<CancellationToken, ValueTask<ClusterStatus?>> readStatus, TimeProvider time)
{
    private const int StackBytes = 256 * 1024;

    private static readonly TimeSpan ShowEvery = TimeSpan.FromMilliseconds(500);

    /// <summary>Runs the benchmark. If it fails, the report is null and the second value says why.</summary>
    public async Task<(BenchReport? Report, string Problem)> RunAsync(Action<BenchProgress> show, CancellationToken cancellationToken)
    {
        var value = new byte[options.ValueBytes];
        new Random(options.Seed).NextBytes(value);
        var zipf = options.ZipfExponent is { } exponent ? new Zipf(options.Keys, exponent) : null;
        var workers = Enumerable
            .Range(0, options.Connections)
            .Select(number => new BenchWorker(options, number, zipf, value, time))
            .ToArray();
        try
        {
            using var stopping = cancellationToken.Register(() => Array.ForEach(workers, worker => worker.Stop()));
            if (options.Preload && await PreloadAsync(workers, show, cancellationToken) is { } problem)
            {
                return (null, problem);
            }

            await LoadAsync("warm-up", options.Warmup, workers, show, cancellationToken);
            var before = await readStatus(cancellationToken);
            var generatorBefore = Environment.CpuUsage.TotalTime;
            var took = await LoadAsync("measuring", options.Duration, workers, show, cancellationToken);
            var generator = Environment.CpuUsage.TotalTime - generatorBefore;
            var after = await readStatus(cancellationToken);
            var sum = new Measures();
            foreach (var worker in workers)
            {
                sum.Add(worker.Measures);
            }

            return (BenchReport.Of(options, sum, took, generator, before, after), "");
        }
        finally
        {
            Array.ForEach(workers, worker => worker.Dispose());
        }
    }

    private async Task<string?> PreloadAsync(BenchWorker[] workers, Action<BenchProgress> show, CancellationToken cancellationToken)
    {
        var problems = new string?[workers.Length];
        await ThreadsAsync("preload", workers, number => problems[number] = workers[number].Preload(), show, cancellationToken);
        if (problems.Any(static problem => problem is "403" or "NOPERM"))
        {
            throw new UsageException(
                $"The user lacks the right to write keys that begin with '{options.Prefix}'. Ask an admin for it, or choose another --prefix."
            );
        }

        return problems.FirstOrDefault(problem => problem is not null) is { } first
            ? $"The keys could not be written before the measurement: {first}. Check `toystore status`, or skip the preload with --no-preload."
            : null;
    }

    private async Task<TimeSpan> LoadAsync(
        string phase,
        TimeSpan length,
        BenchWorker[] workers,
        Action<BenchProgress> show,
        CancellationToken cancellationToken
    )
    {
        Array.ForEach(workers, worker => worker.Measures.Clear());
        var schedule = options.Rate is { } rate ? new OpenLoop(rate, length) : null;
        var start = 0L;

        // The time begins when all threads run: requests that fell due while they start would count as slow answers.
        using var ready = new Barrier(workers.Length, _ => start = time.GetTimestamp());
        await ThreadsAsync(
            phase,
            workers,
            number =>
            {
                ready.SignalAndWait(cancellationToken);
                if (schedule is null)
                {
                    workers[number].RunClosed(length);
                }
                else
                {
                    workers[number].RunOpen(schedule, length, start);
                }
            },
            show,
            cancellationToken
        );
        return time.GetElapsedTime(start);
    }

    private async Task ThreadsAsync(
        string phase,
        BenchWorker[] workers,
        Action<int> work,
        Action<BenchProgress> show,
        CancellationToken cancellationToken
    )
    {
        var begun = time.GetTimestamp();
        var all = Task.WhenAll(workers.Select((_, number) => OnThreadAsync(() => work(number))));
        while (!all.IsCompleted)
        {
            show(
                new BenchProgress(
                    phase,
                    time.GetElapsedTime(begun),
                    workers.Sum(worker => worker.Measures.Ended),
                    workers.Sum(worker => worker.Measures.Failed)
                )
            );
            await all.EndsWithinAsync(ShowEvery, time);
        }

        await all;
        cancellationToken.ThrowIfCancellationRequested();
    }

    private static Task OnThreadAsync(Action work)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        new Thread(
            () =>
            {
                try
                {
                    work();
                    ended.SetResult();
                }
                catch (Exception e)
                {
                    ended.SetException(e);
                }
            },
            StackBytes
        )
        {
            IsBackground = true,
            Name = "bench",
        }.Start();
        return ended.Task;
    }
}
