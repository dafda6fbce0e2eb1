using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Toystore.Commands;
using Toystore.Node.Publishing;

namespace Toystore.Server.Resp;

/// <summary>
/// The command <c>MONITOR</c>: shows the requests of this node's Redis clients as they are taken. A monitor that may not read all keys sees
/// those of its own user only, and none sees a request that may have a secret. Safe to call from any thread.
/// </summary>
internal sealed class Monitors(TimeProvider time)
{
    private const int WordBytesMax = 64 << 10;

    private ImmutableArray<RespSession> _all = [];

    /// <summary>Returns the command. Its lines wait for their client as messages do.</summary>
    public Command CommandFor(Listeners listeners) => new("monitor", 1, (session, _) =>
        {
            if (!session.IsMonitor)
            {
                session.IsMonitor = true;
                session.EnsureSubscriptions(listeners).AddLine("OK");
                ImmutableInterlocked.Update(ref _all, all => all.Contains(session) ? all : all.Add(session));
            }

            return new(Reply.Silence.Instance);
        }) { IsAlone = true, IsForListeners = true };

    /// <summary>Shows a request to all monitors, unless it is for administrators, as in Redis.</summary>
    public void Show(RespSession from, Command command, RespRequest request)
    {
        if (!_all.IsEmpty && !request.MayHaveSecret && !command.Right.For(request).Categories.Contains("admin"))
        {
            Show(from, LineOf(from, request));
        }
    }

    /// <summary>Forgets a connection that has ended.</summary>
    public void Remove(RespSession session) => ImmutableInterlocked.Update(ref _all, static (all, gone) => all.Remove(gone), session);

    private static void AppendQuoted(StringBuilder line, ReadOnlySpan<byte> word)
    {
        line.Append(" \"");
        foreach (var letter in word[..Math.Min(word.Length, WordBytesMax)])
        {
            if ("\\\"\n\r\t\a\b".IndexOf((char)letter, StringComparison.Ordinal) is >= 0 and var escape)
            {
                line.Append('\\').Append("\\\"nrtab"[escape]);
            }
            else if (letter is >= (byte)' ' and <= (byte)'~')
            {
                line.Append((char)letter);
            }
            else
            {
                line.Append(CultureInfo.InvariantCulture, $"\\x{letter:x2}");
            }
        }

        line.Append(word.Length > WordBytesMax ? $"... ({word.Length - WordBytesMax} more bytes)\"" : "\"");
    }

    private void Show(RespSession from, string line)
    {
        foreach (var monitor in _all)
        {
            if (monitor is { IsMonitor: true, Caller.Permit: { } permit } && (permit.ReadsAll || monitor.Caller.Name == from.Caller.Name))
            {
                monitor.Subscriptions!.AddLine(line);
            }
        }
    }

    private string LineOf(RespSession from, RespRequest request)
    {
        var (seconds, microseconds) = Math.DivRem(
            (time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond,
            1_000_000
        );
        var line = new StringBuilder().Append(
            CultureInfo.InvariantCulture,
            $"{seconds}.{microseconds:d6} [{request.Database} {from.Address}]"
        );
        for (var index = 0; index < request.Count && line.Length < Subscriptions.BytesMax / 8; index++)
        {
            AppendQuoted(line, request.Word(index));
        }

        return line.ToString();
    }
}
