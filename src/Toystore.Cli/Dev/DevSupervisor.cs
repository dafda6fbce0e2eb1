using System.Globalization;
using Spectre.Console;

namespace Toystore.Cli.Dev;

/// <summary>
/// Runs a local cluster until it is told to stop. It starts each node once and restarts none: a killed node stays dead until a user runs
/// <c>toystore dev start</c>, because a local cluster exists to show how the others manage. Nodes are found by their pid files alone, so it
/// does not matter which process started them.
/// </summary>
internal sealed class DevSupervisor(Terminal terminal, DevLayout layout, DevCluster cluster, TimeProvider time)
{
    private const int LogLinesShown = 20;

    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<string, ProcessMark?> _seen = new(StringComparer.Ordinal);
    private readonly HashSet<string> _gone = new(StringComparer.Ordinal); // nodes that are no longer members

    /// <summary>The environment variable from which the nodes inherit tokens, and the number of those; null if it is not set.</summary>
    public (string Variable, int Count)? Tokens { get; init; }

    /// <summary>Starts the nodes, prints their addresses, and reports nodes that end or start. Returns the exit code.</summary>
    public async Task<int> RunAsync(CancellationToken cancellationToken)
    {
        DevLayout.WritePid(layout.SupervisorPidFile, Environment.ProcessId);
        File.Delete(layout.FaultsFile);
        try
        {
            foreach (var member in cluster.Members)
            {
                _seen[member.Id] = NodeProcess.Start(layout, cluster, member, Environment.ProcessId);
            }

            if (!await AllReadyAsync(cancellationToken))
            {
                return ExitCode.Failed;
            }

            Show();
            await WatchAsync(cancellationToken);
            return ExitCode.Done;
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            return ExitCode.Done;
        }
        finally
        {
            await StopAsync();
        }
    }

    private async Task<bool> AllReadyAsync(CancellationToken cancellationToken)
    {
        using var readiness = new Readiness { Notices = terminal.Error };
        var answers = await Task.WhenAll(
            cluster.Members.Select(member => readiness.WaitAsync(member, _seen[member.Id]!, ReadyTimeout, time, cancellationToken))
        );
        foreach (var (member, unready) in cluster.Members.Zip(answers))
        {
            if (unready is { IsGone: true })
            {
                terminal.Output.WriteLine(unready.Problem);
                NodeProcess.Terminate(_seen[member.Id]!);
                _seen.Remove(member.Id);
                _gone.Add(member.Id);
            }
            else if (unready is not null)
            {
                terminal.Error.WriteLine($"{member.Id} did not start: {unready.Problem}. The end of {layout.LogFile(member.Id)}:");
                terminal.Error.WriteLine(string.Join('\n', LogEnd(member.Id).Select(line => "  " + line)));
            }
        }

        return answers.All(unready => unready is null or { IsGone: true });
    }

