using System.Text;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Publishing;
using Toystore.Node.Watching;

namespace Toystore.Server.Resp;

/// <summary>
/// Keyspace notifications for the subscribers at this node, of the whole cluster. Subscribing turns them on, and
/// <c>notify-keyspace-events</c> filters them until the node restarts (docs/watch.md).
/// </summary>
internal sealed class Notifications(Listeners listeners, Func<Feed?> feed) : OnDemandListener(feed)
{
    /// <summary>The name of the setting.</summary>
    public const string Setting = "notify-keyspace-events";

    private const string Classes = "g$lshzxetd"; // those that A stands for
    private const string Others = "nKEmoc";

    private volatile string? _flags; // null until they are set

    /// <inheritdoc/>
    public override bool WantsEvents => true;

    /// <summary>The value of the setting.</summary>
    public string Flags => (_flags ?? $"{Classes}KE").Replace(Classes, "A", StringComparison.Ordinal);

    /// <inheritdoc/>
    protected override bool IsNeeded => _flags != "" && (listeners.AnyOfKeys || (_flags is not null && listeners.AnyWildcards));

    /// <summary>
    /// True if a subscription to this name gets notifications. A pattern like <c>*</c> does only after <c>CONFIG SET</c>.
    /// </summary>
    public bool Concerns(ChannelKind kind, ReadOnlySpan<byte> name) =>
        kind != ChannelKind.Shard
        && (name.StartsWith(Listeners.KeyChannels) || (_flags is not null && kind == ChannelKind.Pattern && name.StartsWith("*"u8)));

    /// <summary>Changes the setting.</summary>
    public async ValueTask<Reply> SetAsync(string flags)
    {
        if (flags.Any(static flag => !$"A{Classes}{Others}".Contains(flag, StringComparison.Ordinal)))
        {
            return new Reply.Error(
                $"ERR CONFIG SET failed (possibly related to argument '{Setting}') - Invalid event class character. Use 'A{Classes}{Others}'."
            );
        }

        _flags = string.Concat($"{Classes}{Others}".Where(flags.Replace("A", Classes, StringComparison.Ordinal).Contains));
        if (IsNeeded)
        {
            await WithFeedAsync(static () => { });
        }

        return Reply.Ok;
    }

    /// <inheritdoc/>
    public override void Take(WatchEvent.OfKey change) { }

    /// <inheritdoc/>
    public override void Take(KeyEvent happened) => Publish(happened.Key, happened.Name);

    private void Publish(Key key, string happened)
    {
        if (!Has(KeyEvents.ClassOf(happened)))
        {
            return;
        }

        var database = Databases.Of(key.Span);
        var name = Databases.NameOf(key);
        var text = Encoding.ASCII.GetBytes(happened);
        if (Has('K'))
        {
            listeners.Deliver(ChannelKind.Channel, ChannelOf("keyspace", database, name.Span), text, key);
        }

        if (Has('E'))
        {
            listeners.Deliver(ChannelKind.Channel, ChannelOf("keyevent", database, text), name, key);
        }
    }

    private bool Has(char flag) => _flags?.Contains(flag, StringComparison.Ordinal) != false;

    private static byte[] ChannelOf(string kind, int database, ReadOnlySpan<byte> end) =>
        [.. Encoding.ASCII.GetBytes(FormattableString.Invariant($"__{kind}@{database}__:")), .. end];
}
