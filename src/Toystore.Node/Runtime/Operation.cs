namespace Toystore.Node.Runtime;

/// <summary>The kind of a client's request, as counters, metrics and spans tell it.</summary>
/// <param name="Name">The name in metrics and spans; null if the caller has not looked it up, because nobody listens.</param>
/// <param name="Writes">True if the request counts as a write, false for a read.</param>
internal readonly record struct Operation(string? Name, bool Writes)
{
    public static Operation Get => new("get", Writes: false);

    public static Operation Put => new("put", Writes: true);

    public static Operation Delete => new("delete", Writes: true);

    public static Operation Update => new("update", Writes: true);

    public static Operation List => new("list", Writes: false);

    public static Operation GetElements => new("get_elements", Writes: false);

    public static Operation AddElements => new("add_elements", Writes: true);

    public static Operation RemoveElements => new("remove_elements", Writes: true);
}
