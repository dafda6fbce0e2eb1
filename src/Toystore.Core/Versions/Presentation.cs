using Toystore.Core.Placement;

namespace Toystore.Core.Versions;

/// <summary>Derives from a container what clients see of it, by one reading of one clock.</summary>
internal static class Presentation
{
    /// <summary>Returns the value that is visible under last-write-wins; null if there is none.</summary>
    public static Value? OneValue(Container container, UnixTime now) =>
        HeadOf(container, now) is { } head ? new Value(default, null, head.ExpiresAt?.ToDateTimeOffset())
        : container.Has(ValueKind.Counter) ? Counted(container, now)
        : container.LastWrite is { Kind: ValueKind.Bytes } last && last.IsVisible(now) ? ValueOf(last)
        : null;

    /// <summary>
    /// Returns the visible values: all live ones, or the last write alone. A write that was sent twice with one request id appears once.
    /// </summary>
    public static Value[] Values(Container container, ConflictPolicy policy, UnixTime now)
    {
        if (policy == ConflictPolicy.LastWriteWins || HeadOf(container, now) is not null || container.Has(ValueKind.Counter))
        {
            return OneValue(container, now) is { } only ? [only] : [];
        }

        var siblings = container.Siblings;
        var count = 0;
        for (var i = 0; i < siblings.Length; i++)
        {
            count += Shows(siblings, i, now) ? 1 : 0;
        }

        var values = count == 0 ? [] : new Value[count];
        for (int i = 0, at = 0; at < count; i++)
        {
            if (Shows(siblings, i, now))
            {
                values[at++] = ValueOf(siblings[i]);
            }
        }

        return values;
    }

    /// <summary>
    /// Returns the versions of a plain key from the first visible one on, with null for each that is deleted or has expired: these hide
    /// the earlier ones from readers for whom the last write wins.
    /// </summary>
    public static Value?[] Versions(Container container, UnixTime now)
    {
        var siblings = container.Siblings.ToArray();
        var versions = new List<Value?>();
        for (var index = 0; index < siblings.Length; index++)
        {
            if (Shows(siblings, index, now))
            {
                versions.Add(ValueOf(siblings[index]));
            }
            else if (!siblings[index].IsVisible(now) && versions is [.., not null])
            {
                versions.Add(null);
            }
        }

        return [.. versions];
    }

    /// <summary>
    /// Returns the head by which a key shows a collection, which counts as one value without bytes; null if it shows none. A string that
    /// was written later hides it, a concurrent delete does not.
    /// </summary>
    public static Sibling? HeadOf(Container container, UnixTime now)
    {
        var siblings = container.Siblings;
        for (var index = siblings.Length - 1; index >= 0 && siblings[index].Kind is not (ValueKind.Bytes or ValueKind.Counter); index--)
        {
            if (siblings[index].Kind == ValueKind.Collection && siblings[index].IsVisible(now))
            {
                return siblings[index];
            }
        }

        return null;
    }

    /// <summary>Returns the version, value or tombstone, that was written with this request id; null if there is none.</summary>
    public static Sibling? WrittenBy(Guid requestId, Container container)
    {
        foreach (var sibling in container.Siblings)
        {
            if (sibling.RequestId == requestId)
            {
                return sibling;
            }
        }

        return null;
    }

    /// <summary>
    /// True if a key meets a precondition; <paramref name="since"/> is the context of <see cref="Precondition.Unchanged"/>.
    /// </summary>
    public static bool Meets(Container container, Precondition precondition, VersionVector since, UnixTime now, bool isLastWrite)
    {
        var visible = false;
        var unseen = false;
        foreach (var sibling in container.Siblings)
        {
            visible |= sibling.IsVisible(now);
            unseen |= !since.Covers(sibling.Dot);
        }

        // With last-write-wins, readers see the last write alone: a value beside a later delete does not exist for them.
        if (isLastWrite)
        {
            visible = OneValue(container, now) is not null;
        }

        return precondition switch
        {
            Precondition.Absent => !visible,
            Precondition.Present => visible,
            Precondition.Unchanged => visible && !unseen,
            _ => throw new InvalidOperationException($"unknown precondition {precondition}"),
        };
    }

    /// <summary>
    /// Returns the context for the answer to a writer: the versions that the writer had seen, and its write. A version vector cannot say
    /// "this dot but not the earlier one of the same actor". If such an earlier write still lives beside the new one, unseen by the writer,
    /// the new write is left out of the context. The writer's next write then stands beside this one, which is better than erasing a value
    /// that nobody has read.
    /// </summary>
    public static VersionVector SeenByWriter(Container result, Dot newest, VersionVector seen, bool isLastWrite)
    {
        if (isLastWrite)
        {
            return result.Context;
        }

        foreach (var sibling in result.Siblings)
        {
            if (sibling.Dot != newest && seen.Covers(sibling.Dot))
            {
                seen = default; // the write was there already, and this one, which its retry found, stands beside it
                break;
            }
        }

        foreach (var sibling in result.Siblings)
        {
            if (sibling.Dot.Actor == newest.Actor && sibling.Dot != newest && !seen.Covers(sibling.Dot))
            {
                return seen;
            }
        }

        return newest == default ? seen : seen.With(newest);
    }

    // A listing has versions without their bytes. To it a counter has a value until it expires.
    private static Value? Counted(Container container, UnixTime now)
    {
        var counters = Array.FindAll(container.Siblings.ToArray(), static version => version.Kind == ValueKind.Counter);
        return !counters[0].Value.IsEmpty ? MergingCounter.Of(container, now).Shown
            : Array.Exists(counters, counter => counter.IsVisible(now)) ? default(Value)
            : null;
    }

    private static bool Shows(ReadOnlySpan<Sibling> siblings, int index, UnixTime now)
    {
        if (siblings[index].Kind != ValueKind.Bytes || !siblings[index].IsVisible(now))
        {
            return false;
        }

        for (var later = index + 1; siblings[index].RequestId is { } request && later < siblings.Length; later++)
        {
            if (siblings[later].RequestId == request)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Returns the bytes and attributes of a version as a value.</summary>
    public static Value ValueOf(Sibling sibling) =>
        new(sibling.Value, sibling.ContentType, sibling.ExpiresAt?.ToDateTimeOffset()) { ContentEncoding = sibling.ContentEncoding };
}
