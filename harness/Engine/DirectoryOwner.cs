using System.Runtime.InteropServices;
using System.Text;

namespace Testbed.Harness;

/// <summary>
/// A container begins as root, in a directory that belongs to whoever started it. The harness goes on as that
/// directory's owner, so that the results are theirs to read and to delete.
/// </summary>
internal static class DirectoryOwner
{
    /// <summary>Names the directory. Images of the harness set it.</summary>
    public const string Variable = "HARNESS_AS_OWNER_OF";

    private const int CurrentDirectory = -100;
    private const int DumpableOption = 4;
    private const uint OwnerMask = 0x18;

    // Of struct statx, which is the same on every CPU.
    private const int FactsSize = 256;
    private const int UserOffset = 20;
    private const int GroupOffset = 24;

    /// <summary>One line that says what is wrong; null when all is well.</summary>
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

        // Linux closes /proc/self to a process that changed its user; and root's home is no longer ours.
        _ = SetOption(DumpableOption, 1, 0, 0, 0);
        Environment.SetEnvironmentVariable("HOME", Path.GetTempPath());
        return null;
    }

    [DllImport("libc", EntryPoint = "getuid")]
    private static extern uint GetUser();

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
