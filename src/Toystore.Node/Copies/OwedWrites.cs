using Toystore.Core;

namespace Toystore.Node.Copies;

/// <summary>Writes that this node has yet to bring to an owner.</summary>
/// <param name="Owner">The owner that lacks them.</param>
/// <param name="Count">The number of writes.</param>
/// <param name="Age">The age of the oldest.</param>
internal readonly record struct OwedWrites(NodeId Owner, long Count, TimeSpan Age);
