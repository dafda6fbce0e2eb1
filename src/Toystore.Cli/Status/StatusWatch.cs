using System.Globalization;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace Toystore.Cli.Status;

/// <summary>
/// Shows the status until it is cancelled. A terminal gets a picture that is redrawn; elsewhere the status is printed whenever something
/// has changed. Figures that always change do not count as a change.
/// </summary>
internal sealed class StatusWatch(Terminal terminal, StatusSource source, TimeSpan interval)
{
    private string _remark = "";

    /// <summary>Runs until it is cancelled, which is the normal end.</summary>
    public async Task RunAsync(bool json, CancellationToken cancellationToken)
    {
        try
        {
            if (json || !terminal.Live)
            {
                await PrintAsync(json, cancellationToken);
            }
            else
            {
                // Live restores the cursor however this ends.
                await terminal
                    .Tables.Live(new Text(""))
                    .Overflow(VerticalOverflow.Ellipsis)
                    .StartAsync(live => DrawAsync(live, cancellationToken));
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // Cancellation is the normal end.
        }
    }

    /// <summary>Returns a text that differs between two answers only if something has changed that people want to know at once.</summary>
    internal static string SignatureOf(ClusterStatus status) =>
        string.Join(
            '|',
            status
                .Members.Select(member =>
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"{member.Id} {member.Reachable} {(member.Problem ?? member.Node?.Problem) is null} {member.Link?.State} {member.Node?.PeerTls} {MembershipOf(member)}"
                    )
                )
                .Concat(status.Problems?.Select(static problem => $"{problem.Kind} {string.Join(' ', problem.Nodes)}") ?? [])
                .Prepend($"{status.Asked} {status.Epoch} {status.Healthy} {status.Log?.Leader}")
        );

    private static string MembershipOf(MemberStatus member) =>
        member.Membership is not { } held
            ? ""
            : string.Create(
                CultureInfo.InvariantCulture,
                $"{held.State} {held.Incarnation} {held.By} {(held.Views is { } views ? $"{views.Alive} {views.Suspect} {views.Dead} {views.Left} {views.Unknown}" : "")}"
            );

    private async Task DrawAsync(LiveDisplayContext live, CancellationToken cancellationToken)
    {
        IRenderable shown = new Text("");
        while (true)
        {
            var seen = await source.AskAsync(cancellationToken);
            var remark = seen.Remark ?? _remark;
            if (seen.Status is { } status)
            {
                // The remark about another node stays for as long as that node is asked.
                _remark = remark;
                shown = StatusTables.Of(status);
            }

            var footer = string.Create(
                CultureInfo.InvariantCulture,
                $"{seen.Node.Authority}, every {interval.TotalSeconds:0.###} s; Ctrl-C ends this."
            );
            live.UpdateTarget(new Rows(shown, new Text(remark, new Style(Color.Yellow)), new Text(footer, new Style(Color.Grey))));
            await Task.Delay(interval, TimeProvider.System, cancellationToken);
        }
    }

    private async Task PrintAsync(bool json, CancellationToken cancellationToken)
    {
        var before = "";
        while (true)
        {
            var seen = await source.AskAsync(cancellationToken);
            if (seen.Remark is { } remark && remark != _remark)
            {
                terminal.Error.WriteLine(remark);
            }

            _remark = seen.Remark ?? "";
            var now = seen.Status is { } status ? SignatureOf(status) : "nobody";
            if (now != before)
            {
                await PrintAsync(seen, json);
                await terminal.Output.FlushAsync(cancellationToken);
            }

            before = now;
            await Task.Delay(interval, TimeProvider.System, cancellationToken);
        }
    }

    private async Task PrintAsync(StatusSeen seen, bool json)
    {
        if (json)
        {
            if (seen.Status is { } answer)
            {
                await Json.PrintLineAsync(terminal, answer);
            }
            else
            {
                await Json.PrintLineAsync(terminal, new { Unreachable = seen.Remark });
            }
        }
        else if (seen.Status is { } status)
        {
            terminal.Tables.Write(StatusTables.Of(status));
        }
    }
}
