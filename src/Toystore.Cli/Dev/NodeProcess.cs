using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using Toystore.Storage.Rocks;

namespace Toystore.Cli.Dev;

/// <summary>Starts and ends the processes of a local cluster.</summary>
internal static class NodeProcess
{
    private const int SigTerm = 15;
    private const int SigKill = 9;
    private const int SigStop = 19; // on Linux
    private const int SigContinue = 18;

    /// <summary>
    /// The shell script that becomes the node. It first redirects both outputs to the end of the log, so that the node needs no parent to
    /// read them. Through exec, the shell's process id becomes the node's. With setsid, where that exists, the node belongs to no terminal:
    /// Ctrl-C and a closed window reach it only through <c>toystore dev</c>.
    /// </summary>
    private const string Launch =
        "exec </dev/null >>\"$0\" 2>&1; if command -v setsid >/dev/null 2>&1; then exec setsid \"$@\"; else exec \"$@\"; fi";

    /// <summary>Starts a node of the cluster and writes its pid file.</summary>
    /// <exception cref="IOException">The process could not be started.</exception>
    public static ProcessMark Start(DevLayout layout, DevCluster cluster, DevMember member, int? parentProcessId)
    {
        var id = member.Id;
        PrivateDirectory.Create(layout.NodeDirectory(id)); // also for its log

        List<string> words = OperatingSystem.IsWindows()
            ? [.. SelfCommand(), NodeLog.Flag, layout.LogFile(id)]
            : ["/bin/sh", "-c", Launch, layout.LogFile(id), .. SelfCommand()];
        words.AddRange(["serve", "--config", layout.ClusterFile, "--id", id, "--data", layout.NodeDirectory(id), "--dev", layout.Root]);
        if (member.Joins is { } others)
        {
            words.AddRange(["--join", others, "--peer", member.Peer, "--http", member.Http]);
            words.AddRange(["--redis", member.Redis, "--zone", member.Zone]);
            if (member.Region is { } region)
            {
                words.AddRange(["--region", region]);
            }
        }

        if (cluster.SentinelPortOf(member) is { } sentinel)
        {
            words.AddRange(["--sentinel-port", sentinel.ToString(CultureInfo.InvariantCulture)]);
        }

        if (parentProcessId is { } parent)
        {
            words.AddRange(["--parent-pid", parent.ToString(CultureInfo.InvariantCulture)]);
        }

        // On Windows, a node that the shell starts inherits neither the console nor its handles.
        var start = new ProcessStartInfo(words[0], words.Skip(1))
        {
            UseShellExecute = OperatingSystem.IsWindows(),
            WindowStyle = ProcessWindowStyle.Hidden,
        };
        try
        {
            using var process = Process.Start(start) ?? throw new IOException($"{id} could not be started.");
            DevLayout.WritePid(layout.PidFile(id), process.Id);
            return ProcessMark.Find(process.Id) ?? new ProcessMark(process.Id, "");
        }
        catch (Win32Exception e)
        {
            throw new IOException($"{id} could not be started: {e.Message}", e);
        }
    }

    /// <summary>Asks a process to end. A paused process is resumed, so that it can.</summary>
    public static void Terminate(ProcessMark process)
    {
        Send(process, SigTerm);
        Continue(process);
    }

    /// <summary>Pauses a process until <see cref="Continue"/>; it then behaves like a machine that hangs.</summary>
    /// <exception cref="IOException">The system is not Linux.</exception>
    public static void Pause(ProcessMark process)
    {
        if (!OperatingSystem.IsLinux())
        {
            throw new IOException("A node can be paused only on Linux.");
        }

        Send(process, SigStop);
    }

    /// <summary>Resumes a paused process; does nothing to a running one.</summary>
    public static void Continue(ProcessMark process)
    {
        if (OperatingSystem.IsLinux())
        {
            Send(process, SigContinue);
        }
    }

    /// <summary>Kills a process at once, as a power cut would.</summary>
    public static void Kill(ProcessMark process) => Send(process, SigKill);

    /// <summary>
    /// Asks all processes to end, waits up to <paramref name="timeout"/>, and kills those that still run. Returns the number of killed
    /// ones.
    /// </summary>
    public static async Task<int> StopAllAsync(IReadOnlyList<ProcessMark> processes, TimeSpan timeout, TimeProvider time)
    {
        foreach (var process in processes)
        {
            Terminate(process);
        }

        var begun = time.GetTimestamp();
        var left = processes;
        while ((left = [.. left.Where(IsRunning)]).Count > 0 && time.GetElapsedTime(begun) < timeout)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(50), time, CancellationToken.None);
        }

        foreach (var process in left)
        {
            Kill(process);
        }

        return left.Count;
    }

    /// <summary>True if the process is still running.</summary>
    public static bool IsRunning(ProcessMark process) => ProcessMark.Find(process.Id) == process;

    /// <summary>Returns the command that started this program: its own executable, or dotnet with toystore.dll.</summary>
    private static IEnumerable<string> SelfCommand()
    {
        var host = Environment.ProcessPath
            ?? throw new IOException("This system does not report how this program was started: start the nodes with toystore serve.");
        return Path.GetFileNameWithoutExtension(host).Equals("dotnet", StringComparison.OrdinalIgnoreCase)
            ? [host, Path.Combine(AppContext.BaseDirectory, "toystore.dll")]
            : [host];
    }

    private static void Send(ProcessMark process, int signal)
    {
        if (!IsRunning(process))
        {
            return;
        }

        if (!OperatingSystem.IsWindows())
        {
            _ = SendSignal(process.Id, signal);
            return;
        }

        if (signal == SigTerm && StopEvent.TrySet(process.Id))
        {
            return;
        }

        try
        {
            using var running = Process.GetProcessById(process.Id);
            running.Kill();
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException or Win32Exception)
        {
            // The process has ended by itself in the meantime.
        }
    }

    [DllImport("libc", EntryPoint = "kill")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int SendSignal(int processId, int signal);
}
