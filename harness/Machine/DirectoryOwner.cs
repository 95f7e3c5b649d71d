using System.Runtime.InteropServices;
using System.Text;

namespace Testbed.Harness.Machine;

/// <summary>
/// Switches from root to the owner of the mounted directory when the harness runs in a container, so that this user can
/// read and delete the results.
/// </summary>
internal static class DirectoryOwner
{
    /// <summary>The environment variable that names the directory. The harness's images set it.</summary>
    public const string Variable = "HARNESS_AS_OWNER_OF";

    private const int CurrentDirectory = -100;
    private const int DumpableOption = 4;
    private const uint OwnerMask = 0x18;

    // The layout of struct statx, which is the same on all architectures.
    private const int FactsSize = 256;
    private const int UserOffset = 20;
    private const int GroupOffset = 24;

    /// <summary>Switches the user if necessary. Returns an error message, or null on success.</summary>
    public static string? Become()
    {
        var directory = Environment.GetEnvironmentVariable(Variable);
        if (string.IsNullOrEmpty(directory) || !OperatingSystem.IsLinux() || GetUser() != 0)
        {
            return null;
        }

        var facts = new byte[FactsSize];
        if (Look(CurrentDirectory, Encoding.UTF8.GetBytes(directory + "\0"), 0, OwnerMask, facts) != 0)
        {
            return $"cannot access the directory {directory}: {Marshal.GetLastPInvokeErrorMessage()}";
        }

        var user = BitConverter.ToUInt32(facts, UserOffset);
        if (user == 0)
        {
            return null;
        }

        if (SetGroups(0, 0) != 0 || SetGroup(BitConverter.ToUInt32(facts, GroupOffset)) != 0
            || SetUser(user) != 0)
        {
            return $"the harness cannot switch to the user who owns {directory} "
                + $"({Marshal.GetLastPInvokeErrorMessage()}); start the container with --user {user}";
        }

        // After setuid, Linux denies access to /proc/self until the process is made dumpable again. Root's home
        // directory is also no longer accessible.
        _ = SetOption(DumpableOption, 1, 0, 0, 0);
        Environment.SetEnvironmentVariable("HOME", Path.GetTempPath());
        return null;
    }

    [DllImport("libc", EntryPoint = "getuid")]
    public static extern uint GetUser();

    [DllImport("libc", EntryPoint = "statx", SetLastError = true)]
    private static extern int Look(int from, byte[] path, int flags, uint mask, byte[] facts);

    [DllImport("libc", EntryPoint = "setgroups", SetLastError = true)]
    private static extern int SetGroups(nuint count, nint groups);

    [DllImport("libc", EntryPoint = "setgid", SetLastError = true)]
    private static extern int SetGroup(uint group);

    [DllImport("libc", EntryPoint = "setuid", SetLastError = true)]
    private static extern int SetUser(uint user);

    [DllImport("libc", EntryPoint = "prctl")]
    private static extern int SetOption(int option, nuint value, nuint third, nuint fourth, nuint fifth);
}
