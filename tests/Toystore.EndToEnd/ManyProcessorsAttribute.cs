namespace Toystore.EndToEnd;

/// <summary>
/// Runs the nodes of a test class as on a large server, with several shards and socket loops, however few cores this machine has. For
/// tests that kill, pause or cut off nodes.
/// </summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class ManyProcessorsAttribute : Attribute;
