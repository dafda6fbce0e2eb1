using System.CommandLine;
using System.Globalization;
using Toystore.Cli.Init;
using Toystore.Client;

namespace Toystore.Cli.Commands;

/// <summary><c>toystore init</c>: writes the files of a new cluster, or of a region that joins one.</summary>
internal static class InitCommand
{
    public static Command Create(SharedOptions shared, Terminal terminal)
    {
        var directory = new Argument<DirectoryInfo?>("DIR")
        {
            Description = "The directory for the files. [default: the current directory]",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var target = new Option<string?>("--for") { Description = "What will run the nodes.", HelpName = "systemd|kubernetes|compose" };
        var hosts = new Option<string[]>("--hosts")
        {
            Description = "For systemd: the machines, separated by commas. Use addresses or names that all of them can reach.",
            HelpName = "HOST,...",
        };
        var nodes = new Option<int?>("--nodes")
        {
            Description = FormattableString.Invariant(
                $"For kubernetes and compose: how many nodes, 1 to {InitPlan.NodesMax}. [default: {InitPlan.NodesDefault}]"
            ),
            HelpName = "NUMBER",
        };
        var announce = new Option<string?>("--announce")
        {
            Description =
                $"For kubernetes and compose: the host at which clients reach the nodes' published ports, or `{InitPlan.Inside}` for clients in the same network. [default: 127.0.0.1 for compose, {InitPlan.Inside} for kubernetes]",
            HelpName = "HOST",
        };
        var space = new Option<string?>("--namespace")
        {
            Description = "For kubernetes: the namespace. [default: default]",
            HelpName = "NAME",
        };
        var tls = new Option<bool>("--tls")
        {
            Description =
                "Encrypt all traffic: create a CA, the nodes' certificates and a first user, and configure the nodes to use them.",
        };
        var force = new Option<bool>("--force")
        {
            Description = "Replace existing files. The cluster gets a new id and new secrets, which running nodes do not accept.",
        };
        var command = new Command(
            "init",
            "Write the files of a new cluster: its settings, its secrets, and what systemd, Kubernetes or Docker Compose needs to run "
                + "it. Prompts for missing options."
        )
        {
            directory,
            target,
            hosts,
            nodes,
            announce,
            space,
            tls,
            force,
        };
        var regions = new RegionFlags();
        Array.ForEach(regions.All, command.Add);
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var questions = new Questions(terminal);
            var kind = await questions.AskAsync(
                "What will run the nodes: systemd, kubernetes or compose?",
                "--for systemd",
                parsed.GetValue(target),
                null,
                InitPlan.KindOf,
                cancellationToken
            );
            if (kind == InitKind.Systemd ? parsed.GetValue(nodes) is not null : parsed.GetValue(hosts) is { Length: > 0 })
            {
                throw new UsageException(
                    kind == InitKind.Systemd
                        ? "With systemd, each machine runs one node: list the machines with --hosts, and omit --nodes."
                        : $"--hosts is for systemd. For {kind.ToString().ToLowerInvariant()}, give the number of nodes: --nodes 3."
                );
            }

            var plan = regions.Read(parsed, kind);
            if (plan is not null && parsed.GetValue(hosts) is { Length: > 0 })
            {
                throw new UsageException("With regions, each --region lists its machines: omit --hosts.");
            }

            plan ??=
                kind == InitKind.Systemd
                    ? await questions.AskAsync(
                        "The machines, as addresses or names that all of them can reach:",
                        "--hosts 10.0.0.1,10.0.0.2,10.0.0.3",
                        Joined(parsed.GetValue(hosts)),
                        null,
                        InitPlan.OnMachines,
                        cancellationToken
                    )
                    : await questions.AskAsync(
                        "How many nodes?",
                        "--nodes 3",
                        parsed.GetValue(nodes)?.ToString(CultureInfo.InvariantCulture),
                        InitPlan.NodesDefault.ToString(CultureInfo.InvariantCulture),
                        text => InitPlan.InContainers(kind, text),
                        cancellationToken
                    );
            if (parsed.GetValue(announce) is { } host)
            {
                plan = plan.Announcing(host);
            }

            if (parsed.GetValue(space) is { } name)
            {
                plan = plan.InNamespace(name);
            }

            plan = plan with { UsesTls = parsed.GetValue(tls) };
            var path = parsed.GetValue(directory)?.FullName ?? Environment.CurrentDirectory;
            if (parsed.GetValue(regions.Join) is { } member)
            {
                using var client = new ToystoreHttpClient(shared.ClientOptions(parsed, [JoiningRegion.MemberAt(member, plan.UsesTls)]));
                var cluster = await client.TopologyAsync(cancellationToken);
                await new JoiningRegion(path, terminal).WriteAsync(plan, cluster, parsed.GetValue(force), cancellationToken);
            }
            else
            {
                await new InitFiles(path).WriteAsync(plan, parsed.GetValue(force), terminal, cancellationToken);
            }

            return ExitCode.Done;
        });
        return command;
    }

    private static string? Joined(string[]? given) => given is { Length: > 0 } ? string.Join(',', given) : null;
}
