// The worker process of WorkQueueCrashTests. A job's payload says how it behaves. The worker prints when it holds which job, by the
// machine's monotonic clock, and the test compares the records of all workers.
using System.Diagnostics;
using Toystore.Queues;

var builder = Host.CreateApplicationBuilder(args);
builder.Logging.AddConsole(options => options.LogToStandardErrorThreshold = LogLevel.Trace);
builder.AddToystoreClient("store");
builder.Services.Configure<WorkerOptions>("jobs", builder.Configuration);
builder.Services.AddToystoreWorker<string, RecordingHandler>("jobs");
builder.Build().Run();

internal sealed class RecordingHandler(IConfiguration settings) : IJobHandler<string>
{
    public async Task HandleAsync(Job<string> job, CancellationToken cancellationToken)
    {
        var began = Stopwatch.GetTimestamp();
        var duration = job.Value == "slow" ? 1.5 * settings.GetValue<TimeSpan>("Lease") : TimeSpan.Zero;
        do
        {
            Record("held");
            await Task.Delay(job.Value == "slow" ? 100 : 2, cancellationToken);
        } while (Stopwatch.GetElapsedTime(began) < duration);

        if (job is { Value: "crash" } or { Value: "crash once", Attempt: 1 })
        {
            Record("crashed");
            Process.GetCurrentProcess().Kill();
        }

        Record(job.Value == "fail" ? throw new InvalidOperationException("This job always fails.") : "done");

        void Record(string what)
        {
            var now = Stopwatch.GetTimestamp();
            cancellationToken.ThrowIfCancellationRequested();
            Console.WriteLine($"{what} {job.Id} {job.Attempt} {began} {now}");
        }
    }
}
