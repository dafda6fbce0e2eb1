using System.Reflection;
using Amazon.Runtime;
using Microsoft.AspNetCore.Http;
using Toystore.Cli.Backup;
using Toystore.Node.Backup;

namespace Toystore.Tests.Cli.Backup;

public sealed class PlacesTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("toystore-place-");

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task A_directory_keeps_files_for_its_user_alone()
    {
        await KeepsFilesAsync(Places.Of($"{new Uri(_folder.FullName).AbsoluteUri}/new/a%20b")!);
        Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode($"{_folder}/new/a b") == (UnixFileMode)0b111_000_000);
        await Assert.ThrowsAnyAsync<IOException>(() => Places.Of($"{_folder}/new/a b/c/1")!.PutAsync("x/y", default, Cancel));
    }

    [Fact]
    public async Task A_bucket_keeps_files_below_its_path()
    {
        await using var server = await SmallS3.StartAsync();
        var place = PlaceAt(server, "bucket/some/path/");
        await KeepsFilesAsync(place);
        Assert.Equal("s3://bucket/some/path", $"{place}");
        Assert.Contains("some/path/c/1", server.Objects.Keys);
    }

    [Theory]
    [InlineData("other", "id", "NoSuchBucket")]
    [InlineData("bucket", "stranger", "AccessDenied")]
    public async Task An_access_error_is_not_mistaken_for_an_empty_bucket(string bucket, string id, string problem)
    {
        await using var server = await SmallS3.StartAsync();
        var place = PlaceAt(server, bucket, id);
        Assert.Equal(problem, (await Assert.ThrowsAsync<IOException>(() => place.GetAsync("a", Cancel))).Message);
        Assert.Equal(problem, (await Assert.ThrowsAsync<IOException>(() => place.ListAsync("a/", Cancel))).Message);
    }

    [Theory]
    [InlineData("get", "silent")]
    [InlineData("get", "stalls")]
    [InlineData("get", "ends early")]
    [InlineData("list", "stalls")]
    [InlineData("put", "silent")]
    public async Task A_request_that_stalls_or_breaks_is_retried(string request, string fault)
    {
        await using var server = await SmallS3.StartAsync();
        var time = new ClockPerRequest();
        var place = PlaceAt(server, time: time);
        server.Objects["a"] = [1, 2, 3];
        server.Faults.Enqueue(context => FailAsync(context, fault, time.Last));
        switch (request)
        {
            case "get":
                Assert.Equal([1, 2, 3], await place.GetAsync("a", Cancel));
                break;
            case "list":
                Assert.Equal("a", Assert.Single(await place.ListAsync("", Cancel)).Name);
                break;
            default:
                await place.PutAsync("a", new byte[] { 4 }, Cancel);
                Assert.Equal([4], server.Objects["a"]);
                break;
        }

        Assert.Empty(server.Faults);
    }

    [Fact]
    public async Task A_download_that_keeps_stalling_fails_and_says_so()
    {
        await using var server = await SmallS3.StartAsync();
        var time = new ClockPerRequest();
        for (var attempt = 0; attempt < 10; attempt++)
        {
            server.Faults.Enqueue(context => FailAsync(context, "stalls", time.Last));
        }

        var problem = await Assert.ThrowsAsync<IOException>(() => PlaceAt(server, time: time).GetAsync("a", Cancel));
        Assert.Equal(("The server sent nothing for 30 s", 7), (problem.Message, server.Faults.Count));
    }

    // Only the choice is checked: looking credentials up might ask the metadata service of the machine that runs the test.
    [Theory]
    [InlineData("", null, "DefaultChain")]
    [InlineData("?region=eu-west-1", "id", "DefaultChain")]
    [InlineData("?endpoint=http://127.0.0.1", "id", "Environment")]
    [InlineData("?endpoint=http://127.0.0.1", "", "Profile")]
    [InlineData("?endpoint=http://127.0.0.1", null, "Profile")]
    [InlineData("?endpoint=http://127.0.0.1&credentials=instance", null, "DefaultChain")]
    public void Another_server_gets_the_credentials_of_the_machine_only_on_request(string options, string? keyId, string source) =>
        Assert.Equal(
            source,
            $"{S3Address.Parse($"s3://bucket{options}")!.ChooseCredentials(name => name == "AWS_ACCESS_KEY_ID" ? keyId : null)}"
        );

    [Theory]
    [InlineData("AWSSDK.SecurityToken", "Amazon.SecurityToken.AmazonSecurityTokenServiceClient")]
    [InlineData("AWSSDK.SSO", "Amazon.SSO.AmazonSSOClient")]
    [InlineData("AWSSDK.SSOOIDC", "Amazon.SSOOIDC.AmazonSSOOIDCClient")]
    public void The_clients_that_the_SDK_loads_by_name_for_roles_and_single_sign_on_are_shipped(string assembly, string client) =>
        Assert.NotNull(Assembly.Load(assembly).GetType(client));

    [Theory]
    [InlineData("")]
    [InlineData("s3://")]
    [InlineData("s3://id:secret@bucket/path")]
    [InlineData("s3://host:9000/bucket")]
    [InlineData("s3://bucket?endpont=http://127.0.0.1")]
    [InlineData("s3://bucket?endpoint=127.0.0.1")]
    [InlineData("s3://bucket?credentials=mine")]
    [InlineData("gs://bucket")]
    [InlineData("file://relative")]
    public void An_invalid_place_is_refused(string address) => Assert.Null(Places.Of(address));

    private static S3Place PlaceAt(SmallS3 server, string path = "bucket", string id = "id", TimeProvider? time = null) =>
        new(S3Address.Parse($"s3://{path}?endpoint={server.Endpoint}")!, time ?? new ManualTime(), new BasicAWSCredentials(id, "secret"));

    private static async Task FailAsync(HttpContext context, string fault, ManualTime clock)
    {
        await context.Request.Body.CopyToAsync(Stream.Null);
        if (fault != "silent")
        {
            context.Response.ContentLength = 100;
            await context.Response.WriteAsync("<");
            await context.Response.Body.FlushAsync();
        }

        // The client restarts its timer when the piece arrives. Time passes until it gives up.
        while (fault != "ends early" && !context.RequestAborted.IsCancellationRequested)
        {
            clock.Advance(TimeSpan.FromSeconds(fault == "silent" ? 60 : 1));
            await Task.Delay(1);
        }
    }

    private static async Task KeepsFilesAsync(IBackupPlace place)
    {
        Assert.Empty(await place.ListAsync("c/", Cancel));
        Assert.Null(await place.GetAsync("c/1", Cancel));
        await place.DeleteAsync("c/1", Cancel);
        foreach (var name in (string[])["c/1", "c/2", "c/d/3", "c/d/4", "c/1", "cc/5"])
        {
            await place.PutAsync(name, new byte[] { 9, 1, 2, 9 }.AsMemory(1, 2), Cancel);
        }

        await place.PutAsync("c/empty", default, Cancel);
        await place.DeleteAsync("c/2", Cancel);
        Assert.Equal([1, 2], await place.GetAsync("c/d/3", Cancel));
        Assert.Equal(
            ["c/1 2", "c/d/3 2", "c/d/4 2", "c/empty 0"],
            (await place.ListAsync("c/", Cancel)).Select(static file => $"{file.Name} {file.Bytes}").Order()
        );
    }

    /// <summary>Gives each timer a clock of its own, so that the time which ends one request cannot end its retry.</summary>
    private sealed class ClockPerRequest : TimeProvider
    {
        public ManualTime Last { get; private set; } = new();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            (Last = new ManualTime()).CreateTimer(callback, state, dueTime, period);
    }
}
