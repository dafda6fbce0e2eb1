using Spectre.Console;
using Toystore.Core.Placement;
using Toystore.Queues;

namespace Toystore.Cli.Backup;

/// <summary>Shows the progress of a backup, a restore or a check: as a bar on a terminal, otherwise as a line every ten seconds.</summary>
internal static class BackupProgressBar
{
    private static readonly TimeSpan BetweenPictures = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan BetweenLines = TimeSpan.FromSeconds(10);

    /// <summary>Awaits work, and shows how far it is.</summary>
    public static async Task ShowAsync(Terminal terminal, string doing, Task work, Func<BackupProgress> look)
    {
        if (!terminal.Interactive)
        {
            while (!await work.EndsWithinAsync(BetweenLines, TimeProvider.System))
            {
                terminal.Error.WriteLine($"{100 * look().Slots / Slot.Count} % {Text()}");
            }
        }
        else
        {
            await terminal
                .Progress.Progress()
                .AutoClear(true)
                .Columns(
                    new SpinnerColumn(),
                    new ProgressBarColumn(),
                    new PercentageColumn(),
                    new RemainingTimeColumn(),
                    new TaskDescriptionColumn()
                )
                .StartAsync(async context =>
                {
                    for (var bar = context.AddTask(doing, maxValue: Slot.Count); !work.IsCompleted; )
                    {
                        bar.Value = look().Slots;
                        bar.Description = Text();
                        await work.EndsWithinAsync(BetweenPictures, TimeProvider.System);
                    }
                });
        }

        await work;

        string Text() => $"{doing}: {Figures.Count(look().Keys, "key")}, {Figures.Bytes(look().Bytes)}";
    }
}
