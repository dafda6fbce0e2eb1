using Toystore.Server.Console;

namespace Toystore.Tests.Server.Console;

/// <summary>What the page Play says while a local cluster is cut and healed.</summary>
public sealed class PlayStepTests
{
    private static readonly IReadOnlyList<IReadOnlyList<string>> Whole =
    [
        ["n1", "n2", "n3"],
    ];
    private static readonly IReadOnlyList<IReadOnlyList<string>> Halves =
    [
        ["n1"],
        ["n2", "n3"],
    ];

    [Fact]
    public void Each_stage_of_a_partition_gets_its_own_explanation()
    {
        var told = new[]
        {
            PlayStep.Of(
                Whole,
                All("alive"),
                [
                    ["tea"],
                    ["tea"],
                ]
            ),
            PlayStep.Of(
                Halves,
                All("alive"),
                [
                    ["tea"],
                    ["tea"],
                ]
            ),
            PlayStep.Of(
                Halves,
                Across("dead"),
                [
                    ["tea"],
                    ["tea"],
                ]
            ),
            PlayStep.Of(
                Halves,
                Across("suspect"),
                [
                    ["milk"],
                    ["sugar"],
                ]
            ),
            PlayStep.Of(
                Whole,
                Across("dead"),
                [
                    ["milk"],
                    ["sugar"],
                ]
            ),
            PlayStep.Of(
                Whole,
                All("alive"),
                [
                    ["milk"],
                    ["milk", "sugar"],
                ]
            ),
            PlayStep.Of(
                Whole,
                All("alive"),
                [
                    ["milk", "sugar"],
                    ["milk", "sugar"],
                ]
            ),
        };
        Assert.Equal(
            [PlayStep.Whole, PlayStep.Cut, PlayStep.Apart, PlayStep.Differing, PlayStep.Healing, PlayStep.Healing, PlayStep.Siblings],
            told
        );
    }

    [Fact]
    public void A_side_that_reads_nothing_has_no_value_of_its_own() =>
        Assert.Equal(
            PlayStep.Apart,
            PlayStep.Of(
                Halves,
                Across("dead"),
                [
                    [],
                    ["tea"],
                ]
            )
        );

    [Fact]
    public void A_killed_node_is_not_mistaken_for_a_partition() =>
        Assert.Equal(
            PlayStep.Away,
            PlayStep.Of(
                Whole,
                Across("dead"),
                [
                    ["tea"],
                    [],
                ],
                isAway: true
            )
        );

    [Fact]
    public void A_side_that_is_too_small_is_not_said_to_keep_working() =>
        Assert.Equal(
            PlayStep.Outnumbered,
            PlayStep.Of(
                Halves,
                Across("dead"),
                [
                    ["tea"],
                    ["milk"],
                ],
                isOutnumbered: true
            )
        );

    [Fact]
    public void A_write_that_still_waits_is_not_called_the_value_of_its_side() =>
        Assert.Equal(
            PlayStep.Waiting,
            PlayStep.Of(
                Halves,
                Across("dead"),
                [
                    ["tea"],
                    ["milk"],
                ],
                isWriting: true
            )
        );

    [Fact]
    public void A_node_that_has_not_reported_yet_does_not_indicate_a_partition() =>
        Assert.Equal(PlayStep.Whole, PlayStep.Of(Whole, static (_, _) => null, []));

    [Theory]
    [InlineData("n1", null, "n1 leads.")]
    [InlineData(null, null, "No node leads now.")]
    [InlineData("n2", "n1", "n2 has taken over from n1.")]
    public void The_leader_is_named_with_the_one_that_it_has_replaced(string? leader, string? former, string text) =>
        Assert.Equal($"{text} Voters: n1, n2, n3. A write needs 2 of them.", PlayStep.SayLeader(new(leader, Whole[0], 2), former));

    private static Func<string, string, string?> All(string state) => (_, _) => state;

    private static Func<string, string, string?> Across(string state) => (node, other) => node == "n1" || other == "n1" ? state : "alive";
}
