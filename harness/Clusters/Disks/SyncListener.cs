using System.Diagnostics;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Testbed.Harness.Machine;

namespace Testbed.Harness.Clusters.Disks;

/// <summary>An intercepted system call that is blocked until the harness responds.</summary>
internal sealed class WaitingCall(Notification notification)
{
    public WatchedCall Call { get; } = SyncFilter.Find(notification.Architecture, notification.Number);

    /// <summary>The <see cref="Stopwatch"/> timestamp at which the call was received.</summary>
    public long Since { get; } = Stopwatch.GetTimestamp();

    public long Id => notification.Id;

    public int Thread => notification.Thread;

    public int Descriptor => (int)this[Parameter.Descriptor];

    /// <summary>The /proc link to the file that <see cref="Descriptor"/> refers to.</summary>
    public string Link => new Caller(Thread).LinkTo(Descriptor);

    public bool IsSync => Call.Kind switch
    {
        CallKind.FileSync or CallKind.DataSync or CallKind.MapSync or CallKind.SystemSync => true,
        CallKind.Write => (this[Parameter.Flags] & WatchedCall.DurableWriteFlags) != 0,
        _ => false,
    };

    /// <summary>Gets an argument, or 0 if the call has no such parameter.</summary>
    public long this[Parameter parameter] => Has(parameter) ? notification.Arguments[Call.IndexOf(parameter)] : 0;

    public bool Has(Parameter parameter) => Call.IndexOf(parameter) >= 0;
}

/// <summary>
/// Receives the calls that a <see cref="SyncFilter"/> intercepts. Once it is closed, for example because the harness
/// exits, filtered calls fail immediately instead of blocking.
/// </summary>
internal sealed class SyncListener : IDisposable
{
    private const uint Receive = 0xC0502100;
    private const uint Send = 0xC0182101;
    private const uint SetFlags = 0x40082104;

    // The original request number of SECCOMP_IOCTL_NOTIF_ID_VALID, which all kernels accept.
    private const uint IsValid = 0x80082102;
    private const uint Continue = 1;
    private const short Readable = 0x1;
    private const short HungUp = 0x10;

    private readonly SafeFileHandle _handle;

    // The kernel assigns consecutive notification ids from a random initial value, so gaps reveal interrupted calls.
    private long? _firstId;
    private long _received;
    private long _skipped;
    private long _unanswered;

    public SyncListener(int descriptor)
    {
        _handle = new SafeFileHandle(descriptor, ownsHandle: true);

        // Enable synchronous wake-ups (Linux 6.6+), which switch directly between caller and listener on one CPU.
        _ = Ioctl(_handle, SetFlags, 1);
    }

    /// <summary>
    /// The number of calls that a signal interrupted before the harness responded. A call that was never received is
    /// counted when the next call arrives.
    /// </summary>
    public long Withdrawn => _skipped + Interlocked.Read(ref _unanswered);

    /// <summary>
    /// Waits for the next call, and sets it to null on timeout. Returns false once all filtered processes have exited.
    /// </summary>
    public bool TryTake(int timeoutMillis, out WaitingCall? call)
    {
        call = null;
        var events = FileEvents.Wait((int)_handle.DangerousGetHandle(), Readable, timeoutMillis);

        // The receive fails if the caller was killed after the poll.
        var notification = default(Notification);
        if ((events & Readable) != 0 && Ioctl(_handle, Receive, ref notification) == 0)
        {
            call = new WaitingCall(notification);
            _firstId ??= call.Id;
            _received++;
            _skipped = unchecked(call.Id - _firstId.Value + 1 - _received);
        }

        // Ignore POLLERR, which only means that a signal interrupted the kernel's wait for a lock.
        return (events & HungUp) == 0;
    }

    /// <summary>Returns true if the call is still blocked, and false if the caller was killed.</summary>
    public bool StillWaits(WaitingCall call)
    {
        var id = call.Id;
        return Ioctl(_handle, IsValid, ref id) == 0 || Linux.LastError != Linux.NoSuchFile;
    }

    /// <summary>Lets the kernel execute the call.</summary>
    public void Pass(WaitingCall call) => Respond(new NotificationResponse { Id = call.Id, Flags = Continue });

    /// <summary>Completes the call without executing it, with the given errno or 0 for success.</summary>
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
}
