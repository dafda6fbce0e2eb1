using Toystore.Tasks;

namespace Toystore.Node.Runtime;

/// <summary>
/// A result that one caller awaits once. The caller resumes on the thread that completes it, while the result is in that processor's cache,
/// unless it has another synchronization context. A task would send a caller without a context from a socket loop to the thread pool.
/// </summary>
/// <typeparam name="T">The result.</typeparam>
internal class Completion<T> : Resumable<T>
{
    /// <summary>The task to await.</summary>
    public ValueTask<T> Result => new(this, Version);
}
