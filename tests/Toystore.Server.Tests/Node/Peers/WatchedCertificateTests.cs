using Microsoft.Extensions.Logging.Abstractions;
using Toystore.Node.Peers;
using Toystore.Tests.Storage;

namespace Toystore.Tests.Node.Peers;

/// <summary>A renewal is noticed however the path leads to the file.</summary>
public sealed class WatchedCertificateTests
{
    [Theory]
    [InlineData("store/cert.pem")]
    [InlineData("link.pem")]
    [InlineData("deep/linked/cert.pem")] // a link with .. in a linked directory, as certbot leaves it
    public void A_renewed_certificate_is_read_even_if_its_file_keeps_the_old_time(string path)
    {
        using var files = new TemporaryDirectory();
        using var authority = new Authority(files.Root);
        Array.ForEach(["store", "live", "deep"], name => Directory.CreateDirectory(files[name]));
        File.CreateSymbolicLink(files["link.pem"], "store/cert.pem");
        File.CreateSymbolicLink(files["live/cert.pem"], "../store/cert.pem");
        Directory.CreateSymbolicLink(files["deep/linked"], "../live");
        var time = new ManualTime();
        Install("old");
        var watched = new WatchedCertificate(Path.GetRelativePath(".", files[path]), null, null, time, NullLogger.Instance);

        Install("new");
        Assert.Equal("CN=old", watched.Current().Shown.TargetCertificate.Subject);
        time.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal("CN=new", watched.Current().Shown.TargetCertificate.Subject);

        void Install(string name)
        {
            File.Move(authority.Issue(name, DateTimeOffset.UtcNow.AddDays(2)), files["store/cert.pem"], overwrite: true);
            File.SetLastWriteTimeUtc(files["store/cert.pem"], DateTime.UnixEpoch);
        }
    }
}
