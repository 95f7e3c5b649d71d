using System.Runtime.InteropServices;

namespace Testbed.Harness.Machine.Processes;

/// <summary>Sends signals with kill(2), because .NET itself supports only SIGKILL and SIGTERM.</summary>
internal static class UnixSignal
{
    public const int Kill = 9;
    public const int Terminate = 15;

    /// <summary>SIGSTOP; its number differs between Linux and the BSD family.</summary>
    public static int Stop => OperatingSystem.IsLinux() ? 19 : 17;

    public static int Continue => OperatingSystem.IsLinux() ? 18 : 19;

    /// <summary>Sends a signal. On failure, returns false and sets <c>error</c> to the errno.</summary>
    public static bool TrySend(int pid, int signal, out int error)
    {
        // kill(2) treats zero and negative pids as process groups, and -1 as all processes.
        ArgumentOutOfRangeException.ThrowIfLessThan(pid, 2);
        var sent = KillNative(pid, signal) == 0;
        error = sent ? 0 : Marshal.GetLastPInvokeError();
        return sent;
    }

    /// <summary>The number of clock ticks per second, used to convert the CPU times in /proc/PID/stat.</summary>
    public static double ClockTicksPerSecond { get; } =
        OperatingSystem.IsLinux() && SysConf(2) is var ticks and > 0 ? ticks : 100;

    [DllImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static extern int KillNative(int pid, int signal);

    [DllImport("libc", EntryPoint = "sysconf", SetLastError = true)]
    private static extern nint SysConf(int name);
}