    private void Show()
    {
        var regions = cluster.RegionNames;
        var table = new Table()
            .Border(TableBorder.Rounded)
            .AddColumns("node", regions.Count > 0 ? "region" : "zone", "http", "redis", "pid", "log");
        var members = cluster.Members.Where(member => !_gone.Contains(member.Id)).ToList();
        foreach (var member in members)
        {
            table.AddRow(
                member.Id,
                member.Region ?? member.Zone,
                "http://" + member.Http,
                member.Redis,
                _seen[member.Id]!.Id.ToString(CultureInfo.InvariantCulture),
                Markup.Escape(Path.GetRelativePath(Environment.CurrentDirectory, layout.LogFile(member.Id)))
            );
        }

        terminal.Tables.Write(table);
        if (layout.ReadDelay() is { Ticks: > 0 } delay)
        {
            terminal.Output.WriteLine(
                $"A round trip between {(regions.Count > 0 ? "regions" : cluster.HasZones ? "zones" : "nodes")} takes {delay.TotalMilliseconds:0} ms."
            );
        }

        var first = members[0];
        var last = members.Last(static member => member.Region != DevCluster.WitnessRegion);
        var curl = "curl";
        var redis = "redis-cli";
        if (Tokens is var (variable, count))
        {
            // The nodes inherit the variable. The hints name it, since its value is a secret.
            var token = count == 1 ? $"${variable}" : $"${{{variable}%%;*}}";
            curl = $"curl -H \"Authorization: Bearer {token}\"";
            redis = $"REDISCLI_AUTH=\"{token}\" redis-cli";
            terminal.Output.WriteLine(
                $"{variable} is set, so the nodes require that token: set it in your other terminals too. For a cluster without one: unset {variable}"
            );
        }

        terminal.Output.WriteLine($"Look: http://{first.Http}/console/");
        terminal.Output.WriteLine($"Try:  {curl} -X PUT --data-binary 'hello' http://{first.Http}/v1/keys/greeting");
        terminal.Output.WriteLine($"      {curl} http://{last.Http}/v1/keys/greeting");
        terminal.Output.WriteLine($"      {redis} -p {first.Redis.Split(':')[^1]} get greeting");
        terminal.Output.WriteLine(
            $"Then: {terminal.Command} dev kill {last.Id}{DataFlag}   {terminal.Command} dev start {last.Id}{DataFlag}   (in another terminal)"
        );
        if (regions is [var one, var other, ..])
        {
            terminal.Output.WriteLine(
                $"      {terminal.Command} region status --node {first.Http}   {terminal.Command} dev cut {one} {other}{DataFlag}"
            );
        }

        terminal.Output.WriteLine($"      or partition the network, and see what happens: http://{first.Http}/console/play");
        terminal.Output.WriteLine("Ctrl-C stops the cluster; its data is kept for the next start.");
        terminal.Output.Flush();
    }

    private async Task WatchAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await Task.Delay(LookEvery, time, cancellationToken);
            foreach (var member in Members().Where(member => !_gone.Contains(member.Id)))
            {
                var now = layout.RunningNode(member.Id);
                var isNew = !_seen.TryGetValue(member.Id, out var before);
                if (isNew && now is null)
                {
                    continue; // `dev add` lists a node before it starts it
                }

                _seen[member.Id] = now;
                if (before is not null && now != before)
                {
                    terminal.Output.WriteLine(
                        $"{member.Id} (process {before.Id}) has exited. Its log: {layout.LogFile(member.Id)}. Start it again with: {terminal.Command} dev start {member.Id}{DataFlag}"
                    );
                }

                if (now is not null && now != before)
                {
                    terminal.Output.WriteLine($"{member.Id} {(isNew ? "was added" : "runs again")} (process {now.Id}).");
                }
            }
        }
    }

    private async Task StopAsync()
    {
        var members = Members();
        var running = members.Select(member => layout.RunningNode(member.Id)).OfType<ProcessMark>().ToList();
        if (running.Count > 0)
        {
            terminal.Output.WriteLine($"Stopping {running.Count} {Figures.Plural(running.Count, "node")}.");
        }

        var killed = await NodeProcess.StopAllAsync(running, StopTimeout, time);
        if (killed > 0)
        {
            terminal.Error.WriteLine(
                $"Killed {killed} {Figures.Plural(killed, "node")} that did not stop within {StopTimeout.TotalSeconds:0} s."
            );
        }

        foreach (var member in members)
        {
            File.Delete(layout.PidFile(member.Id));
        }

        File.Delete(layout.SupervisorPidFile);
    }

    // Reads the file again, because nodes may have been added in the meantime.
    private IReadOnlyList<DevMember> Members() =>
        File.Exists(layout.ClusterFile) ? DevCluster.Read(layout.ClusterFile).Members : cluster.Members;

    private string DataFlag => layout.Root == Path.GetFullPath(Commands.DevCommand.DefaultDirectory) ? "" : $" --data {layout.Root}";

    private List<string> LogEnd(string id)
    {
        try
        {
            return NodeLog.Lines(layout.LogFile(id)).TakeLast(LogLinesShown).ToList();
        }
        catch (IOException)
        {
            return ["(no log)"];
        }
    }
}
