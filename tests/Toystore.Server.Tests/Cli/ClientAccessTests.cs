using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Toystore.Cli;
using Toystore.Tests.Client;

namespace Toystore.Tests.Cli;

/// <summary>The files with which a verb says who it is and whom it believes, as people have them.</summary>
public sealed class ClientAccessTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Theory]
    [InlineData("utf-8", "\n")]
    [InlineData("utf-8", "\r\n")]
    [InlineData("utf-16", "\r\n")]
    public async Task A_certificate_file_is_read_in_any_encoding_with_a_byte_order_mark(string encoding, string lineEnd)
    {
        using var certificate = Certificate();
        var pem = certificate.ExportCertificatePem().ReplaceLineEndings(lineEnd) + lineEnd;
        await File.WriteAllTextAsync(_file, pem, Encoding.GetEncoding(encoding), TestContext.Current.CancellationToken);
        var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Unavailable, await terminal.RunAsync("status", "--ca", _file, "--node", BrokenNode.Nobody().Authority));
    }

    [Fact]
    public async Task A_DER_certificate_is_refused_with_the_command_that_converts_it_to_PEM()
    {
        using var certificate = Certificate();
        await File.WriteAllBytesAsync(_file, certificate.Export(X509ContentType.Cert), TestContext.Current.CancellationToken);
        var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Usage, await terminal.RunAsync("status", "--ca", _file, "--node", BrokenNode.Nobody().Authority));
        Assert.StartsWith(
            $"--ca: {_file} has no PEM certificate. To convert one from DER: openssl x509",
            terminal.Error,
            StringComparison.Ordinal
        );
        Assert.Equal(
            ExitCode.Usage,
            await terminal.RunAsync("status", "--client-certificate", _file, "--node", BrokenNode.Nobody().Authority)
        );
        Assert.Contains($"\n--client-certificate: {_file} has no", terminal.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("{0}\n")]
    [InlineData("\uFEFF{0}\r\n")]
    [InlineData("127.0.0.1:1\n{0}\n")]
    [InlineData("{0};127.0.0.1:1")]
    public async Task Node_and_token_variables_may_contain_line_ends_and_a_byte_order_mark(string nodes)
    {
        await using var node = await ScriptedNode.StartAsync(200, "v", ("Toystore-Context", "c"));
        var terminal = new TestTerminal();
        terminal.Environment["TOYSTORE_NODES"] = string.Format(System.Globalization.CultureInfo.InvariantCulture, nodes, node.HostAndPort);
        terminal.Environment["TOYSTORE_TOKEN"] = "\uFEFFa-token-that-nobody-guesses\r\n";
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("get", "k"));
        Assert.Equal("Bearer a-token-that-nobody-guesses", Assert.Single(node.Asked).Headers["Authorization"]);
    }

    [Fact]
    public async Task A_token_that_no_header_carries_is_refused_before_anybody_is_asked()
    {
        var terminal = new TestTerminal();
        terminal.Environment["TOYSTORE_TOKEN"] = "a-töken-that-nobody-guesses";
        Assert.Equal(ExitCode.Usage, await terminal.RunAsync("get", "k"));
        Assert.StartsWith("TOYSTORE_TOKEN: A token must have only visible ASCII characters", terminal.Error, StringComparison.Ordinal);
    }

    private static X509Certificate2 Certificate()
    {
        using var key = Authority.NewKey();
        return new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            DateTimeOffset.UnixEpoch,
            DateTimeOffset.UnixEpoch.AddYears(100)
        );
    }
}
