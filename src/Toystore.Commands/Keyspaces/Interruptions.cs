using Toystore.Core;

namespace Toystore.Commands;

/// <summary>The end of a run that has met keys which are not open. It is undone, and run again when they are.</summary>
internal sealed class KeysNeededException(IReadOnlyList<Key> keys) : Exception("A command needs keys that are not open.")
{
    /// <summary>The keys to open.</summary>
    public IReadOnlyList<Key> Keys => keys;
}

/// <summary>The end of a run that lacks the result of a query. It is undone, and run again with that result.</summary>
internal sealed class QueryNeededException(Query query, QueryResults results) : Exception("A command needs the result of a query.")
{
    /// <summary>The query.</summary>
    public Query Query => query;

    /// <summary>The results of the operation so far, which its next run has to get.</summary>
    public QueryResults Results => results;
}

/// <summary>The end of a run that needs a large collection in an order. It is undone, and run again once that has been made.</summary>
internal sealed class OrderNeededException(OpenKey key, IComparer<Element> order) : Exception("A command needs a collection sorted.")
{
    /// <summary>The key of the collection.</summary>
    public OpenKey Key => key;

    /// <summary>The order, for <see cref="Collection.OrderOf"/>.</summary>
    public IComparer<Element> Order => order;
}

/// <summary>The end of a run that had to be brief, and is not. It is undone, and run again on a thread where it may take long.</summary>
internal sealed class LongOperationException() : Exception("A command takes too long for this thread.");
