namespace Toystore.Benchmarks.TwoDisks;

/// <summary>One call through a store's client. It gets the numbers of its caller and of its key.</summary>
internal delegate Task StoreCall(int caller, int key);

/// <summary>A store that has each write on two disks before it replies, and one way to use its .NET client.</summary>
/// <param name="Name">The name in the results.</param>
/// <param name="Processor">Returns the processor time that all its servers have used.</param>
/// <param name="IncrementAsync">Adds 1 to a counter atomically, and fetches the sum.</param>
/// <param name="WriteAsync">Writes <see cref="Value"/>.</param>
/// <param name="ReadAsync">Reads the latest value that was written, and throws if there is none.</param>
internal sealed record DurableStore(
    string Name,
    Func<TimeSpan> Processor,
    StoreCall IncrementAsync,
    StoreCall WriteAsync,
    StoreCall ReadAsync
)
{
    /// <summary>The value of every write: 100 bytes.</summary>
    public static readonly string Value = new('x', 100);

    /// <summary>Throws unless a read has found its key.</summary>
    public static void RequireFound(bool isFound, int key)
    {
        if (!isFound)
        {
            throw new InvalidOperationException($"The store has lost key {key}.");
        }
    }
}
