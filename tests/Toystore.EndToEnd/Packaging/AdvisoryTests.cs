using System.Net;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Packaging;

/// <summary>A restore with the repository's settings, while a source of advisories lists one for a package that it uses.</summary>
[FullCheck]
public sealed class AdvisoryTests : RealProcessTests
{
    [Theory]
    [InlineData(false, 0, "warning NU1904")]
    [InlineData(true, 1, "error NU1904")]
    public async Task An_advisory_fails_only_the_restore_of_the_full_check(bool isFullCheck, int exitCode, string said)
    {
        var address = $"http://127.0.0.1:{FreePorts.Take(1)[0]}/";
        using var source = new HttpListener { Prefixes = { address } };
        source.Start();
        _ = ServeAsync(source, address);
        await WriteProjectAsync(address);

        string[] restore = ["restore", "-nodeReuse:false", $"-p:FailOnAdvisories={isFullCheck}"];
        var result = await Keep(RunningProcess.Start(Dotnet.Host, restore, directory: Root)).EndAsync(Cancel);

        Assert.Contains(said, result.Expect(exitCode).Output, StringComparison.Ordinal);
    }

    private static async Task ServeAsync(HttpListener source, string address)
    {
        try
        {
            while (true)
            {
                var call = await source.GetContextAsync();
                await using var body = new StreamWriter(call.Response.OutputStream);
                await body.WriteAsync(AnswerTo(call.Request.Url!.AbsolutePath, address));
            }
        }
        catch (Exception e) when (e is HttpListenerException or ObjectDisposedException)
        {
            // the test has ended
        }
    }

    private static string AnswerTo(string path, string address) =>
        path switch
        {
            "/index.json" => $$"""{"version":"3.0.0","resources":[{"@id":"{{address}}pages.json","@type":"VulnerabilityInfo/6.7.0"}]}""",
            "/pages.json" => $$"""[{"@name":"base","@id":"{{address}}page.json","@updated":"2027-01-01T00:00:00Z"}]""",
            _ => $$"""{"cronos":[{"url":"{{address}}advisory","severity":3,"versions":"(, 99.0.0)"}]}""",
        };

    private async Task WriteProjectAsync(string advisories)
    {
        foreach (var file in (string[])["Directory.Build.props", "Directory.Packages.props"])
        {
            File.Copy(Path.Combine(Dotnet.Repository, file), Path.Combine(Root, file));
        }

        await File.WriteAllTextAsync(
            Path.Combine(Root, "A.csproj"),
            """<Project Sdk="Microsoft.NET.Sdk"><ItemGroup><PackageReference Include="Cronos" /></ItemGroup></Project>""",
            Cancel
        );
        await File.WriteAllTextAsync(
            Path.Combine(Root, "nuget.config"),
            $"""
            <configuration>
              <auditSources><clear /><add key="ours" value="{advisories}index.json" allowInsecureConnections="true" /></auditSources>
            </configuration>
            """,
            Cancel
        );
    }
}
