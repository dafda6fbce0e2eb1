using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace Toystore.Testing;

/// <summary>
/// Checks that this machine has what a test needs. The test is skipped if it does not, and fails instead with <c>CI=true</c>. The list of
/// packages to install is in <c>tests/install-tools</c>.
/// </summary>
internal static class Machine
{
    private const int SysAdmin = 21; // CAP_SYS_ADMIN

    /// <summary>The directory for programs that the tests build or fetch once.</summary>
    public static string Cache { get; } =
        Path.Combine(
            Environment.GetEnvironmentVariable("XDG_CACHE_HOME") is { Length: > 0 } set
                ? set
                : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache"),
            "toystore"
        );

    /// <summary>True if the tests run as Windows programs in <c>./check platforms</c>.</summary>
    public static bool IsWine { get; } = OperatingSystem.IsWindows() && Environment.GetEnvironmentVariable("WINEPREFIX") is not null;

    /// <summary>Returns the path of the first of these programs that is installed, or null.</summary>
    public static string? Find(params string[] programs) =>
        (
            from program in programs
            from folder in (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
            select Path.Combine(folder, program)
        ).FirstOrDefault(File.Exists);

    /// <summary>Returns the path of the first of these programs that is installed, and ends the test if there is none.</summary>
    public static string RequireProgram(params string[] programs)
    {
        var path = Find(programs);
        Require(path is not null, $"This test needs {programs[0]}. tests/install-tools installs it, or prints the command that does.");
        return path;
    }

    /// <summary>Ends the test unless this process may mount file systems and create network namespaces.</summary>
    public static void RequireRoot()
    {
        var capabilities = File.ReadLines("/proc/self/status").Single(line => line.StartsWith("CapEff:", StringComparison.Ordinal));
        var bits = ulong.Parse(capabilities.Split('\t')[1], NumberStyles.HexNumber, CultureInfo.InvariantCulture);
        Require(
            (bits & (1UL << SysAdmin)) != 0,
            "This test mounts a file system or creates a network namespace. Run it as root; a container needs --privileged."
        );
    }

    /// <summary>Skips a test that creates keys for certificates, if it runs under Wine.</summary>
    public static void SkipIfKeysCannotBeCreated() =>
        Assert.SkipWhen(IsWine, "Wine cannot create the elliptic-curve keys of certificates.");

    /// <summary>Skips a test that resets a connection while the other end is sending, if it runs under Wine.</summary>
    public static void SkipIfResetsLeaveSendsPending() =>
        Assert.SkipWhen(IsWine, "Wine may never complete a send if the other end resets the connection.");

    /// <summary>Ends the test with this reason unless the machine has what it needs.</summary>
    public static void Require([DoesNotReturnIf(false)] bool isAvailable, string reason)
    {
        Assert.False(
            Environment.GetEnvironmentVariable("CHECK_SDK_ONLY") == "true",
            $"./check may need only the .NET SDK, so add [Integration] to this test, or remove its [Smoke]. {reason}"
        );
        Assert.True(isAvailable || Environment.GetEnvironmentVariable("CI") != "true", $"{reason} With CI=true, it may not be skipped.");
        Assert.SkipUnless(isAvailable, reason);
    }
}
