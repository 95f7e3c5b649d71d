using System.Runtime.InteropServices;

namespace Testbed.Links;

/// <summary>
/// An auto-reset event whose timeout has nanosecond resolution on Linux (ppoll on an eventfd) and millisecond
/// resolution elsewhere. It is never disposed.
/// </summary>
internal sealed class WakeSignal
{
    private const int CloseOnExec = 0x80000;
    private const int SetTimerSlack = 29;
    private const short Readable = 1;

    private readonly int _descriptor = OperatingSystem.IsLinux() ? EventFd(0, CloseOnExec) : -1;
    private readonly AutoResetEvent _portable = new(initialState: false);

    /// <summary>Reduces the calling thread's timer slack. By default Linux may wake a thread 50 us late.</summary>
    public static void LowerTimerSlack()
    {
        if (OperatingSystem.IsLinux())
        {
            _ = PrCtl(SetTimerSlack, 1000, 0, 0, 0);
        }
    }

    public void Set()
    {
        if (_descriptor < 0)
        {
            _portable.Set();
            return;
        }

        _ = EventFdWrite(_descriptor, 1);
    }

    /// <summary>Waits for the signal or the timeout. May return early.</summary>
    public void Wait(TimeSpan timeout)
    {
        if (_descriptor < 0)
        {
            _portable.WaitOne((int)Math.Ceiling(timeout.TotalMilliseconds));
            return;
        }

        var poll = new PollFd { Descriptor = _descriptor, Events = Readable };
        var time = new TimeSpec
        {
            Seconds = (nint)(timeout.Ticks / TimeSpan.TicksPerSecond),
            Nanos = (nint)(timeout.Ticks % TimeSpan.TicksPerSecond * TimeSpan.NanosecondsPerTick),
        };
        if (PPoll(ref poll, 1, time, 0) > 0)
        {
            _ = EventFdRead(_descriptor, out _);
        }
    }

    [DllImport("libc", EntryPoint = "eventfd")]
    private static extern int EventFd(uint initial, int flags);

    [DllImport("libc", EntryPoint = "eventfd_read")]
    private static extern int EventFdRead(int descriptor, out ulong value);

    [DllImport("libc", EntryPoint = "eventfd_write")]
    private static extern int EventFdWrite(int descriptor, ulong value);

    [DllImport("libc", EntryPoint = "ppoll")]
    private static extern int PPoll(ref PollFd descriptors, nuint count, in TimeSpec timeout, nint signals);

    [DllImport("libc", EntryPoint = "prctl")]
    private static extern int PrCtl(int option, nuint value, nuint unused1, nuint unused2, nuint unused3);

    [StructLayout(LayoutKind.Sequential)]
    private struct PollFd
    {
        public int Descriptor;
        public short Events;
        public short ReturnedEvents;
    }

    [StructLayout(LayoutKind.Sequential)]
    private struct TimeSpec
    {
        public nint Seconds;
        public nint Nanos;
    }
}
