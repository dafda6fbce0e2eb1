using System.Reflection;

namespace Toystore.Cli.Init;

/// <summary>
/// The program that the nodes of a new cluster run, on their machines or in an image. On Linux it is this one, so nothing is built again.
/// </summary>
/// <param name="Folder">The folder with the executable for Linux; null if this program has none.</param>
internal sealed record NodeProgram(string? Folder)
{
    /// <summary>The program that is running.</summary>
    public static NodeProgram Running =>
        new(
            OperatingSystem.IsLinux() && File.Exists(Path.Combine(AppContext.BaseDirectory, "toystore"))
                ? Path.TrimEndingDirectorySeparator(AppContext.BaseDirectory)
                : null
        );

    /// <summary>The Dockerfile. Its name differs from that of an application's own, which may be in the same directory.</summary>
    public static InitFile Dockerfile => new("toystore.Dockerfile", "the nodes' image", Image);

    /// <summary>The folder as a word of a shell command, or the name that <see cref="Preface"/> gives it.</summary>
    public string ShellWord => Folder is null ? "PROGRAM" : InitFiles.ShellWord(Folder);

    /// <summary>The paragraph before the steps that says where to get the program; empty if it is here.</summary>
    public string Preface =>
        Folder is not null
            ? ""
            : """
                The nodes need the program for Linux. Unzip the package Toystore.Cli.linux-x64 from the NuGet source of this tool.
                PROGRAM below is its folder tools/net11.0/linux-x64. For Arm, it is linux-arm64 in both names.


                """;

    private static string? BaseImage =>
        typeof(NodeProgram).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(static each => each.Key == "BaseImage").Value;

    // COPY --chmod needs BuildKit, which the Docker of some Linux distributions uses only on request.
    private static string WithBuildKit => OperatingSystem.IsLinux() ? "DOCKER_BUILDKIT=1 " : "";

    // The csproj has the same settings for `dotnet publish -t:PublishContainer`, and a test compares the two images.
    private static string Image =>
        $"""
            # The image of a Toystore node. Its build context is the folder of the program for Linux, which `toystore init` prints.
            FROM {BaseImage}
            # The files of an installed tool may be readable or executable only by their owner.
            COPY --chmod=755 . /app/
            WORKDIR /app
            ENV TOYSTORE_DATA=/home/app/toystore TOYSTORE_HTTP=[::]:8101 TOYSTORE_PEER=[::]:9101
            EXPOSE 8101/tcp 9101/tcp 9101/udp
            USER 1654
            ENTRYPOINT ["dotnet", "/app/toystore.dll"]
            CMD ["serve"]
            """;

    /// <summary>Returns the step that builds the image from the Dockerfile in a directory.</summary>
    public string BuildStep(string directory) =>
        $"Build the image: {WithBuildKit}docker build --tag toystore --file {InitFiles.ShellWord(Path.Combine(directory, Dockerfile.Name))} {ShellWord}";
}
