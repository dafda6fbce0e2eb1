using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Toystore.EndToEnd.Processes;

/// <summary>
/// The container image, built and unpacked. Its base image comes from a registry that a test cannot count on. So the test serves a base
/// image of its own on loopback, with the settings of .NET's and no files; what .NET's has of those - .NET, and the few libraries that it
/// needs - is taken from this machine, and nothing else is there.
/// </summary>
internal sealed class ContainerImage(string root, JsonElement settings)
{
    private const string Base = "dotnet-base";

    private static readonly byte[] Layer = EmptyLayer();
    private static readonly byte[] PackedLayer = Packed(Layer);
    private static readonly byte[] Settings = JsonSerializer.SerializeToUtf8Bytes(
        new
        {
            architecture = "amd64",
            os = "linux",
            config = new
            {
                User = "1654",
                Env = (string[])
                    [
                        "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
                        "APP_UID=1654",
                        "ASPNETCORE_HTTP_PORTS=8080",
                        "DOTNET_RUNNING_IN_CONTAINER=true",
                        "DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=true",
                    ],
            },
            rootfs = new { type = "layers", diff_ids = (string[])[Digest(Layer)] },
        }
    );

    private static readonly byte[] Manifest = JsonSerializer.SerializeToUtf8Bytes(
        new
        {
            schemaVersion = 2,
            mediaType = "application/vnd.docker.distribution.manifest.v2+json",
            config = new
            {
                mediaType = "application/vnd.docker.container.image.v1+json",
                size = Settings.Length,
                digest = Digest(Settings),
            },
            layers = new[]
            {
                new
                {
                    mediaType = "application/vnd.docker.image.rootfs.diff.tar.gzip",
                    size = PackedLayer.Length,
                    digest = Digest(PackedLayer),
                },
            },
        }
    );

    /// <summary>Its files.</summary>
    public string Root => root;

    /// <summary>Whom it runs as.</summary>
    public string User => settings.GetProperty(nameof(User)).GetString()!;

    /// <summary>Its variables, as NAME=VALUE.</summary>
    public IEnumerable<string> Environment => Texts("Env");

    /// <summary>What it runs, without the words that a user may put in the place of the last ones.</summary>
    public IEnumerable<string> EntryPoint => Texts("Entrypoint");

    /// <summary>Those last words, unless a user says others.</summary>
    public IEnumerable<string> Words => Texts("Cmd");

    /// <summary>Its settings as lines, without the base image's port 8080, which only the SDK exposes and where nothing listens.</summary>
    public IEnumerable<string> Summary =>
        [
            User,
            settings.GetProperty("WorkingDir").GetString()!.TrimEnd('/'),
            string.Join(' ', EntryPoint),
            string.Join(' ', Words),
            .. Environment.Order(StringComparer.Ordinal),
            .. settings
                .GetProperty("ExposedPorts")
                .EnumerateObject()
                .Select(port => port.Name)
                .Except(["8080/tcp"])
                .Order(StringComparer.Ordinal),
        ];

    /// <summary>Builds it as the first step of a <c>toystore init</c> says, with Buildah in the place of Docker.</summary>
    /// <param name="program">The toystore.dll that runs <c>init</c>.</param>
    /// <param name="directory">The directory for all files.</param>
    /// <param name="cancellationToken">Ends the build.</param>
    public static async Task<ContainerImage> BuildAsInitSaysAsync(string program, string directory, CancellationToken cancellationToken)
    {
        await using var init = RunningProcess.Start(Dotnet.Host, [program, "init", Path.Combine(directory, "init"), "--for", "compose"]);
        var step = (await init.EndAsync(cancellationToken)).Expect(0).Output.Split("docker build ")[1].Split('\n')[0];
        var buildah = $"'{Machine.RequireProgram("buildah")}' --storage-driver vfs --root storage --runroot running";
        return await BuildAsync(directory, BuildahAsync, cancellationToken);

        async Task BuildahAsync(string registry, string archive)
        {
            var script = $"""
                {buildah} build --format docker --isolation chroot --tls-verify=false --from {registry}/{Base}:latest {step}
                {buildah} push toystore 'docker-archive:{archive}'
                """;
            await using var build = RunningProcess.Start("sh", ["-ec", script], directory: directory);
            (await build.EndAsync(cancellationToken)).Expect(0);
        }
    }

    /// <summary>Builds it with <c>dotnet publish -t:PublishContainer</c>, from the program that was built with this test.</summary>
    public static Task<ContainerImage> PublishAsync(string directory, CancellationToken cancellationToken)
    {
        return BuildAsync(directory, SdkAsync, cancellationToken);

        async Task SdkAsync(string registry, string archive)
        {
            var configuration = new DirectoryInfo(Path.GetDirectoryName(Dotnet.ToystoreDll)!).Parent!.Name;
            await using var publish = RunningProcess.Start(
                Dotnet.Host,
                [
                    "publish",
                    Path.Combine(Dotnet.Repository, "src", "Toystore.Cli"),
                    "--no-build",
                    "--configuration",
                    configuration,
                    "-t:PublishContainer",
                    $"-p:ContainerBaseImage={registry}/{Base}:latest",
                    "-p:ContainerArchiveOutputPath=" + archive,
                    $"-p:PublishDir={directory}/publish/",
                ],
                environment: new KeyValuePair<string, string>("DOTNET_CONTAINER_INSECURE_REGISTRIES", registry)
            );
            (await publish.EndAsync(cancellationToken)).Expect(0);
        }
    }

