using System.Text;
using Toystore.Core.Access;
using Toystore.Node.Access;
using Toystore.Tests.Core.Placement;

namespace Toystore.Tests.Node.Access;

public sealed class SecretCheckTests
{
    private static readonly string Generated = new('a', 64);

    private static readonly AccessSection Users = AccessSection
        .Empty.Set("ada", false, ["on", SecretHashes.Derive($"$pbkdf2-sha256$1000${new string('0', 32)}$", "right"u8)], 1)
        .Set("shop", false, ["on", SecretHashes.Quick(Encoding.ASCII.GetBytes(Generated))], 1);

    private readonly FakeTimeProvider _time = new();
    private readonly SecretCheck _check;

    public SecretCheckTests() => _check = new SecretCheck(_time);

    [Fact]
    public async Task A_right_password_is_derived_once_and_counts_only_while_its_user_has_it()
    {
        Assert.Equal("ada", (await CheckAsync("ada", "right")).User?.Name);
        var again = CheckAsync("ada", "right");
        Assert.True(again.IsCompleted);
        Assert.NotNull((await again).User);
        Assert.Null((await CheckAsync("ada", "right", users: Users.Set("ada", false, ["resetpass"], 1))).User);
        Assert.Null((await CheckAsync("ada", "right", users: Users.Set("ada", false, ["off"], 1))).User);
    }

    [Fact]
    public async Task Five_wrong_passwords_a_second_are_looked_at_for_one_address_and_name()
    {
        for (var guess = 0; guess < SecretCheck.FailuresMax; guess++)
        {
            Assert.Equal(default, await CheckAsync("ada", $"guess{guess}"));
        }

        Assert.True((await CheckAsync("ada", "right")).IsBusy);
        Assert.NotNull((await CheckAsync("ada", "right", from: "10.0.0.2")).User);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.NotNull((await CheckAsync("ada", "right")).User);
    }

    [Fact]
    public async Task Unknown_names_and_32_log_ins_of_one_address_wait_in_a_bounded_queue_that_generated_secrets_do_not_wait_in()
    {
        var hashes = Enumerable.Range(0, 40).Select(static each => SecretHashes.Derive($"$pbkdf2-sha256$1${each:x32}$", "right"u8));
        var users = hashes.Index().Aggregate(Users, static (all, each) => all.Set($"u{each.Index}", false, ["on", each.Item], 1));
        var unknown = CheckAsync("nobody", "guess");
        var waiting = Enumerable.Range(0, 40).Select(each => CheckAsync($"u{each}", "right", users: users)).ToList();
        var generated = CheckAsync("shop", Generated);
        Assert.True(generated.IsCompleted);
        Assert.NotNull((await generated).User);
        var verdicts = await Task.WhenAll(waiting);
        Assert.Equal(default, await unknown);
        Assert.All(verdicts[..31], static verdict => Assert.NotNull(verdict.User));
        Assert.Contains(SecretVerdict.Busy, verdicts);
    }

    private Task<SecretVerdict> CheckAsync(string name, string secret, string from = "10.0.0.1", AccessSection? users = null) =>
        _check.CheckAsync(users ?? Users, Clusters.Id, name, Encoding.UTF8.GetBytes(secret), from).AsTask();
}
