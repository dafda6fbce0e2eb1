using System.Globalization;

namespace Toystore.EndToEnd.Processes;

/// <summary>
/// Runs containers of an image with nothing but Linux: each has its own processes, mounts and address, a read-only root, and the user and
/// variables of the image. They find each other by name on a network that nobody else is on. Needs root.
/// </summary>
internal sealed class ContainerHost : IAsyncDisposable
{
    // Arguments: the root; what to mount, and where; --; the variables and the command.
    private const string Script = """
        set -e
        root=$1; shift
        mount --bind "$root" "$root"
        while [ "$1" != -- ]; do mount --bind "$1" "$root$2"; shift 2; done
        shift
        mount -t proc proc "$root/proc"
        mount -t tmpfs tmpfs "$root/tmp"
        mount -t tmpfs tmpfs "$root/dev"
        for device in null zero random urandom; do touch "$root/dev/$device"; mount --bind "/dev/$device" "$root/dev/$device"; done
        mount -o remount,bind,ro "$root"
        exec env -i "$@"
        """;

    private readonly List<string> _networks = [];
    private readonly ContainerImage _image;
    private readonly string _hub = string.Create(CultureInfo.InvariantCulture, $"toystore-e2e-{Environment.ProcessId}-box"); // what a killed run has left, PrivateNetwork removes

    private ContainerHost(ContainerImage image) => _image = image;

    /// <summary>What a command begins with that is to reach the containers.</summary>
    public IReadOnlyList<string> Inside => ["ip", "netns", "exec", _hub];

    /// <summary>Why this machine cannot run containers; null if it can.</summary>
    public static async Task<string?> ProblemAsync(CancellationToken cancellationToken)
    {
        if (Environment.UserName != "root" || Machine.Find("unshare") is null)
        {
            return "This test runs containers, and that takes root and unshare.";
        }

        await using var probe = RunningProcess.Start(
            "unshare",
            ["--mount", "--pid", "--net", "--fork", "mount", "-t", "tmpfs", "tmpfs", "/mnt"]
        );
        var result = await probe.EndAsync(cancellationToken);
        return result.ExitCode == 0
            ? null
            : $"This machine does not let root make namespaces and mounts: {result.Error.Trim()}. A container needs --privileged for that.";
    }

    /// <summary>A network for containers of these names, which stand in their <c>/etc/hosts</c>.</summary>
    public static async Task<ContainerHost> CreateAsync(
        ContainerImage image,
        IReadOnlyList<string> names,
        CancellationToken cancellationToken
    )
    {
        var host = new ContainerHost(image);
        try
        {
            await host.AddAsync(host._hub, cancellationToken);
            await IpAsync(cancellationToken, "-n", host._hub, "link", "add", "hub", "type", "bridge");
            await IpAsync(cancellationToken, "-n", host._hub, "addr", "add", "10.0.0.254/24", "dev", "hub");
            await IpAsync(cancellationToken, "-n", host._hub, "link", "set", "hub", "up");
            foreach (var (index, name) in names.Index())
            {
                var network = $"{host._hub}-{name}";
                var cable = string.Create(CultureInfo.InvariantCulture, $"cable{index}");
                var address = Address(index);
                await host.AddAsync(network, cancellationToken);
                await IpAsync(
                    cancellationToken,
                    "-n",
                    host._hub,
                    "link",
                    "add",
                    cable,
                    "type",
                    "veth",
                    "peer",
                    "name",
                    "eth0",
                    "netns",
                    network
                );
                await IpAsync(cancellationToken, "-n", host._hub, "link", "set", cable, "master", "hub", "up");
                await IpAsync(cancellationToken, "-n", network, "addr", "add", address + "/24", "dev", "eth0");
                await IpAsync(cancellationToken, "-n", network, "link", "set", "eth0", "up");
            }

            await File.WriteAllLinesAsync(
                Path.Combine(image.Root, "etc/hosts"),
                names.Select((name, index) => $"{Address(index)} {name}"),
                cancellationToken
            );
            return host;
        }
        catch
        {
            await host.DisposeAsync();
            throw;
        }
    }

    /// <summary>The address of the container with this index.</summary>
    public static string Address(int index) => string.Create(CultureInfo.InvariantCulture, $"10.0.0.{index + 1}");

    /// <summary>Starts one. Its first process is the program itself.</summary>
    /// <param name="name">One of the names.</param>
    /// <param name="mounts">Files and directories of this machine, and where they are in the container.</param>
    /// <param name="variables">Beside those of the image, as NAME=VALUE.</param>
    /// <param name="words">In the place of the image's own; empty for those.</param>
    /// <param name="entryPoint">In the place of the image's own, as for a hook; null for that.</param>
    public RunningProcess Start(
        string name,
        IReadOnlyList<(string From, string To)> mounts,
        IReadOnlyList<string> variables,
        IReadOnlyList<string> words,
        IReadOnlyList<string>? entryPoint = null
    )
    {
        foreach (var (_, to) in mounts.Where(mount => !Path.Exists(_image.Root + mount.To)))
        {
            File.WriteAllText(_image.Root + to, ""); // a place to mount it at
        }

        return RunningProcess.Start(
            "ip",
            [
                "netns",
                "exec",
                $"{_hub}-{name}",
                "unshare",
                "--mount",
                "--pid",
                "--fork",
                "--kill-child",
                "sh",
                "-c",
                Script,
                "sh",
                _image.Root,
                Path.GetDirectoryName(Dotnet.Host)!,
                "/usr/share/dotnet",
                .. mounts.SelectMany(mount => (string[])[mount.From, mount.To]),
                "--",
                .. _image.Environment,
                .. variables,
                "chroot",
                $"--userspec={_image.User}:{_image.User}",
                "--groups=",
                _image.Root,
                .. entryPoint ?? _image.EntryPoint,
                .. words.Count > 0 ? words : _image.Words,
            ]
        );
    }

    /// <summary>Asks the program in a container to stop, as <c>docker stop</c> does, and waits for its end.</summary>
    public static async Task<CommandResult> StopAsync(RunningProcess container, CancellationToken cancellationToken)
    {
        var first = (await File.ReadAllTextAsync($"/proc/{container.Id}/task/{container.Id}/children", cancellationToken)).Trim();
        await using var stop = RunningProcess.Start("kill", ["-TERM", first]);
        (await stop.EndAsync(cancellationToken)).Expect(0);
        return await container.EndAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var network in _networks)
        {
            // A container of a failed test still runs: a change of user has cancelled the signal of `--kill-child`.
            await using var killing = RunningProcess.Start("sh", ["-c", """ip netns pids "$0" | xargs -r kill -KILL""", network]);
            await killing.EndAsync(CancellationToken.None);
            await IpAsync(CancellationToken.None, "netns", "del", network);
        }
    }

    private async Task AddAsync(string network, CancellationToken cancellationToken)
    {
        await IpAsync(cancellationToken, "netns", "add", network);
        _networks.Add(network);
        await IpAsync(cancellationToken, "-n", network, "link", "set", "lo", "up");
    }

    private static async Task IpAsync(CancellationToken cancellationToken, params string[] words)
    {
        await using var ip = RunningProcess.Start("ip", words);
        (await ip.EndAsync(cancellationToken)).Expect(0);
    }
}
