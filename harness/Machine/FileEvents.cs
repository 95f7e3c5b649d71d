using System.Runtime.InteropServices;

namespace Testbed.Harness.Machine;

/// <summary>Asks a Unix kernel about the state of a file descriptor.</summary>
internal static class FileEvents
{
    private const int StandardOutput = 1;
    private const short Error = 8;
    private const short HungUp = 16;

    /// <summary>Returns the wanted events that occurred within the time, and any error or hang-up.</summary>
    public static short Wait(int descriptor, short wanted, int timeoutMillis)
    {
        var request = new PollRequest(descriptor, wanted);
        _ = Poll(ref request, 1, timeoutMillis);
        return request.ReturnedEvents;
    }

    /// <summary>Returns true if standard output is a pipe without a reader. The console hides that error.</summary>
    public static bool IsOutputClosed() =>
        !OperatingSystem.IsWindows() && (Wait(StandardOutput, HungUp, 0) & (Error | HungUp)) != 0;

    [DllImport("libc", EntryPoint = "poll")]
    private static extern int Poll(ref PollRequest request, nuint count, int timeoutMillis);
}