    // The function gets the address of the registry with the base image, and the path of the archive that it is to write.
    private static async Task<ContainerImage> BuildAsync(
        string directory,
        Func<string, string, Task> build,
        CancellationToken cancellationToken
    )
    {
        var archive = Path.Combine(directory, "image.tar");
        var unpacked = Path.Combine(directory, "image");
        var root = Path.Combine(directory, "root");
        await using (var registry = await ServeBaseAsync(cancellationToken))
        {
            var address = registry.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.Single();
            await build(new Uri(address).Authority, archive);
        }

        await UnpackAsync(archive, unpacked, cancellationToken);
        var manifest = JsonSerializer.Deserialize<JsonElement>(
            await File.ReadAllBytesAsync(Path.Combine(unpacked, "manifest.json"), cancellationToken)
        )[0];
        foreach (var layer in manifest.GetProperty("Layers").EnumerateArray())
        {
            await UnpackAsync(Path.Combine(unpacked, layer.GetString()!), root, cancellationToken);
        }

        await AddFilesOfBaseAsync(root, cancellationToken);
        var settings = JsonSerializer.Deserialize<JsonElement>(
            await File.ReadAllBytesAsync(Path.Combine(unpacked, manifest.GetProperty("Config").GetString()!), cancellationToken)
        );
        return new ContainerImage(root, settings.GetProperty("config"));
    }

    private IEnumerable<string> Texts(string property) => settings.GetProperty(property).EnumerateArray().Select(text => text.GetString()!);

    private static async Task<WebApplication> ServeBaseAsync(CancellationToken cancellationToken)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        var registry = builder.Build();
        registry.MapGet("/v2/", () => "{}");
        registry.MapGet($"/v2/{Base}/manifests/latest", (HttpContext context) =>
        {
            context.Response.Headers["Docker-Content-Digest"] = Digest(Manifest);
            return Results.Bytes(Manifest, "application/vnd.docker.distribution.manifest.v2+json");
        });
        registry.MapGet($"/v2/{Base}/blobs/{{digest}}", (string digest) =>
            Results.Bytes(digest == Digest(Settings) ? Settings : PackedLayer, "application/octet-stream")
        );
        await registry.StartAsync(cancellationToken);
        return registry;
    }

    // .NET itself is mounted there when a container starts.
    private static async Task AddFilesOfBaseAsync(string root, CancellationToken cancellationToken)
    {
        await using var asked = RunningProcess.Start(
            "ldd",
            [Path.Combine(Path.GetDirectoryName(typeof(object).Assembly.Location)!, "libcoreclr.so")]
        );
        var linked = (await asked.EndAsync(cancellationToken))
            .Expect(0)
            .Output.Split((char[])[' ', '\t', '\n'], StringSplitOptions.RemoveEmptyEntries)
            .Where(word => word[0] == '/')
            .ToList();
        var folder = Path.GetDirectoryName(linked.Single(library => Path.GetFileName(library) == "libc.so.6"))!;
        foreach (var library in (string[])[.. linked, Path.Combine(folder, "libssl.so.3"), Path.Combine(folder, "libcrypto.so.3")]) // .NET opens these two when it needs them
        {
            Directory.CreateDirectory(root + Path.GetDirectoryName(library));
            File.Copy(library, root + library);
        }

        foreach (var place in (string[])["dev", "etc/toystore", "home/app", "proc", "tmp", "usr/bin", "usr/share/dotnet"])
        {
            Directory.CreateDirectory(Path.Combine(root, place));
        }

        File.CreateSymbolicLink(Path.Combine(root, "usr/bin/dotnet"), "/usr/share/dotnet/dotnet");
    }

    private static async Task UnpackAsync(string archive, string directory, CancellationToken cancellationToken)
    {
        Directory.CreateDirectory(directory);
        await using var tar = RunningProcess.Start("tar", ["--extract", "--file", archive, "--directory", directory]);
        (await tar.EndAsync(cancellationToken)).Expect(0);
    }

    private static byte[] EmptyLayer()
    {
        using var bytes = new MemoryStream();
        using (var tar = new TarWriter(bytes))
        {
            tar.WriteEntry(new PaxTarEntry(TarEntryType.Directory, "home/"));
        }

        return bytes.ToArray();
    }

    private static byte[] Packed(byte[] layer)
    {
        using var bytes = new MemoryStream();
        using (var gzip = new GZipStream(bytes, CompressionLevel.Fastest))
        {
            gzip.Write(layer);
        }

        return bytes.ToArray();
    }

    private static string Digest(byte[] bytes) => "sha256:" + Convert.ToHexStringLower(SHA256.HashData(bytes));
}
