using System.Diagnostics;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Testbed.Harness.Clusters.Disks;

/// <summary>A system call that waits for its answer.</summary>
internal sealed class WaitingCall(Notification notification)
{
    public WatchedCall Call { get; } = SyncFilter.Find(notification.Architecture, notification.Number);

    /// <summary>A <see cref="Stopwatch"/> timestamp.</summary>
    public long Since { get; } = Stopwatch.GetTimestamp();

    public long Id => notification.Id;

    public int Thread => notification.Thread;

    public int Descriptor => (int)this[Parameter.Descriptor];

    /// <summary>A link to the file of <see cref="Descriptor"/>.</summary>
    public string Link => new Caller(Thread).LinkTo(Descriptor);

    public bool IsSync => Call.Kind switch
    {
        CallKind.FileSync or CallKind.DataSync or CallKind.MapSync or CallKind.SystemSync => true,
        CallKind.Write => (this[Parameter.Flags] & WatchedCall.DurableWriteFlags) != 0,
        _ => false,
    };

    /// <summary>0 where the call has no such parameter.</summary>
    public long this[Parameter parameter] => Has(parameter) ? notification.Arguments[Call.IndexOf(parameter)] : 0;

    public bool Has(Parameter parameter) => Call.IndexOf(parameter) >= 0;
}

/// <summary>
/// The other end of a <see cref="SyncFilter"/>. Once it is closed, as by the end of the harness, calls fail at once
/// and nobody waits.
/// </summary>
internal sealed class SyncListener : IDisposable
{
    private const uint Receive = 0xC0502100;
    private const uint Send = 0xC0182101;
    private const uint SetFlags = 0x40082104;

    // SECCOMP_IOCTL_NOTIF_ID_VALID by its first number, which all kernels know.
    private const uint IsValid = 0x80082102;
    private const uint Continue = 1;
    private const short Readable = 0x1;
    private const short HungUp = 0x10;

    private readonly SafeFileHandle _handle;

    // The kernel numbers the calls of a filter consecutively, from a random start.
    private long? _firstId;
    private long _received;
    private long _skipped;
    private long _unanswered;

    public SyncListener(int descriptor)
    {
        _handle = new SafeFileHandle(descriptor, ownsHandle: true);

        // Since Linux 6.6 the caller can hand its CPU straight to the listener, and get it back.
        _ = Ioctl(_handle, SetFlags, 1);
    }

    /// <summary>
    /// How many calls a signal has ended before their answer. One that was not even received shows with the next.
    /// </summary>
    public long Withdrawn => _skipped + Interlocked.Read(ref _unanswered);

    /// <summary>Waits for a call, which is null after the timeout. False: all processes have ended.</summary>
    public bool TryTake(int timeoutMillis, out WaitingCall? call)
    {
        call = null;
        var poll = new PollRequest((int)_handle.DangerousGetHandle(), Readable);
        _ = Poll(ref poll, 1, timeoutMillis);

        // A caller that was killed meanwhile leaves nothing to receive.
        var notification = default(Notification);
        if ((poll.ReturnedEvents & Readable) != 0 && Ioctl(_handle, Receive, ref notification) == 0)
        {
            call = new WaitingCall(notification);
            _firstId ??= call.Id;
            _received++;
            _skipped = unchecked(call.Id - _firstId.Value + 1 - _received);
        }

        // POLLERR is not the end: it says that a signal interrupted the kernel's wait for a lock.
        return (poll.ReturnedEvents & HungUp) == 0;
    }

    /// <summary>False once the caller was killed.</summary>
    public bool StillWaits(WaitingCall call)
    {
        var id = call.Id;
        return Ioctl(_handle, IsValid, ref id) == 0 || Linux.LastError != Linux.NoSuchFile;
    }

    /// <summary>Lets the kernel carry the call out.</summary>
    public void Pass(WaitingCall call) => Respond(new NotificationResponse { Id = call.Id, Flags = Continue });

    /// <summary>Ends the call with an error number, or with 0.</summary>
    public void Answer(WaitingCall call, int error) =>
        Respond(new NotificationResponse { Id = call.Id, NegatedError = -error });

    public void Dispose() => _handle.Dispose();

    private void Respond(NotificationResponse response)
    {
        while (Ioctl(_handle, Send, ref response) != 0)
        {
            if (Linux.LastError != Linux.Interrupted)
            {
                Interlocked.Increment(ref _unanswered);
                return;
            }
        }
    }

    [DllImport("libc", EntryPoint = "ioctl")]
    private static extern int Ioctl(SafeFileHandle file, nuint request, ref Notification notification);

    [DllImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static extern int Ioctl(SafeFileHandle file, nuint request, ref NotificationResponse response);

    [DllImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static extern int Ioctl(SafeFileHandle file, nuint request, ref long id);

    [DllImport("libc", EntryPoint = "ioctl")]
    private static extern int Ioctl(SafeFileHandle file, nuint request, nint flags);

    [DllImport("libc", EntryPoint = "poll")]
    private static extern int Poll(ref PollRequest request, nuint count, int timeoutMillis);
}
