using System.Runtime.InteropServices;

namespace Toystore.Storage.Rocks;

/// <summary>Runs an action on RocksDB's thread before it writes its write buffer to a sorted file.</summary>
internal static unsafe class FlushListener
{
    /// <summary>Returns a copy of a database's options with the action, which must not throw. The caller destroys the copy.</summary>
    public static nint AddTo(nint options, Action beforeFlush)
    {
        // RocksDB calls all ten callbacks. Their further arguments are of no interest, and the caller cleans those up.
        delegate* unmanaged<nint, void> begin = &Begin,
            free = &Free,
            other = &Ignore;
        var state = GCHandle.ToIntPtr(GCHandle.Alloc(beforeFlush));
        var copy = Native.rocksdb_options_create_copy(options);
        Native.rocksdb_options_add_eventlistener(
            copy,
            Native.rocksdb_eventlistener_create(state, free, begin, other, other, other, other, other, other, other, other, other)
        );
        return copy;
    }

    [UnmanagedCallersOnly]
    private static void Begin(nint state) => ((Action)GCHandle.FromIntPtr(state).Target!)();

    [UnmanagedCallersOnly]
    private static void Free(nint state) => GCHandle.FromIntPtr(state).Free();

    [UnmanagedCallersOnly]
    private static void Ignore(nint state) { }
}
