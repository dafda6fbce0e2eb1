using Amazon.Runtime;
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
        await KeepsFilesAsync(Places.Of($"file://{_folder}/new/a%20b")!);
        Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode($"{_folder}/new/a b") == (UnixFileMode)0b111_000_000);
        await Assert.ThrowsAnyAsync<IOException>(() => Places.Of($"{_folder}/new/a b/c/1")!.PutAsync("x/y", default, Cancel));
    }

    [Fact]
    public async Task A_bucket_keeps_files_below_its_path()
    {
        await using var server = await SmallS3.StartAsync();
        var place = S3Place.Of($"s3://bucket/some/path/?endpoint={server.Endpoint}", new BasicAWSCredentials("id", "secret"))!;
        await KeepsFilesAsync(place);
        Assert.Equal("s3://bucket/some/path", $"{place}");
        Assert.Contains("some/path/c/1", server.Objects.Keys);
    }

    [Theory]
    [InlineData("other", "id", "NoSuchBucket")]
    [InlineData("bucket", "stranger", "AccessDenied")]
    public async Task A_bucket_that_refuses_is_not_an_empty_one(string bucket, string id, string problem)
    {
        await using var server = await SmallS3.StartAsync();
        var place = S3Place.Of($"s3://{bucket}?endpoint={server.Endpoint}", new BasicAWSCredentials(id, "secret"))!;
        Assert.Equal(problem, (await Assert.ThrowsAsync<IOException>(() => place.GetAsync("a", Cancel))).Message);
        Assert.Equal(problem, (await Assert.ThrowsAsync<IOException>(() => place.ListAsync("a/", Cancel))).Message);
    }

    [Theory]
    [InlineData("")]
    [InlineData("s3://")]
    [InlineData("s3://id:secret@bucket/path")]
    [InlineData("s3://host:9000/bucket")]
    [InlineData("s3://bucket?endpont=http://127.0.0.1")]
    [InlineData("s3://bucket?endpoint=127.0.0.1")]
    [InlineData("gs://bucket")]
    [InlineData("file://relative")]
    public void Anything_else_is_no_place(string address) => Assert.Null(Places.Of(address));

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
}
