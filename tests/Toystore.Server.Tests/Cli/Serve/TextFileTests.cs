using System.Text;
using Toystore.Cli;
using Toystore.Cli.Serve;
using Toystore.Tests.Storage;

namespace Toystore.Tests.Cli.Serve;

public sealed class TextFileTests : IDisposable
{
    private const string Text = "{\n  \"policies\": [{ \"prefix\": \"café:\", \"policy\": \"lww\" }]\n}\n";

    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void A_file_is_read_in_whatever_Unicode_it_says_it_is()
    {
        foreach (
            var encoding in (Encoding[])
                [new UTF8Encoding(false), new UTF8Encoding(true), Encoding.Unicode, Encoding.BigEndianUnicode, Encoding.UTF32]
        )
        {
            Assert.Equal(Text, TextFile.Read(Written([.. encoding.GetPreamble(), .. encoding.GetBytes(Text)])));
        }
    }

    [Fact]
    public void A_file_in_another_encoding_is_refused_with_the_place()
    {
        var problem = Assert.Throws<UsageException>(() => TextFile.Read(Written(Encoding.Latin1.GetBytes(Text))));
        Assert.Contains("is not UTF-8 text: see line 2.", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cluster_file_in_another_encoding_starts_no_node()
    {
        using var terminal = new TestTerminal { StartNode = (_, _) => throw new InvalidOperationException("It was started.") };
        Assert.Equal(
            ExitCode.Usage,
            await terminal.RunAsync("serve", "--data", _directory["n1"], "--config", Written(Encoding.Latin1.GetBytes(Text)))
        );
        Assert.Contains("is not UTF-8", terminal.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_variable_is_taken_without_its_line_end_and_refused_if_it_is_no_text()
    {
        ServeSettings? started = null;
        using var terminal = new TestTerminal
        {
            StartNode = (settings, _) =>
            {
                started = settings;
                return Task.FromResult(ExitCode.Done);
            },
        };
        foreach (
            var (name, value) in new[]
            {
                ("DATA", _directory["n1"] + "\n"),
                ("ID", "n2\r\n"),
                ("HTTP", "127.0.0.1:8105\n"),
                ("POLICIES", "café:=lww\n"),
            }
        )
        {
            terminal.Environment["TOYSTORE_" + name] = value;
        }

        Assert.Equal(ExitCode.Done, await terminal.RunAsync("serve"));
        Assert.Equal(
            (_directory["n1"], "n2", 8105, "café:"),
            (started!.DataDirectory, started.Id.ToString(), started.ListenHttp!.Port, started.Policies[0].Prefix)
        );

        terminal.Environment["TOYSTORE_POLICIES"] = "caf\uFFFD:=lww";
        Assert.Equal(ExitCode.Usage, await terminal.RunAsync("serve"));
        Assert.Contains("TOYSTORE_POLICIES is not UTF-8", terminal.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("lww", terminal.Error, StringComparison.Ordinal); // it may be a secret
        Assert.Equal(ExitCode.Usage, await terminal.RunAsync("serve", "--policy", "caf\uFFFD:=lww"));
        Assert.Contains("--policy is not UTF-8", terminal.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_is_stopped_during_startup_exits_cleanly()
    {
        using var stopping = new CancellationTokenSource();
        using var terminal = new TestTerminal
        {
            StartNode = async (_, cancellationToken) =>
            {
                stopping.Cancel();
                await Task.Delay(Timeout.Infinite, cancellationToken);
                return ExitCode.Failed;
            },
        };
        Assert.Equal(ExitCode.Done, await terminal.RunAsync(stopping.Token, "serve", "--data", _directory["n1"]));
    }

    private string Written(byte[] bytes)
    {
        var path = _directory["cluster.json"];
        File.WriteAllBytes(path, bytes);
        return path;
    }
}
