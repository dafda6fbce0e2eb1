using System.Security.Cryptography.X509Certificates;
using Toystore.Cli;
using Toystore.Cli.Certificates;
using Toystore.Core;
using Toystore.Tests.Storage;

namespace Toystore.Tests.Cli.Commands;

public sealed class CertificatesCommandTests : IDisposable
{
    private readonly TemporaryDirectory _files = new();
    private readonly TestTerminal _terminal = new();

    public void Dispose()
    {
        _terminal.Dispose();
        _files.Dispose();
    }

    [Fact]
    public async Task Make_writes_an_authority_and_two_files_for_each_node_and_only_their_owner_reads_the_keys()
    {
        Assert.Equal(ExitCode.Done, await _terminal.RunAsync("certificates", "make", _files["new"], "n1", "n2"));
        var files = Directory.GetFiles(_files["new"]).Order(StringComparer.Ordinal).ToList();
        Assert.Equal(["ca.key", "ca.pem", "n1.key", "n1.pem", "n2.key", "n2.pem"], files.Select(Path.GetFileName));
        foreach (var key in files.Where(file => Path.GetExtension(file) == ".key"))
        {
            Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode(key) == (UnixFileMode.UserRead | UnixFileMode.UserWrite));
        }
    }

    [Fact]
    public async Task A_later_node_gets_a_certificate_of_the_same_authority_with_its_hosts()
    {
        await _terminal.RunAsync("certificates", "make", _files.Root, "n1");
        var authority = File.ReadAllText(_files["ca.pem"]);
        Assert.Equal(ExitCode.Done, await _terminal.RunAsync("certificates", "make", _files.Root, "n2=db2.example.com,10.0.0.2"));
        using var made = Read("n2");
        Assert.Equal(authority, File.ReadAllText(_files["ca.pem"]));
        Assert.All(["n2", "db2.example.com", "10.0.0.2"], host => Assert.True(made.MatchesHostname(host, allowCommonName: false)));
    }

    [Fact]
    public async Task Renew_gives_another_year_to_the_same_key_and_names()
    {
        new CertificateFolder(_files.Root, DateTimeOffset.UtcNow.AddMonths(-13)).Make([(new NodeId(1), ["db1.example.com"])]);
        var key = File.ReadAllText(_files["n1.key"]);
        Assert.Equal(ExitCode.Done, await _terminal.RunAsync("certificates", "renew", _files.Root));
        using var renewed = Read("n1");
        Assert.InRange((renewed.NotAfter - DateTime.Now).TotalDays, 364, 367);
        Assert.Equal((key, true), (File.ReadAllText(_files["n1.key"]), renewed.MatchesHostname("db1.example.com")));
    }

    [Theory]
    [InlineData(-119, ExitCode.Done)]
    [InlineData(-121, ExitCode.Usage)]
    public async Task No_certificate_outlasts_its_authority(int months, int exitCode)
    {
        new CertificateFolder(_files.Root, DateTimeOffset.UtcNow.AddMonths(months)).Make([(new NodeId(1), [])]);
        Assert.Equal(exitCode, await _terminal.RunAsync("certificates", "renew", _files.Root));
        using var certificate = X509Certificate2.CreateFromPem(File.ReadAllText(_files["n1.pem"]));
        Assert.True(certificate.NotAfter < DateTime.Now.AddDays(35));
    }

    [Theory]
    [InlineData("already exists", "n2", "n1")]
    [InlineData("is not a node id", "n2", "../n3")]
    [InlineData("n2 is listed 2 times", "n2", "n2=db")]
    [InlineData("is not a host name or address", "n2=")]
    [InlineData("could impersonate the node n1", "n2=N1")]
    public async Task Make_refuses_before_it_writes_anything(string problem, params string[] nodes)
    {
        await _terminal.RunAsync("certificates", "make", _files.Root, "n1");
        Assert.Equal(ExitCode.Usage, await _terminal.RunAsync(["certificates", "make", _files.Root, .. nodes]));
        Assert.Contains(problem, _terminal.Error, StringComparison.Ordinal);
        Assert.Equal(4, Directory.GetFiles(_files.Root).Length);
    }

    [Fact]
    public async Task Renew_names_the_file_that_is_missing()
    {
        Assert.Equal(ExitCode.Usage, await _terminal.RunAsync("certificates", "renew", _files["nowhere"]));
        Assert.Contains("ca.pem cannot be used", _terminal.Error, StringComparison.Ordinal);
    }

    // Fails unless the key fits, and the authority has signed it.
    private X509Certificate2 Read(string name)
    {
        var certificate = X509Certificate2.CreateFromPemFile(_files[name + ".pem"], _files[name + ".key"]);
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.CustomTrustStore.ImportFromPemFile(_files["ca.pem"]);
        Assert.True(chain.Build(certificate));
        return certificate;
    }
}
