using System.CommandLine;
using Toystore.Client;

namespace Toystore.Cli.Commands;

/// <summary><c>toystore drain</c>: sends the clients of a node elsewhere before it is stopped.</summary>
internal static class DrainCommand
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(30);

    public static Command Create(SharedOptions shared, Terminal terminal)
    {
        var node = new Argument<string?>("node")
        {
            Description = "The node, like n2. [default: the node at --node, if there is one address]",
            HelpName = "NODE",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var undo = new Option<bool>("--undo") { Description = "Undo the drain: the node takes clients again." };
        var force = new Option<bool>("--force")
        {
            Description = "Drain the node even if other nodes are unhealthy and clients may need it.",
        };
        var command = new Command(
            "drain",
            "Send a node's clients elsewhere before you stop it, and wait until they have left (--timeout, 30s by default). The node "
                + "still serves any request that it gets. Refused with exit code 4 while another node is down or has not caught up."
        )
        {
            node,
            undo,
            force,
        };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            var named = parsed.GetValue(node);
            var isUndone = parsed.GetValue(undo);
            if (named is null && shared.NamedNodes(parsed) is not [_])
            {
                throw new UsageException("Name the node to drain, like n2, or give its address as the only --node.");
            }

            using var cluster = shared.Connect(parsed);
            var status = await cluster.StatusAsync(cancellationToken);
            var id = named ?? status.Asked;
            var asked = shared.Nodes(parsed)[0];
            var address = named is null ? asked.ToUri() : AddressOf(status, id, asked.IsSecure);
            if (
                !isUndone
                && !parsed.GetValue(force)
                && Reasons(status, await cluster.HintsAsync(cancellationToken), id).ToList() is { Count: > 0 } reasons
            )
            {
                terminal.Error.WriteLine(
                    $"{id} should not be drained now: {string.Join("; ", reasons)}. Wait, or add --force if clients can do without it."
                );
                return ExitCode.Unavailable;
            }

            using var client = new ToystoreHttpClient(shared.ClientOptions(parsed, [address]));
            if (isUndone)
            {
                var resumed = await client.ResumeAsync(cancellationToken);
                await terminal.PrintAsync(parsed.GetValue(shared.Json), resumed, $"{id} is ready for clients again.");
                return ExitCode.Done;
            }

            if (!parsed.GetValue(force) && !await AwaitRestartedAsync(cluster, status, id, cancellationToken))
            {
                terminal.Error.WriteLine(
                    "Another node has not caught up since its restart. A few writes may get an unknown outcome when this one stops."
                );
            }

            return await WaitAsync(
                client,
                id,
                parsed.GetValue(shared.Timeout) ?? DefaultTimeout,
                parsed.GetValue(shared.Json),
                terminal,
                cancellationToken
            );
        });
        return command;
    }

    // A voter that has just restarted may not count yet, so stopping another would leave the log without a majority.
    private static async Task<bool> AwaitRestartedAsync(
        ToystoreHttpClient cluster,
        ClusterStatus status,
        string id,
        CancellationToken cancellationToken
    )
    {
        var time = TimeProvider.System;
        var begun = time.GetTimestamp();
        while (status.Members.Any(member => member.Id != id && status.Log?.Awaits(member) == true))
        {
            if (time.GetElapsedTime(begun) >= DefaultTimeout)
            {
                return false;
            }

            await Task.Delay(Pause, time, cancellationToken);
            status = await cluster.StatusAsync(cancellationToken);
        }

        return true;
    }

    private static async Task<int> WaitAsync(
        ToystoreHttpClient client,
        string id,
        TimeSpan timeout,
        bool isJson,
        Terminal terminal,
        CancellationToken cancellationToken
    )
    {
        var time = TimeProvider.System;
        var begun = time.GetTimestamp();
        var report = await client.DrainAsync(cancellationToken);
        var requests = report.Requests;
        var since = begun;
        while (report.Underway > 0 || report.Requests != requests || time.GetElapsedTime(since) < Quiet)
        {
            if (time.GetElapsedTime(begun) >= timeout)
            {
                terminal.Error.WriteLine(
                    $"Clients still use {id} after {timeout.TotalSeconds:0.#} s. They are served until it stops; then each may see one request fail, and must send it to another node."
                );
                return ExitCode.Unavailable;
            }

            await Task.Delay(Pause, time, cancellationToken);
            var next = await client.DrainReportAsync(cancellationToken);
            if (!next.Draining)
            {
                terminal.Error.WriteLine($"{id} is not drained: it was restarted, or the drain was undone.");
                return ExitCode.Failed;
            }

            if (next.Requests != report.Requests)
            {
                requests = next.Requests;
                since = time.GetTimestamp();
            }

            report = next;
        }

        await terminal.PrintAsync(isJson, report, $"{id} has no clients any more. Stop it now, or run `toystore drain {id} --undo`.");
        return ExitCode.Done;
    }

    private static Uri AddressOf(ClusterStatus status, string id, bool isSecure)
    {
        var member = status.Members.FirstOrDefault(member => member.Id == id)
            ?? throw new UsageException(
                $"{id} is not a member: the cluster has {string.Join(", ", status.Members.Select(member => member.Id))}."
            );
        return NodeAddress.TryParse(member.Http ?? "", out var address)
            ? (address with { IsSecure = isSecure }).ToUri()
            : throw new UsageException($"{id} has no HTTP address, so it cannot be drained. Add an http entry to its member.");
    }

    // Returns the reasons why clients would miss the node.
    private static IEnumerable<string> Reasons(ClusterStatus status, HintsReport hints, string id)
    {
        foreach (var member in status.Members.Where(member => member.Id != id))
        {
            if (!member.Reachable || member.Membership is { State: not "alive" })
            {
                yield return $"{member.Id} is already down";
            }
            else if (hints.Unknown.Contains(member.Id))
            {
                yield return $"{member.Id} is still starting";
            }
            else if (member.Node is { SlotsUnknown: > 0 } node)
            {
                yield return FormattableString.Invariant(
                    $"{member.Id} is still restoring {node.SlotsUnknown} {Figures.Plural(node.SlotsUnknown, "slot")} that its disk lost"
                );
            }
        }

        foreach (var target in hints.Kept.Select(kept => kept.Target).Union(hints.Behind).Order(StringComparer.Ordinal))
        {
            yield return $"{target} has not yet received all the writes that it missed (`toystore hints wait`)";
        }
    }
}
