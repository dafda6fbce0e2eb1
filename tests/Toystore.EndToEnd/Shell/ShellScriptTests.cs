using System.Runtime.Versioning;
using System.Text.RegularExpressions;
using Toystore.EndToEnd.Packaging;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Shell;

/// <summary>The scripts of a clone, run in a copy with a stand-in for <c>dotnet</c>.</summary>
[UnsupportedOSPlatform("windows")]
public sealed partial class ShellScriptTests : RealProcessTests
{
    // Each run of tests passes 10, and each run of the simulator 5.
    private const string PassingTests = """
        case $1 in
          test) printf '  failed: 0\n  succeeded: 10\n  skipped: 0\n' ;;
          *Simulation.dll) echo '5 passed, 0 failed' ;;
        esac
        """;

    private static readonly string[] Scripts =
    [
        "run",
        "toystore",
        "check",
        "pack",
        ".ci/run",
        "tests/install-tools",
        "tests/Released/interrupt",
        "tests/Released/record",
        "tests/Released/sample",
    ];

    public ShellScriptTests()
    {
        foreach (var file in Scripts.Concat(["pack.proj", "Directory.Build.props"]))
        {
            Write(file, File.ReadAllText(Path.Combine(Dotnet.Repository, file)));
        }

        Write("tests/install-tools", "#!/bin/sh\necho install-tools >>calls");
        Write("tests/platforms", "check_windows() { echo Wine >>calls; }\ncheck_arm64() { echo QEMU >>calls; }");
    }

    private string Clone => Path.Combine(Root, "src", "my clone");

    private string Calls => File.ReadAllText(Path.Combine(Clone, "calls"));

    [Fact]
    public void No_script_needs_a_newer_bash_than_macOS_has_or_an_option_of_GNU() =>
        Assert.All(Scripts, script => Assert.DoesNotMatch(NotOnMacOS(), File.ReadAllText(Path.Combine(Dotnet.Repository, script))));

