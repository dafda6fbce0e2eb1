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

    [Theory]
    [InlineData("get k --node https://NOBODY --node NODE", null)]
    [InlineData("get k", "http://NODE,https://NOBODY")]
    [InlineData("get k --ca FILE --node NODE", null)]
    [InlineData("get k --ca FILE", "NODE")]
    public async Task No_node_is_sent_the_token_in_plain_text_if_another_address_or_a_CA_says_TLS(string words, string? nodes)
    {
        await using var node = await ScriptedNode.StartAsync(200, "v", ("Toystore-Context", "c"));
        using var terminal = await TerminalWithTokenAsync();
        terminal.Environment["TOYSTORE_NODES"] = Fill(nodes ?? "");
        Assert.Equal(ExitCode.Unavailable, await terminal.RunAsync([.. words.Split(' ').Select(Fill)]));
        Assert.Empty(node.Asked);

        string Fill(string text) =>
            text.Replace("NOBODY", BrokenNode.Nobody().Authority, StringComparison.Ordinal)
                .Replace("NODE", node.HostAndPort, StringComparison.Ordinal)
                .Replace("FILE", _file, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_address_that_says_http_is_plain_in_spite_of_a_CA()
    {
        await using var node = await ScriptedNode.StartAsync(200, "v", ("Toystore-Context", "c"));
        using var terminal = await TerminalWithTokenAsync();
        terminal.Environment["TOYSTORE_CA"] = _file;
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("get", "k", "--node", $"http://{node.HostAndPort}"));
    }

    [Theory]
    [InlineData("status --node http://ada:hunter2@127.0.0.1:1", "TOYSTORE_SECRET")]
    [InlineData("status --node 127.0.0.1:1,password=hunter2", "TOYSTORE_SECRET")]
    [InlineData("status", "TOYSTORE_SECRET")]
    [InlineData("status --token hunter2", "'***'")]
    [InlineData("status --token=hunter2", "'--token=***'")]
    [InlineData("status ada:hunter2@127.0.0.1:1", "'ada:***@127.0.0.1:1'")]
    [InlineData("status redis://:hunter2@localhost", "'redis://***@localhost'")]
    [InlineData("user add ada --role admin --password hunter2", "'***'")]
    [InlineData("user add ada --role admin --password=hunter2", "'***'")]
    [InlineData("cluster change join=n2,url=http://ada:hunter2@127.0.0.1:1 --node 127.0.0.1:1", "'url=http://***@127.0.0.1:1'")]
    public async Task No_error_quotes_a_password(string words, string said)
    {
        using var terminal = new TestTerminal { Environment = { ["TOYSTORE_NODES"] = "ada:hunter2,rest@127.0.0.1:1" } };
        Assert.Equal(ExitCode.Usage, await terminal.RunAsync(words.Split(' ')));
        Assert.Contains(said, terminal.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", terminal.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("TOYSTORE_BACKUP_TO", "s3://KEY:hunter2@bucket")]
    [InlineData("TOYSTORE_OTLP", "ada:hunter2@127.0.0.1:1")]
    public async Task No_error_quotes_a_password_in_a_setting(string variable, string text)
    {
        using var terminal = new TestTerminal { Environment = { [variable] = text } };
        Assert.Equal(ExitCode.Usage, await terminal.RunAsync("serve", "--data", $"{_file}.data"));
        Assert.Matches($@"{variable} is '\S*\*\*\*@", terminal.Error);
        Assert.DoesNotContain("hunter2", terminal.Error, StringComparison.Ordinal);
    }

    // Also writes a CA into the file.
    private async Task<TestTerminal> TerminalWithTokenAsync()
    {
        using var certificate = Certificate();
        await File.WriteAllTextAsync(_file, certificate.ExportCertificatePem(), TestContext.Current.CancellationToken);
        return new TestTerminal { Environment = { ["TOYSTORE_TOKEN"] = "a-token-that-nobody-guesses" } };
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
