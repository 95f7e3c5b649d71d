using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Testbed.Harness.Machine.Processes;

namespace Testbed.Tests.Unit.Support;

/// <summary>Waits on Linux for the end of a process that need not be a child, without polling.</summary>
internal static class ProcessEnd
{
    private const int PidfdOpen = 434, Interrupted = 4, LimitMillis = 30_000;
    private const short Readable = 1;

    public static void AssertSoon(int pid)
    {
        // The descriptor becomes readable when the process ends. A process that is already gone has none.
        var request = new PollRequest((int)Syscall(PidfdOpen, pid, 0), Readable, 0);
        if (request.Descriptor >= 0)
        {
            using var owned = new SafeFileHandle(request.Descriptor, ownsHandle: true);
            while (Poll(ref request, 1, LimitMillis) < 0)
            {
                Assert.Equal(Interrupted, Marshal.GetLastPInvokeError());
            }
        }

        Assert.True(ProcessIdentity.StartToken(pid) is null, $"process {pid} is left");
    }

    [DllImport("libc", EntryPoint = "syscall")]
    private static extern nint Syscall(nint number, nint pid, nint flags);

    [DllImport("libc", EntryPoint = "poll", SetLastError = true)]
    private static extern int Poll(ref PollRequest request, nuint count, int timeoutMillis);

    private readonly record struct PollRequest(int Descriptor, short Events, short Results);
}