    [Fact]
    public async Task The_first_run_keeps_waiting_for_a_silent_build_when_read_times_out_as_in_bash_3()
    {
        // The first read times out, with the same status as at the end of the input.
        Write("bashrc", """read() { [ -n "${waited:-}" ] || { waited=yes; SECONDS=$((SECONDS + 8)); return 1; }; builtin read "$@"; }""");
        FakeDotnet("""[ "$1" != build ] || { echo '  Toystore.Core -> x'; mkdir -p "$2/bin/Release/publish"; }""");
        var result = (await RunAsync("run")).Expect(0);
        Assert.EndsWith("  ... still compiling\n  Toystore.Core is built\n", result.Error, StringComparison.Ordinal);
        Assert.EndsWith("toystore.dll dev\n", Calls, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_build_that_fails_without_an_error_is_reported()
    {
        FakeDotnet("exit 137");
        Assert.Contains("The build failed", (await RunAsync("run")).Expect(1).Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", 35, false)]
    [InlineData("quick", 15, false)]
    [InlineData("rest", 45, true)]
    [InlineData("full", 45, true)]
    public async Task A_check_ends_with_its_total_and_only_the_long_ones_install_programs(string form, int passed, bool installs)
    {
        FakeDotnet(PassingTests);
        Assert.EndsWith($"\n{passed} passed, 0 failed\n", (await RunAsync("check", form)).Expect(0).Output, StringComparison.Ordinal);
        Assert.Equal(installs, Calls.Contains("install-tools", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("rest", false)]
    [InlineData("platforms", true)]
    [InlineData("full", true)]
    public async Task The_full_check_includes_the_other_platforms(string form, bool includes)
    {
        FakeDotnet(PassingTests);
        (await RunAsync("check", form)).Expect(0);
        Assert.Equal(includes, Calls.EndsWith("Wine\nQEMU\n", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("", 0, "64 passed, 0 failed, 2 skipped")]
    [InlineData(@"\033[0m\033[37m", 0, "64 passed, 0 failed, 2 skipped")]
    [InlineData("", 3, "61 passed, 3 failed, 2 skipped")]
    public async Task The_tests_under_an_emulator_are_counted_with_or_without_colours(string colour, int failed, string total)
    {
        FakeDotnet(PassingTests);
        var summary = $@"{colour}   Tests  Total: 66, Errors: 0, Failed: {failed}, Skipped: 2, Not Run: 0, Time: 9.2s\r\n";
        Write("tests/platforms", $"check_windows() {{ run_tests Windows printf '{summary}'; }}\ncheck_arm64() {{ :; }}");
        var result = (await RunAsync("check", "platforms")).Expect(failed == 0 ? 0 : 1);
        Assert.EndsWith($"\n{total}\n", result.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("nothing", 0, "80 passed, 0 failed")]
    [InlineData("--filter-trait Category=Smoke", 1, "77 passed, 2 failed, 1 skipped")]
    [InlineData("csharpier", 1, "35 passed, 1 failed")]
    [InlineData("build Toystore.slnx", 1, "0 passed, 2 failed")]
    public async Task CI_runs_both_checks_whatever_fails_and_ends_with_one_total(string failing, int exitCode, string total)
    {
        FakeDotnet($"""case "$*" in *'{failing}'*) printf 'failed: 2\nsucceeded: 7\nskipped: 1\n'; exit 2 ;; esac; {PassingTests}""");
        Assert.EndsWith($"\n{total}\n", (await RunAsync(".ci/run")).Expect(exitCode).Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "--check basic")]
    [InlineData("quick", "--check quick")]
    [InlineData("rest", "--check rest")]
    [InlineData("full", "--check basic then --check rest then --mutations")]
    public async Task A_check_asks_one_simulator_for_its_seeds(string form, string arguments)
    {
        FakeDotnet(PassingTests);
        (await RunAsync("check", form)).Expect(0);
        var call = Assert.Single(Calls.Split('\n'), static line => line.Contains("Simulation.dll", StringComparison.Ordinal));
        Assert.EndsWith($"Simulation.dll {arguments}", call, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Installed_packages_outlive_the_clone()
    {
        Write("artifacts/packages/Toystore.0.1.0.nupkg", "");
        FakeDotnet($"""case $1 in msbuild | nuget) exec '{Dotnet.Host}' "$@" ;; esac""");
        (await RunAsync("pack", "--install")).Expect(0);
        Directory.Delete(Clone, recursive: true);

        var settings = Path.Combine(Root, ".nuget", "NuGet");
        var source = Path.Combine(settings, "toystore");
        Assert.Contains($"\"{source}\"", File.ReadAllText(Path.Combine(settings, "NuGet.Config")), StringComparison.Ordinal);
        Assert.Single(Directory.GetFiles(source, "*.nupkg"));
    }

    [Theory]
    [InlineData("Fix what isn't 100% \"right\"; really", false, "RELEASE.1800000000")]
    [InlineData("Release RELEASE", false, "RELEASE")]
    [InlineData("Release 0.1.0", false, "RELEASE.1800000000")]
    [InlineData("Release RELEASE", true, "RELEASE.NOW")]
    [InlineData(null, false, "RELEASE.NOW")]
    public async Task The_packages_of_a_commit_have_one_version_in_every_clone(string? subject, bool isChanged, string expected)
    {
        FakeDotnet($"""case $1 in msbuild) exec '{Dotnet.Host}' "$@" ;; esac""");
        Write(".gitignore", "calls");
        if (subject is not null)
        {
            Write("subject", subject.Replace("RELEASE", PackageFeed.Release, StringComparison.Ordinal));
            Write(
                "commit",
                "git init -q && git add -A && GIT_COMMITTER_DATE='1800000000 +0000' git -c user.name=a -c user.email=a@b commit -qF subject"
            );
            (await RunAsync("commit")).Expect(0);
        }

        if (isChanged)
        {
            Write("src/New.cs", "");
        }

        var before = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        (await RunAsync("pack")).Expect(0);

        var after = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        var version = Calls.Split("-p:PackageVersion=")[1].Trim().Replace(PackageFeed.Release, "RELEASE", StringComparison.Ordinal);
        var isNow = long.TryParse(version.Split('.')[^1], out var time) && time >= before && time <= after;
        Assert.Equal(expected, isNow ? "RELEASE.NOW" : version);
    }

    [Theory]
    [InlineData("src", "True")]
    [InlineData("tests", "False")]
    public async Task In_a_clone_below_a_folder_named_src_only_its_own_src_is_the_product(string folder, string isProduct)
    {
        Write($"{folder}/A/A.csproj", """<Project Sdk="Microsoft.NET.Sdk" />""");
        Assert.Equal(isProduct, (await RunAsync(Dotnet.Host, "msbuild", $"{folder}/A", "-getProperty:IsProduct")).Expect(0).Output.Trim());
    }

    private Task<CommandResult> RunAsync(string program, params string[] words) =>
        Keep(
                RunningProcess.Start(
                    "env",
                    [Path.Combine(Clone, program), .. words],
                    directory: Clone,
                    environment:
                    [
                        new("PATH", $"{Clone}/bin:{Environment.GetEnvironmentVariable("PATH")}"),
                        new("BASH_ENV", $"{Clone}/bashrc"),
                        new("HOME", Root),
                        new("DOTNET_CLI_HOME", Root),
                        new("DOTNET_NOLOGO", "1"),
                        new("DOTNET_GENERATE_ASPNET_CERTIFICATE", "false"),
                    ]
                )
            )
            .EndAsync(Cancel);

    private void FakeDotnet(string script) => Write("bin/dotnet", $"#!/bin/sh\necho \"$*\" >>calls\n{script}\n");

    private void Write(string file, string text)
    {
        var path = Path.Combine(Clone, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }

    [GeneratedRegex(
        @"\b(mapfile|readarray|coproc|nproc|(declare|local) -[Agn]|wait -n|sed -[uirz]|date -[dr]|grep -P|readlink -f|stat -c)\b|\$\{\w+[,^]|&>>|\|&"
    )]
    private static partial Regex NotOnMacOS();
}
