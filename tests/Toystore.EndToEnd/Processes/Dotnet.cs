using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Toystore.EndToEnd.Processes;

/// <summary>The .NET that runs this test.</summary>
internal static class Dotnet
{
    /// <summary>The folder it is installed in: the runtime lies in shared/Microsoft.NETCore.App/VERSION/ below it.</summary>
    private static readonly string Root = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", ".."));

    /// <summary>The command <c>dotnet</c>.</summary>
    public static string Host { get; } = Path.Combine(Root, OperatingSystem.IsWindows() ? "dotnet.exe" : "dotnet");

    /// <summary>The variable for builds: the compilers end before it pays off to optimize more than their hottest methods.</summary>
    public static KeyValuePair<string, string> ForBuilds { get; } = new("DOTNET_TC_CallCountThreshold", "0x1000");

    /// <summary>The command line as ./toystore runs it, or the one that <c>./check platforms</c> has built for another system.</summary>
    public static string ToystoreDll { get; } = Environment.GetEnvironmentVariable("CHECK_TOYSTORE_DLL") ?? Built("ToystoreDll");

    /// <summary>The sample application.</summary>
    public static string ShopDll { get; } = Built("ShopDll");

    /// <summary>The sample with a work queue.</summary>
    public static string OrdersDll { get; } = Built("OrdersDll");

    /// <summary>The order program of the README.</summary>
    public static string ReadmeProgramDll { get; } = Built("ReadmeProgramDll");

    /// <summary>The worker that records which jobs it holds.</summary>
    public static string QueueHostDll { get; } = Built("QueueHostDll");

    /// <summary>The sample app host.</summary>
    public static string AppHostDll { get; } = Built("AppHostDll");

    /// <summary>The app host with a stand-in for Kubernetes.</summary>
    public static string KubernetesHostDll { get; } = Built("KubernetesHostDll");

    /// <summary>The folder of the checkout that these tests were built from.</summary>
    public static string Repository { get; } = FindRepository();

    /// <summary>Returns the README and the pages of the manual, relative to <see cref="Repository"/>.</summary>
    public static IEnumerable<string> Pages() =>
        Directory
            .EnumerateFiles(Path.Combine(Repository, "docs"), "*.md", SearchOption.AllDirectories)
            .Select(static page => Path.GetRelativePath(Repository, page))
            .Order(StringComparer.Ordinal)
            .Prepend("README.md");

    /// <summary>The folder of the SDK: thousands of files, a few of them over 16 MiB.</summary>
    public static string SdkFolder() =>
        Directory
            .EnumerateDirectories(Path.Combine(Root, "sdk"))
            .Where(folder => File.Exists(Path.Combine(folder, "dotnet.dll")))
            .Order(StringComparer.Ordinal)
            .LastOrDefault()
        ?? throw new DirectoryNotFoundException($"There is no SDK below {Root}: these tests need the one that builds them.");

    private static string FindRepository([CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "..", "..", ".."));

    private static string Built(string name) =>
        typeof(Dotnet).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(metadata => metadata.Key == name).Value!;
}
