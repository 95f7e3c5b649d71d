using System.Runtime.InteropServices;

namespace Testbed.Harness.Machine.Processes;

/// <summary>Reads a process's CPU clock, which has nanosecond resolution, unlike the 10 ms ticks in /proc.</summary>
internal static class ProcessCpu
{
    /// <summary>
    /// Returns the CPU time of all threads, including finished ones. Returns null if the process has exited or the OS
    /// is not Linux.
    /// </summary>
    public static double? Seconds(int pid)
    {
        if (!OperatingSystem.IsLinux() || GetCpuClock(pid, out var clock) != 0 || GetTime(clock, out var time) != 0)
        {
            return null;
        }

        return time.Seconds + (time.Nanos / 1e9);
    }

    [DllImport("libc", EntryPoint = "clock_getcpuclockid")]
    private static extern int GetCpuClock(int pid, out int clock);

    [DllImport("libc", EntryPoint = "clock_gettime")]
    private static extern int GetTime(int clock, out TimeSpec time);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct TimeSpec(nint Seconds, nint Nanos);
}
