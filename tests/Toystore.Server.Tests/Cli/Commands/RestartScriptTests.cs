using System.Diagnostics;
using System.Runtime.Versioning;
using Toystore.Tests.Storage;

namespace Toystore.Tests.Cli.Commands;

/// <summary>The <c>restart.sh</c> of <c>toystore init</c>, with a script in the place of kubectl.</summary>
[UnsupportedOSPlatform("windows")]
[Integration]
public sealed class RestartScriptTests
{
    // An evicted pod is seen four times: still ready while it terminates, gone, starting, and ready.
    private const string Kubectl = """
        #!/bin/sh
        [ "$1 $2" = "--namespace shop" ] || exit 9
        case "$3 $4" in
          "get pods") printf 'toystore-0 toystore-1 toystore-2' ;;
          "create --raw")
            pod=$(basename "$(dirname "$5")")
            grep -q "\"name\":\"$pod\"" && [ "$pod" != "$REFUSED" ] || exit 1
            echo "evicted $pod" >>log
            printf 'old True\n\nnew False\nnew True\n' >"$pod" ;;
          "get pod")
            [ -s "$5" ] || { printf 'old True'; exit; }
            head -n 1 "$5"
            sed -i 1d "$5"
            [ -s "$5" ] || echo "ready $5" >>log ;;
        esac
        """;

    [Theory]
    [InlineData("none", 0, 3)]
    [InlineData("toystore-1", 1, 1)]
    public async Task A_pod_is_evicted_when_the_one_before_is_back_and_a_refusal_stops_it(string refused, int exitCode, int restarted)
    {
        using var files = new TemporaryDirectory();
        using var terminal = new TestTerminal();
        Assert.Equal(0, await terminal.RunAsync("init", files.Root, "--for", "kubernetes", "--namespace", "shop"));
        foreach (var (name, text) in ((string, string)[])[("kubectl", Kubectl), ("sleep", "#!/bin/sh")])
        {
            File.WriteAllText(files[name], text + "\n");
            File.SetUnixFileMode(files[name], UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }

        var start = new ProcessStartInfo("/bin/sh", "restart.sh")
        {
            WorkingDirectory = files.Root,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["PATH"] = $"{files.Root}:/usr/bin:/bin", ["REFUSED"] = refused },
        };
        using var script = Process.Start(start)!;
        await script.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.Equal(exitCode, script.ExitCode);
        Assert.Equal(
            Enumerable.Range(0, restarted).SelectMany(index => (string[])[$"evicted toystore-{index}", $"ready toystore-{index}"]),
            File.ReadAllLines(files["log"])
        );
    }
}
