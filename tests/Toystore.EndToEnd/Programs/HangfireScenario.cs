using System.Collections.Concurrent;
using Hangfire;
using Hangfire.Redis.StackExchange;
using Hangfire.States;
using StackExchange.Redis;

namespace Toystore.EndToEnd.Programs;

/// <summary>
/// Hangfire: two servers share a queue, and each job runs once. A job that a worker was fetching or finishing when the node died stays in
/// the list of fetched jobs, from which Hangfire takes it back after minutes. The test does not wait for that, and finds it there.
/// </summary>
internal sealed class HangfireScenario(Setting setting) : Scenario(setting)
{
    private const int Servers = 2;
    private const int Workers = 3;

    private readonly ConcurrentDictionary<string, int> _runs = [];
    private readonly Dictionary<string, string> _idsOfLetters = [];
    private readonly Outage _outage = setting.Outage;
    private readonly HashSet<string> _inOutage = [];
    private RedisStorage _storage = null!;
    private BackgroundJobClient _client = null!;
    private IDatabase _redis = null!;
    private int _letters;

    private string Queue => $"{{hangfire}}:{Prefix}:queue:default";

    // Scheduled and recurring jobs are tried here only: after a kill, a lock whose release has failed holds them up for 30 s.
    public override async Task StartAsync()
    {
        for (var server = 0; server < Servers; server++)
        {
            var redis = await ConnectAsync();
            var options = new RedisStorageOptions { Prefix = $"{{hangfire}}:{Prefix}:", FetchTimeout = TimeSpan.FromSeconds(1) };
            _storage = await BlockingAsync(() => new RedisStorage(redis, options));
            _redis = redis.GetDatabase();
            var running = new BackgroundJobServer(
                new BackgroundJobServerOptions
                {
                    WorkerCount = Workers,
                    Activator = new MailerActivator(new Mailer(_runs)),
                    SchedulePollingInterval = TimeSpan.FromMilliseconds(500),
                    ShutdownTimeout = TimeSpan.FromSeconds(1),
                },
                _storage
            );
            AtEnd(async ValueTask () => await BlockingAsync(() => Stop(running)));
        }

        _client = new BackgroundJobClient(_storage) { RetryAttempts = 0 };
        var scheduled = await CreateAsync(letter => _client.Schedule<Mailer>(mailer => mailer.Send(letter), TimeSpan.FromMilliseconds(1)));
        var next = await CreateAsync(letter => _client.ContinueJobWith<Mailer>(_idsOfLetters[scheduled], mailer => mailer.Send(letter)));
        await Retries.UntilAsync("a scheduled job and its continuation have run", () => Task.FromResult(_runs.ContainsKey(next)));
        await Retries.CallAsync(() =>
            BlockingAsync(() =>
            {
                var recurring = new RecurringJobManager(_storage);
                recurring.AddOrUpdate<Mailer>("yearly", mailer => mailer.Send("greetings"), Cron.Never());
                return recurring.TriggerJob("yearly");
            })
        );
        await Retries.UntilAsync("a recurring job has run", () => Task.FromResult(_runs.ContainsKey("greetings")));
    }

    // A round ends when any job has run. Its own may be one that the outage leaves among the fetched, and then it needs another.
    public override async Task RoundAsync(int round)
    {
        var before = _runs.Count;
        await EnqueueAsync();
        await Retries.UntilAsync("a job has run", async () =>
        {
            if (_outage.Mark == Outage.Stage.During && await _redis.ListLengthAsync(Queue) == 0 && _runs.Count == before)
            {
                await EnqueueAsync();
            }

            return _runs.Count > before;
        });
    }

    public override async Task CheckAsync(int rounds)
    {
        List<string> left = [];
        foreach (var (letter, id) in _idsOfLetters)
        {
            await Retries.UntilAsync($"job {id} has succeeded", async () =>
            {
                if (await StateAsync(id) == SucceededState.StateName)
                {
                    Assert.True(_runs.ContainsKey(letter), $"Job {id} has succeeded and has not run.");
                    return true;
                }

                if (_inOutage.Contains(letter) && await _redis.ListPositionAsync($"{Queue}:dequeued", id) >= 0)
                {
                    left.Add(id);
                    return true;
                }

                return false;
            });
        }

        Assert.InRange(left.Count, 0, Servers * Workers);
        Assert.DoesNotContain(_runs, run => run.Value > 1);
        var dashboard = await Retries.CallAsync(() => BlockingAsync(_storage.GetMonitoringApi().GetStatistics));
        Assert.Equal((Servers, 1, 0), (dashboard.Servers, dashboard.Recurring, dashboard.Failed));
        Assert.InRange(dashboard.Succeeded, _idsOfLetters.Count - left.Count, long.MaxValue);
    }

    private static bool Stop(BackgroundJobServer server)
    {
        server.Dispose();
        return true;
    }

    private Task<string> EnqueueAsync() => CreateAsync(letter => _client.Enqueue<Mailer>(mailer => mailer.Send(letter)));

    // A call that fails may have made its job, so each attempt is for another letter.
    private Task<string> CreateAsync(Func<string, string> create) =>
        Retries.CallAsync(async () =>
        {
            var letter = $"letter {_letters++}";
            _idsOfLetters[letter] = await BlockingAsync(() => create(letter));
            if (_outage.Mark != Outage.Stage.After)
            {
                _inOutage.Add(letter);
            }

            return letter;
        });

    private Task<string?> StateAsync(string id) =>
        BlockingAsync(() =>
        {
            using var connection = _storage.GetConnection();
            return connection.GetStateData(id)?.Name;
        });

    internal sealed class Mailer(ConcurrentDictionary<string, int> runs)
    {
        public void Send(string letter) => runs.AddOrUpdate(letter, 1, static (_, before) => before + 1);
    }

    private sealed class MailerActivator(Mailer mailer) : JobActivator
    {
        public override object ActivateJob(Type jobType) => mailer;
    }
}
