using Spectre.Console;

namespace Toystore.Cli.Moving;

/// <summary>Shows the progress of an import or export, if the output is a terminal.</summary>
internal static class ProgressBar
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// Awaits <paramref name="work"/>. <paramref name="describe"/> is given the seconds so far, and returns the part that is done, 0 to 1
    /// or null if that is unknown, and the text.
    /// </summary>
    public static async Task ShowAsync(
        Terminal terminal,
        Task work,
        Func<double, (double? Part, string Text)> describe,
        CancellationToken cancellationToken
    )
    {
        if (terminal.Interactive)
        {
            var begun = TimeProvider.System.GetTimestamp();
            await terminal
                .Progress.Progress()
                .AutoClear(true)
                .Columns(new SpinnerColumn(), new ProgressBarColumn(), new TaskDescriptionColumn { Alignment = Justify.Left })
                .StartAsync(async context =>
                {
                    var bar = context.AddTask("Files", maxValue: 1);
                    while (!work.IsCompleted)
                    {
                        var seconds = Math.Max(0.001, TimeProvider.System.GetElapsedTime(begun).TotalSeconds);
                        var (part, text) = describe(seconds);
                        bar.IsIndeterminate = part is null;
                        bar.Value = part ?? 0;
                        bar.Description = text;
                        await Task.WhenAny(work, Task.Delay(Interval, TimeProvider.System, cancellationToken));
                    }
                });
        }

        await work;
    }
}
