using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Testbed.Node.Sockets;

/// <summary>Socket event flags, with the values from <c>sys/epoll.h</c>.</summary>
[Flags]
internal enum SocketEvents
{
    Readable = 0x1,
    Writable = 0x4,

    /// <summary>Urgent data, an error, a hang-up or a half-close (EPOLLPRI, EPOLLERR, EPOLLHUP, EPOLLRDHUP).</summary>
    Unusual = 0x2 | 0x8 | 0x10 | 0x2000,
}

/// <summary>
/// A Linux epoll instance with a thread that dispatches socket events for the lifetime of the process.
/// </summary>
internal sealed class Epoll
{
    private const int CloseOnExec = 0x80000;
    private const int Add = 1;
    private const int EdgeTriggered = 1 << 31;
    private const int MaxEvents = 64;

    // An epoll_event has four bytes of flags and eight bytes of user data. It is packed only on x64.
    private static readonly int s_numberAt =
        RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 1 : 2;
    private static readonly int s_eventInts = s_numberAt + 2;

    // Keyed by registration number, because a file descriptor may be reused before its event is handled.
    private readonly ConcurrentDictionary<int, Action<SocketEvents>> _watched = new();
    private readonly int _epoll = Create(CloseOnExec) is >= 0 and var made ? made : throw Failure();
    private int _lastNumber;

    private Epoll() => new Thread(Run) { IsBackground = true, Name = "testbed sockets" }.UnsafeStart();

    /// <summary>
    /// The epoll threads of this process, or empty on other operating systems. One thread per CPU gave no more
    /// throughput, because only one thread at a time runs the core.
    /// </summary>
    public static IReadOnlyList<Epoll> All { get; } = OperatingSystem.IsLinux()
        ? [.. Enumerable.Range(0, Math.Max(1, Environment.ProcessorCount / 2)).Select(_ => new Epoll())]
        : [];

    /// <summary>
    /// Invokes the callback on the shared epoll thread for each event until the socket is closed. Returns a
    /// registration number for <see cref="Forget"/>.
    /// </summary>
    public int Watch(SafeSocketHandle socket, Action<SocketEvents> tell)
    {
        var number = Interlocked.Increment(ref _lastNumber);
        _watched[number] = tell;
        var request = new int[s_eventInts];
        request[0] = (int)(SocketEvents.Readable | SocketEvents.Writable | SocketEvents.Unusual) | EdgeTriggered;
        request[s_numberAt] = number;
        if (Control(_epoll, Add, (int)socket.DangerousGetHandle(), request) < 0)
        {
            var failure = Failure();
            Forget(number);
            throw failure;
        }

        return number;
    }

    public void Forget(int number) => _watched.TryRemove(number, out _);

    /// <summary>
    /// Allocates the event buffer on the pinned heap. It is pinned during every wait, so in the young generation it
    /// would prevent a 4 MiB region from being released and inflate an empty node's memory usage.
    /// </summary>
    internal static int[] RoomForEvents() => GC.AllocateArray<int>(MaxEvents * s_eventInts, pinned: true);

    private void Run()
    {
        var events = RoomForEvents();
        while (true)
        {
            // Returns -1 if interrupted by a signal, which is the only possible error with these arguments.
            var count = Wait(_epoll, events, MaxEvents, Timeout.Infinite);
            for (var at = 0; at < count * s_eventInts; at += s_eventInts)
            {
                if (_watched.TryGetValue(events[at + s_numberAt], out var tell))
                {
                    tell((SocketEvents)events[at]);
                }
            }
        }
    }

    private static IOException Failure() => new($"epoll: {Marshal.GetLastPInvokeErrorMessage()}");

    [DllImport("libc", EntryPoint = "epoll_create1", SetLastError = true)]
    private static extern int Create(int flags);

    [DllImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    private static extern int Control(int epoll, int change, int descriptor, int[] request);

    [DllImport("libc", EntryPoint = "epoll_wait")]
    private static extern int Wait(int epoll, [Out] int[] events, int max, int millis);
}
