using Microsoft.Playwright;

namespace Toystore.EndToEnd.Console;

/// <summary>A one-line box never joins the lines of a text from the clipboard.</summary>
[FullCheck]
public sealed class PastedLinesTests : KeyPageTests
{
    [Fact]
    public async Task Each_pasted_line_is_a_command_and_none_runs_unconfirmed_or_after_a_failure()
    {
        await StartAsync();
        Redis.Ask("MSET", "p1", "a", "order:7", "b");
        await OpenCommandLineAsync();
        await PasteAsync("Command", "del p1\r\nset order:7 x\r\n");
        await Visit.SeesAsync("Run these 2 commands?");
        await Visit.TakePictureAsync("pasted-lines");
        await ConfirmAsync("Cancel");
        Assert.Equal(2, Number("DBSIZE"));

        await PasteAsync("Command", "del p1\nset order:7 x\nincr order:7\ndel order:7");
        await ConfirmAsync("Run them");
        await Visit.SeesAsync("Stopped at line 3.");
        Assert.Equal((1, "x"), (Number("DBSIZE"), await StoredAsync("order:7")));
        Assert.Empty(Visit.Complaints);
    }

    [Fact]
    public async Task Lines_that_are_pasted_one_by_one_stay_apart()
    {
        await StartAsync();
        await OpenCommandLineAsync();
        await PasteAsync("Command", "del p1\n");
        await HoldsAsync("Command", "del p1");
        await PasteAsync("Command", "set order:7 x");
        await Visit.SeesAsync("Run these 2 commands?");
    }

    [Fact]
    public async Task Pasted_lines_run_in_the_database_of_the_last_SELECT_before_them()
    {
        await StartAsync();
        await OpenCommandLineAsync();
        await PasteAsync("Command", "select 3\nselect 4\n" + string.Concat(Enumerable.Repeat("incr n\n", 40)) + "echo finished");
        await ConfirmAsync("Run them");
        await Visit.SeesAsync("\"finished\"");
        await Page.WaitForURLAsync("**/cli?db=4");
        Redis.Ask("SELECT", "4");
        Assert.Equal(41, Number("INCR", "n"));
    }

    [Fact]
    public async Task A_pasted_element_keeps_its_line_breaks()
    {
        await StartAsync();
        Redis.Ask("RPUSH", "list", "first");
        await OpenAsync("list");
        await PasteAsync("Item", "two\nlines");
        await Visit.PressAsync("Add at the end");
        await Visit.SeesAsync("A list of 2 items");
        Assert.Equal("$9\r\ntwo\nlines\r\n", Redis.Ask("LINDEX", "list", "1"));
    }

    private async Task OpenCommandLineAsync()
    {
        await Visit.GoToAsync("cli");
        await Assertions.Expect(Visit.Button("Run")).ToBeEnabledAsync(new() { Timeout = Limit });
    }

    private async Task PasteAsync(string label, string text)
    {
        await Page.Context.GrantPermissionsAsync(["clipboard-read", "clipboard-write"]);
        await Page.EvaluateAsync("text => navigator.clipboard.writeText(text)", text);
        await Box(label).PressAsync("ControlOrMeta+V");
    }
}
