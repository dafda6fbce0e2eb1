using System.Runtime.CompilerServices;
using Toystore.Tasks;

namespace Toystore.Node.Runtime;

/// <summary>Keeps the code of the hosting application off the threads that read connections.</summary>
internal static class ApplicationCalls
{
    /// <summary>
    /// Returns the same result, for a caller that continues on the thread pool. The reader of a connection hands on each answer itself,
    /// so a caller that blocked there would hold up all later answers of that member.
    /// </summary>
    public static ValueTask<T> ThenOnPool<T>(this ValueTask<T> call) => call.IsCompleted ? call : YieldAfterAsync(call);

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private static async ValueTask<T> YieldAfterAsync<T>(ValueTask<T> call)
    {
        try
        {
            return await call;
        }
        finally
        {
            await Task.Yield();
        }
    }
}
