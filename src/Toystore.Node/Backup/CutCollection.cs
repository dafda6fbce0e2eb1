using System.Text;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Collections;

namespace Toystore.Node.Backup;

/// <summary>A collection as it was at a cut, put together from its records. Only its load touches it until that has ended.</summary>
internal sealed class CutCollection(Key key)
{
    private static readonly int PageElementsMax = new ElementReadOptions().Limit;

    private readonly Running.HotKey _records = new(key);
    private KeyContent _content;
    private ElementOrder? _order; // null if the key holds no collection
    private string? _doubt;
    private bool _hasLostSnapshot;

    /// <summary>The key.</summary>
    public Key Key => _records.Key;

    /// <summary>The task that adds the records, and finishes the collection.</summary>
    public Task Loading { get; set; } = Task.CompletedTask;

    /// <summary>Returns the entry of a collection whose head has all its elements; null if it has none.</summary>
    public static BackupEntry? EntryOf(Key key, Container head, UnixTime now)
    {
        var collection = new CutCollection(key);
        collection._records.Take(head);
        collection.Finish(now);
        return collection.PageAfter(cursor: null, int.MaxValue).Entries.SingleOrDefault();
    }

    /// <summary>Adds a page of records. The first has the head.</summary>
    public void Add(List<(Key Key, Container Container)> records, string? doubt, bool hasLostSnapshot, UnixTime now)
    {
        _doubt ??= doubt;
        _hasLostSnapshot |= hasLostSnapshot;
        foreach (var (_, record) in records.Where(each => each.Key == Key))
        {
            _records.Take(record);
            _records.Elements = _records.HeadAt(now) is { } head
                ? new CachedCollection(Key, head.RecordGenerations, new Collection(head.Type), since: 0)
                : null;
        }

        foreach (var (name, record) in records.Where(each => each.Key != Key))
        {
            _records.Elements?.Take(name, record);
        }
    }

    /// <summary>Sorts the elements, which takes long for many.</summary>
    public void Finish(UnixTime now)
    {
        _content = _records.Open(now).Found;
        Element[] elements = [.. _content.Collection?.All ?? []];
        _order = elements.Length > 0 ? new ElementOrder(ElementPage.ComparerOf(_content.Type), elements) : null;
    }

    /// <summary>Returns the page after a cursor, or the first.</summary>
    public PartPage PageAfter(string? cursor) => PageAfter(cursor, PageElementsMax);

    private PartPage PageAfter(string? cursor, int elementsMax)
    {
        var reply = _order is { } order
            ? ElementCommands.ReplyOf(
                _content.Type,
                _content.ExpiresAt,
                ElementPage.After(order, Encoding.UTF8.GetBytes(cursor ?? ""), elementsMax)
            )
            : Reply.Null.Instance;
        var page = PartReader.PageOf(Key, cursor, reply, _doubt);
        page.HasLostSnapshot = _hasLostSnapshot;
        return page;
    }
}
