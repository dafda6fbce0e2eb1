using Toystore.Server.Console;

namespace Toystore.Tests.Server.Console;

/// <summary>The sentence about the progress of moves.</summary>
public sealed class MovesTextTests
{
    private static readonly MovesReport Waiting = new(
        "1.1",
        false,
        "All copies are made. n2 is down.",
        8,
        0,
        0,
        0,
        null,
        [],
        ["n2 is down."],
        []
    );

    [Fact]
    public void Each_figure_is_given_once_in_the_format_of_the_console() =>
        Assert.Equal(
            $"Slot copies still to make: {Figures.Count(4096)}, about {Figures.Bytes(3000)}, in about {Figures.Long(90)}. Slots moving now: 8.",
            MovesText.Of(Waiting with { Copies = 4096, Bytes = 3000, Seconds = 90 })
        );

    [Fact]
    public void The_reasons_for_a_delay_are_left_to_the_page() => Assert.Equal("All copies are made.", MovesText.Of(Waiting));
}
