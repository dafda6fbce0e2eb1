namespace Toystore.Node.Runtime;

/// <summary>The kind of a client's request, as counters, metrics and spans tell it.</summary>
/// <param name="Name">The name in metrics and spans; null if the caller has not looked it up, because nobody listens.</param>
/// <param name="Writes">True if the request counts as a write, false for a read.</param>
internal readonly record struct RequestKind(string? Name, bool Writes)
{
    public static RequestKind Get => new("get", Writes: false);

    public static RequestKind Put => new("put", Writes: true);

    public static RequestKind Delete => new("delete", Writes: true);

    public static RequestKind Update => new("update", Writes: true);

    public static RequestKind List => new("list", Writes: false);

    public static RequestKind GetElements => new("get_elements", Writes: false);

    public static RequestKind AddElements => new("add_elements", Writes: true);

    public static RequestKind RemoveElements => new("remove_elements", Writes: true);
}
