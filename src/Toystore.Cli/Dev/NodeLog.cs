using Toystore.Storage;

namespace Toystore.Cli.Dev;

/// <summary>The log file of a node of a local cluster. Windows has no shell that redirects it, so a node opens it itself there.</summary>
internal static class NodeLog
{
    /// <summary>The first argument of a process that writes all its output to the file that the second one names.</summary>
    public const string Flag = "--output-to";

    private const FileShare Shared = FileShare.ReadWrite | FileShare.Delete;

    /// <summary>Redirects the output of this process if its arguments ask for that. Returns the other arguments.</summary>
    public static string[] Redirect(string[] arguments)
    {
        if (arguments is not [Flag, var file, .. var others])
        {
            return arguments;
        }

        var log = TextWriter.Synchronized(new StreamWriter(PrivateFile.Open(file, FileMode.Append, share: Shared)) { AutoFlush = true });
        Console.SetOut(log);
        Console.SetError(log);
        AppDomain.CurrentDomain.UnhandledException += (_, crash) => log.WriteLine(crash.ExceptionObject);
        return others;
    }

    /// <summary>Returns the lines of a log, which its node may be writing.</summary>
    public static IEnumerable<string> Lines(string file)
    {
        using var reader = new StreamReader(new FileStream(file, FileMode.Open, FileAccess.Read, Shared));
        while (reader.ReadLine() is { } line)
        {
            yield return line;
        }
    }
}
