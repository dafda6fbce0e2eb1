using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Toystore.Core;
using Toystore.EndToEnd.Processes;
using Toystore.Node;

namespace Toystore.EndToEnd.Upgrades;

/// <summary>An application that embeds a node, and whose packages are updated. Its run <c>old</c> wrote the archive.</summary>
public sealed class ReleasedApplicationTests : RealProcessTests
{
    private const string Peer = "127.0.0.1:11999"; // part of the stored topology

    private string DataDirectory => Path.Combine(Root, "data");

    [Theory]
    [InlineData("5999143", 1, "siblings")]
    [InlineData("056d2e3", 5, "siblings")]
    [InlineData("f0b1760", 6, "siblings")]
    [InlineData("cecd115", 7, "siblings")]
    [InlineData("0.9.0", 7, "siblings")]
    [InlineData("0.10.0", 8, "replace")]
    public async Task An_application_runs_on_its_old_directory_from_its_first_call_on(string release, int level, string defaultPolicy)
    {
        var archive = new ReleasedArchive(release, "application.tar.br");
        if (archive.AwaitsRecording)
        {
            Assert.Equal(Dotnet.ToystoreDll, ReleasedArchive.RecordedProgram); // the node runs in this process
            Assert.Equal(("", "1"), await RunAsync("old"));
            await archive.WriteAsync(DataDirectory);
            Directory.Delete(DataDirectory, recursive: true);
        }

        await archive.ExtractAsync(DataDirectory);
        Assert.Equal(level, RealNode.LevelOf(DataDirectory));

        Assert.Equal(("old", "2"), await RunAsync("updated"));
        Assert.Equal(ClusterLevel.Newest, RealNode.LevelOf(DataDirectory));
        Assert.Equal((defaultPolicy == "siblings" ? "old, updated" : "updated", "3"), await RunAsync("again"));
    }

    private static string TextOf(Value value) => Encoding.UTF8.GetString(value.Bytes.Span);

    // Returns the names of the earlier runs, and the number of this one.
    private async Task<(string Earlier, string Number)> RunAsync(string run)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddToystore(options =>
        {
            options.ClusterId = "5f0c0b1e-6d0a-4c57-9d43-2d8b2a3c9e12";
            options.NodeId = "n1";
            options.DataDirectory = DataDirectory;
            options.Members.Add(new MemberOptions { Id = "n1", Peer = Peer });
            options.Policies.Add(new PolicyOptions { Prefix = "count:", Policy = "lww" });
            options.Timeout = TimeSpan.FromSeconds(30);
        });
        using var host = builder.Build();
        await host.StartAsync(Cancel);

        var store = host.Services.GetRequiredService<IToystore>();
        var earlier = await store.GetAsync("runs", cancellationToken: Cancel) switch
        {
            ReadOutcome.Found found => string.Join(", ", found.Values.Select(TextOf).Order()),
            ReadOutcome.NotFound => "",
            var failure => $"The first call failed: {failure}",
        };
        Expect.Done(await store.PutAsync("runs", new Value(Encoding.UTF8.GetBytes(run)), cancellationToken: Cancel));
        var count = Expect.Done(await store.UpdateAsync("count:runs", new Update.Add(1), cancellationToken: Cancel)).Update;
        await host.StopAsync(Cancel);
        return (earlier, count is { Value: { } number } ? TextOf(number) : "no count");
    }
}
