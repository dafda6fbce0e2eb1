using Toystore.Core.Access;
using Toystore.Node.Access;

namespace Toystore.Tests.Node.Access;

[Integration]
public sealed class AuditLogTests : IDisposable
{
    private static readonly AuditEntry Change = new("ada", "10.0.0.1:5", "http", "toy|cluster", "ordered");

    private readonly string _root = Directory.CreateTempSubdirectory("toystore-audit-").FullName;

    private string Folder => Path.Combine(_root, "audit");

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task The_line_of_a_change_is_in_the_file_when_the_change_may_begin()
    {
        Assert.True(await LogOf().KeepAsync(Change with { Detail = "leave\nn2" }));
        var line = Assert.Single(await File.ReadAllLinesAsync(Path.Combine(Folder, "000001.jsonl"), TestContext.Current.CancellationToken));
        Assert.StartsWith(
            """{"user":"ada","address":"10.0.0.1:5","door":"http","command":"toy|cluster",""",
            line,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_line_that_the_disk_refuses_waits_and_says_so()
    {
        await File.WriteAllTextAsync(Folder, "", TestContext.Current.CancellationToken);
        var log = LogOf();
        Assert.False(await log.KeepAsync(Change));
        File.Delete(Folder);
        Assert.True(Assert.Single(await UntilAsync(log, static entries => entries.Count > 0)).Delayed);
    }

    [Fact]
    public async Task A_line_that_the_disk_still_refuses_at_the_stop_goes_to_the_log_of_the_application_and_is_not_retried()
    {
        await File.WriteAllTextAsync(Folder, "", TestContext.Current.CancellationToken);
        var other = new FakeLogger();
        var log = new AuditLog("n1", new AuditOptions(), new AuditFiles(Folder), TimeProvider.System, other);
        Assert.False(await log.KeepAsync(Change));
        await log.StopAsync();
        await Storage.Redis.RedisServer.UntilAsync("the line is logged", () => Task.FromResult(other.Records.Count > 1));
        Assert.Contains("\"user\":\"ada\"", other.Records[^1].Message, StringComparison.Ordinal);
        File.Delete(Folder);
        await log.FlushAsync();
        Assert.False(Directory.Exists(Folder));
    }

    [Fact]
    public async Task Lines_that_find_no_room_are_counted()
    {
        await File.WriteAllTextAsync(Folder, "", TestContext.Current.CancellationToken);
        var log = LogOf();
        Assert.Equal(AuditLog.WaitingMax, Enumerable.Range(0, AuditLog.WaitingMax + 7).Count(_ => log.Add(Change)));
        File.Delete(Folder);
        var last = (await UntilAsync(log, static entries => entries is [.., { Outcome: "missing" }]))[^1];
        Assert.StartsWith("7 lines", last.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void A_flood_of_refusals_leaves_room_for_other_lines()
    {
        var log = new AuditLog("n1", new AuditOptions(), null, new FakeTimeProvider(), new FakeLogger());
        Assert.Equal(AuditLog.RefusalsMax, Enumerable.Range(0, 1000).Count(_ => log.Add(Change with { Outcome = "refused" })));
        Assert.True(log.Add(Change));
    }

    [Fact]
    public void Ten_files_are_kept_and_searched_from_the_newest_past_a_line_that_a_crash_has_cut()
    {
        var files = new AuditFiles(Folder, fileBytesMax: 300);
        for (var number = 0; number < 60; number++)
        {
            files.Append([Change with { User = number % 2 == 0 ? "ada" : "bob", Key = $"{number}", Time = At(number) }], syncs: false);
            if (number == 56)
            {
                File.AppendAllText(Directory.GetFiles(Folder).Max()!, """{"user":"bob","addr""");
            }
        }

        Assert.Equal(10, Directory.GetFiles(Folder).Length);
        Assert.Equal("53 55 57 59", KeysOf(files.Read(100, At(52), "bob", static () => false)));
        Assert.Equal("58 59", KeysOf(files.Read(2, At(0), "", static () => false)));
        Assert.True(files.Read(2, At(0), "", static () => true).IsIncomplete);

        static DateTimeOffset At(int second) => DateTimeOffset.UnixEpoch.AddSeconds(second);
        static string KeysOf((List<AuditEntry> Entries, bool) found) => string.Join(' ', found.Entries.Select(static entry => entry.Key));
    }

    [Fact]
    public void A_prefix_that_is_written_as_a_pattern_covers_its_keys() =>
        Assert.True(LogOf(new AuditOptions { Data = "read=cards/*" }).Covers("cards/1"u8, KeyUse.Read));

    [Fact]
    public void Keys_are_logged_by_prefix_and_use_and_shown_cut_or_hashed()
    {
        var log = LogOf(new AuditOptions { Data = "read=cards/,write=" });
        Assert.Equal(
            [true, true, false, true],
            (bool[])
                [
                    log.Covers("cards/1"u8, KeyUse.Read),
                    log.Covers("cards/1"u8, KeyUse.Look),
                    log.Covers("x"u8, KeyUse.Read),
                    log.Covers("x"u8, KeyUse.Both),
                ]
        );
        Assert.Equal("a%20%25%0A", log.Shown("a %\n"u8));
        Assert.Equal(128, log.Shown([.. Enumerable.Repeat((byte)'k', 500)]).Length);
        Assert.Equal("sha256:ca978112ca1bbdcafac231b39a23dc4d", LogOf(new AuditOptions { HashesKeys = true }).Shown("a"u8));
    }

    private static async Task<List<AuditEntry>> UntilAsync(AuditLog log, Func<List<AuditEntry>, bool> holds)
    {
        var entries = new List<AuditEntry>();
        await Storage.Redis.RedisServer.UntilAsync("the lines are written", async () =>
            holds(entries = (await log.ReadAsync(10, TimeSpan.MaxValue, "")).Entries)
        );
        return entries;
    }

    private AuditLog LogOf(AuditOptions? options = null) =>
        new("n1", options ?? new AuditOptions(), new AuditFiles(Folder), TimeProvider.System, new FakeLogger());
}
