using System.Globalization;
using Toystore.Settings;
using Toystore.Storage;
using Toystore.Storage.Rocks;

namespace Toystore.Cli.Dev;

/// <summary>
/// The paths of a local cluster: <c>cluster.json</c>, <c>pid</c> (of <c>toystore dev</c>), and for each node <c>n1/</c> with its data, its
/// <c>pid</c> and its <c>log</c>.
/// </summary>
internal sealed class DevLayout(string directory)
{
    private static readonly TimeSpan ClockGrain = TimeSpan.FromSeconds(2); // of the times of files and processes

    public string Root { get; } = Path.GetFullPath(directory);

    public string ClusterFile => Path.Combine(Root, "cluster.json");

    public string SupervisorPidFile => Path.Combine(Root, "pid");

    /// <summary>The file of injected network faults; missing if there are none.</summary>
    public string FaultsFile => Path.Combine(Root, "faults.json");

    private string DelayFile => Path.Combine(Root, "delay");

    private string TokenFile => Path.Combine(Root, "token");

    public string NodeDirectory(string id) => Path.Combine(Root, id);

    public string PidFile(string id) => Path.Combine(Root, id, "pid");

    public string LogFile(string id) => Path.Combine(Root, id, "log");

    /// <summary>Returns the <c>--delay</c> with which the cluster was last started; zero if it had none.</summary>
    public TimeSpan ReadDelay() =>
        File.Exists(DelayFile) && DurationText.TryParse(File.ReadAllText(DelayFile), out var delay) ? delay : TimeSpan.Zero;

    /// <summary>Sets the <c>--delay</c> for the nodes that start from now on.</summary>
    public void WriteDelay(TimeSpan? roundTrip)
    {
        File.Delete(DelayFile);
        if (roundTrip is { } time)
        {
            File.WriteAllText(DelayFile, FormattableString.Invariant($"{time.TotalMilliseconds}ms"));
        }
    }

    /// <summary>Returns the token with which the nodes use each other's HTTP API once there are users; null if there is none.</summary>
    public string? ReadToken() => File.Exists(TokenFile) && File.ReadAllText(TokenFile) is { Length: > 0 } token ? token : null;

    /// <summary>Draws that token for the nodes that start from now on. Only the owner of their data can read it.</summary>
    public void DrawToken()
    {
        using var file = new StreamWriter(PrivateFile.Overwrite(TokenFile));
        file.Write(new GeneratedSecret().Text);
    }

    /// <summary>Returns the process id in a pid file; null if the file is missing or malformed.</summary>
    public static int? ReadPid(string file)
    {
        try
        {
            return int.TryParse(File.ReadAllText(file).Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out var id) && id > 0
                ? id
                : null;
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>Writes a pid file atomically.</summary>
    public static void WritePid(string file, int id)
    {
        PrivateDirectory.Create(Path.GetDirectoryName(file)!);
        File.WriteAllText(file + ".tmp", id.ToString(CultureInfo.InvariantCulture) + "\n");
        File.Move(file + ".tmp", file, overwrite: true);
    }

    /// <summary>
    /// Returns the running process of a node, or null. The process id in the pid file counts only if it belongs to a toystore with this
    /// node's directory, and not to another program that got the same id later.
    /// </summary>
    public ProcessMark? RunningNode(string id) =>
        Running(PidFile(id), words => words.Contains(NodeDirectory(id), StringComparison.Ordinal));

    /// <summary>Returns the running <c>toystore dev</c>, or null.</summary>
    public ProcessMark? RunningSupervisor() =>
        Running(SupervisorPidFile, words => words.Split(' ').Contains("dev", StringComparer.Ordinal));

    /// <summary>Deletes the files of a cluster, and nothing else that is in the directory.</summary>
    public void Clear(IEnumerable<string> ids)
    {
        foreach (var id in ids.Where(id => Directory.Exists(NodeDirectory(id))))
        {
            Directory.Delete(NodeDirectory(id), recursive: true);
        }

        File.Delete(ClusterFile);
        File.Delete(DevCluster.AddedFile(ClusterFile));
        File.Delete(SupervisorPidFile);
        File.Delete(FaultsFile);
        File.Delete(DelayFile);
        File.Delete(TokenFile);
    }

    private static ProcessMark? Running(string pidFile, Func<string, bool> isOurs)
    {
        if (ReadPid(pidFile) is not { } id || ProcessMark.Find(id) is not { } process)
        {
            return null;
        }

        var words = ProcessMark.CommandLine(id);
        if (Platform.UsesLinux)
        {
            return words.Contains("toystore", StringComparison.OrdinalIgnoreCase) && isOurs(words) ? process : null;
        }

        // Other systems tell only the name. A process that got the id later has started after the file was written.
        return words.ToLowerInvariant() is "toystore" or "dotnet" && process.StartedBefore(File.GetLastWriteTimeUtc(pidFile) + ClockGrain)
            ? process
            : null;
    }
}
