using System.CommandLine;
using System.Globalization;
using Toystore.Core.Placement;

namespace Toystore.Cli.Commands;

/// <summary>
/// <c>toystore repair</c>: shows how the members keep their copies equal. <c>toystore repair now</c> has them compared at once.
/// </summary>
internal static class RepairCommand
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    public static Command Create(SharedOptions shared, Terminal terminal) =>
        new(
            "repair",
            "Show the state of anti-entropy, or run it now. Members compare and repair their copies automatically, about once a minute."
        )
        {
            Status(shared, terminal),
            Now(shared, terminal),
        };

    private static Command Status(SharedOptions shared, Terminal terminal)
    {
        var slot = SlotOption();
        var command = new Command(
            "status",
            "Show what each member has compared, when, and with what result. Exit code 4 if a member does not answer."
        )
        {
            slot,
        };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = shared.Connect(parsed);
            var report = await client.RepairAsync(parsed.GetValue(slot), cancellationToken);
            if (parsed.GetValue(shared.Json))
            {
                await Json.PrintAsync(terminal, report);
            }
            else
            {
                terminal.Tables.Write(RepairTables.OfMembers(report));
                terminal.Tables.Write(RepairTables.OfPeers(report));
                terminal.Output.WriteLine(Sentence(report));
            }

            return report.Unknown.Count == 0 ? ExitCode.Done : ExitCode.Unavailable;
        });
        return command;
    }

    private static Command Now(SharedOptions shared, Terminal terminal)
    {
        var slot = SlotOption();
        var key = new Option<string?>("--key") { Description = "Only the slot of this key.", HelpName = "KEY" };
        var command = new Command(
            "now",
            "Make every member compare its slots with their other owners, wait until that is done, and show the result. "
                + "--timeout limits the wait. Exit code 4 if not everything could be compared."
        )
        {
            slot,
            key,
        };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            if (parsed.GetValue(slot) is not null && parsed.GetValue(key) is not null)
            {
                throw new UsageException("Give a slot or a key, not both.");
            }

            using var client = shared.ConnectToWait(parsed);
            var wanted = parsed.GetValue(key) is { } text
                ? (await client.PlacementAsync(text, cancellationToken)).Slot
                : parsed.GetValue(slot);
            var time = TimeProvider.System;
            var begun = time.GetTimestamp();
            var report = await client.RepairNowAsync(wanted, cancellationToken);
            while (true)
            {
                var passed = time.GetElapsedTime(begun);
                var missing = Missing(report, passed.TotalSeconds).ToList();
                if (missing.Count == 0)
                {
                    return await PrintAsync(report, passed, parsed.GetValue(shared.Json), terminal);
                }

                if (passed >= parsed.GetValue(shared.Timeout))
                {
                    terminal.Error.WriteLine(
                        $"Not everything was compared in time. {string.Join(" ", missing.Select(pair => WhyNot(pair.Node, pair.Peer)))}"
                    );
                    return ExitCode.Unavailable;
                }

                await Task.Delay(Pause, time, cancellationToken);

                // A member that has restarted in the meantime has forgotten the order, so it is given again.
                report = missing.Exists(pair => !pair.Peer.Ordered)
                    ? await client.RepairNowAsync(wanted, cancellationToken)
                    : await client.RepairAsync(wanted, cancellationToken);
            }
        });
        return command;
    }

    private static Option<int?> SlotOption()
    {
        var slot = new Option<int?>("--slot") { Description = $"Only this slot, 0 to {Slot.Count - 1}.", HelpName = "N" };
        slot.Validators.Add(result =>
        {
            if (
                result.Tokens.Count > 0
                && (
                    !int.TryParse(result.Tokens[0].Value, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                    || number >= Slot.Count
                )
            )
            {
                result.AddError($"'{result.Tokens[0].Value}' is not a slot: it must be a whole number, 0 to {Slot.Count - 1}.");
            }
        });
        return slot;
    }

    // Returns the pairs that could be compared, but have not been since the order.
    private static IEnumerable<(NodeRepair Node, PeerRepair Peer)> Missing(RepairReport report, double passed) =>
        report.Members.SelectMany(node =>
            node.Peers.Where(peer => !peer.Away && !report.Unknown.Contains(peer.Id) && (peer.Ordered || !(peer.BeganSeconds <= passed)))
                .Select(peer => (node, peer))
        );

    private static string WhyNot(NodeRepair node, PeerRepair peer) =>
        FormattableString.Invariant(
            $"{node.Id} with {peer.Id}: {peer.Problem ?? (peer.BeganSeconds is null ? "not compared yet" : $"{peer.SlotsUnfinished} {Figures.Plural(peer.SlotsUnfinished, "slot")} unfinished")}."
        );

    private static async Task<int> PrintAsync(RepairReport report, TimeSpan passed, bool isJson, Terminal terminal)
    {
        var away = report
            .Unknown.Concat(report.Members.SelectMany(node => node.Peers.Where(peer => peer.Away).Select(peer => peer.Id)))
            .Distinct()
            .Order(StringComparer.Ordinal)
            .ToList();
        if (isJson)
        {
            await Json.PrintAsync(
                terminal,
                new
                {
                    Outcome = away.Count == 0 ? "done" : "unavailable",
                    Seconds = passed.TotalSeconds,
                    Report = report,
                }
            );
        }
        else
        {
            terminal.Tables.Write(RepairTables.OfPeers(report));
            terminal.Output.WriteLine(What(report));
        }

        if (away.Count > 0)
        {
            terminal.Error.WriteLine($"{string.Join(", ", away)} could not be reached, and will be compared when back.");
        }

        return away.Count == 0 ? ExitCode.Done : ExitCode.Unavailable;
    }

    private static string What(RepairReport report)
    {
        var peers = report.Members.SelectMany(node => node.Peers).ToList();
        var keys = peers.Sum(peer => peer.KeysSent + peer.KeysReceived);
        return keys == 0
            ? "Compared: no owner was missing anything."
            : FormattableString.Invariant(
                $"Compared: sent {keys} {Figures.Plural(keys, "key")} ({Figures.Bytes(peers.Sum(peer => peer.BytesSent + peer.BytesReceived))}) to owners that were out of date."
            );
    }

    private static string Sentence(RepairReport report)
    {
        var unknown = report.Unknown.Count == 0 ? "" : $" {string.Join(", ", report.Unknown)} did not answer.";
        var pairs = report.PairsEqual + report.PairsDiffering + report.PairsUnknown;
        return pairs == 0
            ? $"No two members share a slot.{unknown}"
            : FormattableString.Invariant(
                $"{pairs} {Figures.Plural(pairs, "pair")} of owners: {report.PairsEqual} in sync, {report.PairsDiffering} different (writes in flight count), {report.PairsUnknown} unknown.{unknown}"
            );
    }
}
