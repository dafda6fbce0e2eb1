using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Toystore.Node.Sockets;

/// <summary>Linux's epoll, edge-triggered: tells which sockets have become ready since it was last asked.</summary>
/// <remarks>The garbage collector closes its two descriptors, since threads may wake a loop that has ended.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "See the remarks.")]
internal sealed partial class Epoll
{
    /// <summary>The number of integers that an event takes at most.</summary>
    public const int EventLength = 4;

    private const int CloseOnExec = 0x80000;
    private const int Add = 1;
    private const int Delete = 2;
    private const int EdgeTriggered = 1 << 31;

    // The offset of the id in struct epoll_event, in integers. The struct is packed on x86 and x64 only.
    private static readonly int IdAt = RuntimeInformation.ProcessArchitecture is Architecture.X64 or Architecture.X86 ? 1 : 2;

    private readonly SafeFileHandle _epoll = new(Checked(epoll_create1(CloseOnExec)), ownsHandle: true);
    private readonly SafeFileHandle _wakeEvent = new(Checked(eventfd(0, CloseOnExec)), ownsHandle: true);

    public Epoll() => Watch(_wakeEvent, id: 0, Events.Readable);

    /// <summary>The things that can happen to a socket.</summary>
    [Flags]
    public enum Events
    {
        Readable = 1,
        Writable = 4,
        Ended = 8 | 0x10 | 0x2000, // an error, or either side has closed
    }

    /// <summary>Returns one of the events that <see cref="Wait"/> has found. Its id is 0 after <see cref="Wake"/>.</summary>
    public static (long Id, Events Events) Read(ReadOnlySpan<int> events, int index)
    {
        var one = events[(index * (IdAt + 2))..];
        return (MemoryMarshal.Read<long>(MemoryMarshal.AsBytes(one[IdAt..])), (Events)one[0]);
    }

    /// <summary>Reports events of a socket under an id.</summary>
    /// <exception cref="IOException">The system has no room for another socket.</exception>
    public void Watch(SafeHandle socket, long id, Events wanted)
    {
        Span<int> one = [(int)wanted | EdgeTriggered, 0, 0, 0];
        MemoryMarshal.Write(MemoryMarshal.AsBytes(one[IdAt..]), id);
        _ = Checked(epoll_ctl(_epoll, Add, socket, one));
    }

    /// <summary>Reports no more events of a socket that is still open.</summary>
    public void Forget(SafeHandle socket) => _ = epoll_ctl(_epoll, Delete, socket, []);

    /// <summary>Fills a buffer with events, and returns their number, which may be 0. A timeout of -1 means no limit.</summary>
    public int Wait(Span<int> events, int milliseconds) =>
        Math.Max(0, epoll_wait(_epoll, events, events.Length / EventLength, milliseconds));

    /// <summary>Ends the present wait, or the next one.</summary>
    public void Wake() => _ = eventfd_write(_wakeEvent, 1);

    private static int Checked(int result) =>
        result >= 0 ? result : throw new IOException($"Sockets cannot be watched: {Marshal.GetLastPInvokeErrorMessage()}");

    [LibraryImport("libc", SetLastError = true)]
    private static partial int epoll_create1(int flags);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int epoll_ctl(SafeHandle epoll, int operation, SafeHandle socket, Span<int> wanted);

    [LibraryImport("libc")]
    private static partial int epoll_wait(SafeHandle epoll, Span<int> events, int eventsMax, int milliseconds);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int eventfd(uint first, int flags);

    [LibraryImport("libc")]
    private static partial int eventfd_write(SafeHandle wakeEvent, ulong value);
}
