using System.Runtime.InteropServices;

namespace Testbed.Results;

/// <summary>
/// Marks threads as background work for the OS scheduler. On Linux, <see cref="Thread.Priority"/> has no effect, so
/// this calls sched_setattr(2), which needs no privileges here. If the call fails, the thread is unchanged.
/// </summary>
public static class ThreadScheduling
{
    private const uint BatchPolicy = 3;
    private const ulong LongSliceNanos = 10_000_000;

    /// <summary>
    /// Stops the calling thread from preempting others when it wakes. On Linux 6.12 and later, its long time slice also
    /// lets any other thread preempt it. The thread keeps its CPU share, because a starved thread would block history
    /// writing, and thus the load generator, and would delay every garbage collection.
    /// </summary>
    public static void GiveWay()
    {
        if (!OperatingSystem.IsLinux())
        {
            Thread.CurrentThread.Priority = ThreadPriority.BelowNormal;
            return;
        }

        nint? setAttributes = RuntimeInformation.ProcessArchitecture switch
        {
            Architecture.X64 => 314,
            Architecture.Arm64 => 274,
            _ => null,
        };
        if (setAttributes is { } number)
        {
            var attributes = new Attributes
            {
                Size = (uint)Marshal.SizeOf<Attributes>(),
                Policy = BatchPolicy,
                Nice = GetPriority(0, 0),
                RuntimeNanos = LongSliceNanos,
            };
            _ = Call(number, 0, attributes, 0);
        }
    }

    [DllImport("libc", EntryPoint = "syscall")]
    private static extern nint Call(nint number, nint thread, in Attributes attributes, nint flags);

    [DllImport("libc", EntryPoint = "getpriority")]
    private static extern int GetPriority(int which, uint who);

    /// <summary>The first version of <c>struct sched_attr</c>.</summary>
    [StructLayout(LayoutKind.Sequential, Size = 48)]
    private struct Attributes
    {
        public uint Size;
        public uint Policy;
        public ulong Flags;
        public int Nice;
        public uint Priority;
        public ulong RuntimeNanos;
    }
}
