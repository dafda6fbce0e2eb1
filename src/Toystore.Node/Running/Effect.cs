using Toystore.Core;
using Toystore.Core.Versions;

namespace Toystore.Node.Running;

/// <summary>
/// The write of one record. The log has effects, never commands, so a new leader reads no copy and no clock to replay it.
/// </summary>
/// <param name="Key">The key of the record.</param>
/// <param name="Container">The new version, with a context that covers those that it replaces.</param>
/// <param name="IsNewElement">True for an element that replaces none. If it is removed before it is written behind, it leaves no
/// trace.</param>
internal readonly record struct Effect(Key Key, Container Container, bool IsNewElement = false);
