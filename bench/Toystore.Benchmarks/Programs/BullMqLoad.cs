using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;

namespace Toystore.Benchmarks.Programs;

/// <summary>BullMQ's producers and a worker, in one Node.js process (<c>bullmq.js</c>).</summary>
internal static class BullMqLoad
{
    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "Programs");

    /// <summary>Installs BullMQ beside the script. Returns false if <c>npm</c> is not on the PATH.</summary>
    public static async Task<bool> TryInstallAsync()
    {
        try
        {
            await RunAsync("npm", "install", "--no-audit", "--no-fund");
            return true;
        }
        catch (Win32Exception)
        {
            return false;
        }
    }

    /// <summary>Returns the load. An empty <paramref name="prefix"/> leaves BullMQ's default.</summary>
    public static RedisLoad Of(string name, int jobs, int callers, string prefix) =>
        new(name, jobs, async (port, _) =>
            double.Parse(await RunAsync("node", "bullmq.js", $"{port}", $"{jobs}", $"{callers}", prefix), CultureInfo.InvariantCulture)
        );

    /// <summary>Runs jobs until it is cancelled, with at most <paramref name="waitingMax"/> of them in the queue.</summary>
    public static async Task SustainAsync(int port, int callers, int waitingMax, Action<int> count, CancellationToken cancellationToken)
    {
        using var process = Process.Start(
            new ProcessStartInfo("node", ["bullmq-sustained.js", $"{port}", $"{callers}", $"{waitingMax}"])
            {
                WorkingDirectory = Folder,
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            }
        )!;
        await using var stopping = cancellationToken.Register(process.StandardInput.Close);
        while (await process.StandardOutput.ReadLineAsync(CancellationToken.None) is { } line)
        {
            count(int.Parse(line, CultureInfo.InvariantCulture));
        }

        if (!cancellationToken.IsCancellationRequested)
        {
            throw new InvalidOperationException("BullMQ has failed. Its error is above.");
        }
    }

    private static async Task<string> RunAsync(string program, params string[] words)
    {
        using var process = Process.Start(
            new ProcessStartInfo(program, words) { WorkingDirectory = Folder, RedirectStandardOutput = true }
        )!;
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return process.ExitCode == 0 ? output : throw new InvalidOperationException($"{program} {words[0]} failed. Its error is above.");
    }
}
