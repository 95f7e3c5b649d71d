using System.Runtime.InteropServices;

namespace Testbed.Results;

/// <summary>
/// Tells the scheduler which threads may wait. On Linux, <see cref="Thread.Priority"/> does nothing, so this uses
/// sched_setattr(2), which needs no privilege for it. Where that is refused, the thread stays as it is.
/// </summary>
public static class ThreadScheduling
{
    private const uint BatchPolicy = 3;
    private const ulong LongSliceNanos = 10_000_000;

    /// <summary>
    /// The calling thread preempts nobody when it wakes. From Linux 6.12 on, its long time slice also lets any other
    /// thread preempt it. It keeps its share of the CPUs: a starved thread would hold up the history, and with it the
    /// load, and every garbage collection would wait for it.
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
