using Toystore.Commands;

namespace Toystore.Server.Resp;

/// <summary>Builds replies that consist of named fields.</summary>
internal static class ReplyMap
{
    /// <summary>Returns a map of the fields, in their order. A field whose value is null is left out.</summary>
    public static Reply.Map Of(params IEnumerable<(string Name, Reply? Value)> fields) =>
        new([.. fields.Where(each => each.Value is not null).SelectMany(each => (Reply[])[Reply.Of(each.Name), each.Value!])]);
}
