using System.Globalization;

namespace Toystore.Tests.Model.Voters;

/// <summary>
/// The rules of docs/protocols/log.md, tried on the real state machine. <c>TOYSTORE_MODEL_RUNS</c> makes the hunt longer, and
/// <c>TOYSTORE_MODEL_SEED</c> starts it elsewhere.
/// </summary>
public sealed class VoterModelTests
{
    public static TheoryData<VoterRule> Rules { get; } = [.. Enum.GetValues<VoterRule>().Where(static rule => rule != VoterRule.None)];

    [Fact]
    public void Random_runs_lose_no_committed_entry_answer_no_stale_read_and_settle()
    {
        foreach (var seed in Enumerable.Range(Setting("TOYSTORE_MODEL_SEED", 1), Setting("TOYSTORE_MODEL_RUNS", 200)))
        {
            if (VoterRun.Failure(seed) is { } failure)
            {
                List<string> trace = [];
                VoterRun.Failure(seed, trace: trace.Add);
                Assert.Fail($"seed {seed}: {failure}\n{string.Join('\n', trace.TakeLast(80))}");
            }
        }
    }

    [Theory]
    [InlineData(VoterRule.BestLogIsTaken)]
    [InlineData(VoterRule.EntryIsSynced)]
    [InlineData(VoterRule.FormerVotersPromise)]
    public void Random_runs_notice_a_rule_that_is_off(VoterRule rule) =>
        Assert.Contains(Enumerable.Range(1, 200), seed => VoterRun.Failure(seed, rule) is not null);

    [Theory]
    [MemberData(nameof(Rules))]
    public void A_scene_passes_with_its_rule_and_fails_without_it(VoterRule rule)
    {
        VoterScenes.Play(rule, isOn: true);

        var failure = Assert.Throws<VoterFailure>(() => VoterScenes.Play(rule, isOn: false));
        Assert.Equal(
            rule == VoterRule.ReadIsConfirmed ? "a request misses a committed write" : "a committed entry is lost",
            failure.Message
        );
    }

    private static int Setting(string name, int otherwise) =>
        Environment.GetEnvironmentVariable(name) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : otherwise;
}
