using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Testbed.Harness.Clusters.Disks;

internal enum FileKind
{
    Directory = 0x4000,
    Regular = 0x8000,
    Link = 0xA000,
}

/// <summary>The start of <c>struct statx</c>, which is the same on every CPU.</summary>
[StructLayout(LayoutKind.Explicit, Size = 256)]
internal readonly record struct FileStat(
    [field: FieldOffset(20)] uint User,
    [field: FieldOffset(24)] uint Group,
    [field: FieldOffset(28)] ushort Mode,
    [field: FieldOffset(32)] ulong Inode,
    [field: FieldOffset(40)] long Length,
    [field: FieldOffset(80)] Int128 Born,
    [field: FieldOffset(96)] Int128 Changed)
{
    public FileKind Kind => (FileKind)(Mode & 0xF000);

    /// <summary>A file system gives the number of a removed file to the next one.</summary>
    public (ulong, Int128) Identity => (Inode, Born);
}

/// <summary>The system calls that .NET lacks, for x64 and arm64. Failures are <see cref="IOException"/>s.</summary>
internal static class Linux
{
    public const int NoSuchFile = 2;
    public const int Interrupted = 4;
    public const int IOError = 5;
    public const int NoAccess = 13;

    public const int AnyWrite = 0x3;
    public const int ReadWrite = 0x2;
    public const int Create = 0x40;

    /// <summary>O_DSYNC, which is a part of O_SYNC.</summary>
    public const int DataSync = 0x1000;
    public const int CloseOnExec = 0x80000;

    private const int NonBlocking = 0x800;
    private const int CurrentDirectory = -100;

    public static bool IsArm => RuntimeInformation.ProcessArchitecture == Architecture.Arm64;

    public static int LastError => Marshal.GetLastPInvokeError();

    /// <summary>Null when there is no such file.</summary>
    public static FileStat? Stat(string path, bool followsLink = false)
    {
        const int NoFollow = 0x100, BasicAndBirth = 0xFFF, NoDirectory = 20;
        return Statx(IsArm ? 291 : 332, CurrentDirectory, Text(path), followsLink ? 0 : NoFollow, BasicAndBirth,
            out var stat) == 0 ? stat
            : LastError is NoSuchFile or NoDirectory ? null : throw Failure(path);
    }

    /// <summary>Null when there is no such file. Unlike .NET it takes no lock, which a store may hold.</summary>
    public static SafeFileHandle? Open(string path, int flags = 0, bool followsLink = false)
    {
        var noFollow = followsLink ? 0 : IsArm ? 0x8000 : 0x20000;
        var file = OpenFile(
            Text(path), flags | noFollow | CloseOnExec | NonBlocking, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        return file >= 0 ? new SafeFileHandle(file, ownsHandle: true)
            : LastError == NoSuchFile ? null : throw Failure(path);
    }

    /// <summary>None when the directory is gone.</summary>
    public static string[] Entries(string directory)
    {
        try
        {
            return Directory.GetFileSystemEntries(directory);
        }
        catch (DirectoryNotFoundException)
        {
            return [];
        }
    }

    /// <summary>The stretches of a file that are no holes; preallocated room is a hole until it is read.</summary>
    public static IEnumerable<(long From, long To)> DataOf(SafeFileHandle file)
    {
        const int SeekData = 3, SeekHole = 4, NoMoreData = 6;
        for (var (from, to) = (0L, 0L); (from = Lseek(file, to, SeekData)) >= 0 || LastError != NoMoreData;)
        {
            to = from < 0 ? throw Failure("lseek") : Math.Max(from + 1, Lseek(file, from, SeekHole));
            yield return (from, to);
        }
    }

    /// <summary>Returns the error number, or 0.</summary>
    public static int Sync(SafeFileHandle file, bool dataOnly) =>
        (dataOnly ? Fdatasync(file) : Fsync(file)) == 0 ? 0 : LastError;

    public static void SetMode(string path, int mode) => _ = Chmod(Text(path), mode & 0xFFF);

    /// <summary>Only root can give a file away, and only root's nodes can be another user's.</summary>
    public static void GiveTo(string path, uint user, uint group) => _ = Lchown(Text(path), user, group);

    /// <summary>The path without symbolic links, as /proc shows it.</summary>
    public static string RealPath(string path)
    {
        using var file = Open(path, followsLink: true) ?? throw Failure(path);
        return new FileInfo(FormattableString.Invariant($"/proc/self/fd/{file.DangerousGetHandle()}")).LinkTarget!;
    }

    public static IOException Failure(string what) => new($"{what}: {Marshal.GetLastPInvokeErrorMessage()}");

    public static byte[] Text(string text) => Encoding.UTF8.GetBytes(text + '\0');

    [DllImport("libc", EntryPoint = "syscall", SetLastError = true)]
    private static extern nint Statx(nint call, nint directory, byte[] path, nint flags, nint mask, out FileStat stat);

    [DllImport("libc", EntryPoint = "open", SetLastError = true)]
    private static extern int OpenFile(byte[] path, int flags, UnixFileMode mode);

    [DllImport("libc", EntryPoint = "lseek", SetLastError = true)]
    private static extern long Lseek(SafeFileHandle file, long offset, int whence);

    [DllImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static extern int Fsync(SafeFileHandle file);

    [DllImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static extern int Fdatasync(SafeFileHandle file);

    [DllImport("libc", EntryPoint = "chmod")]
    private static extern int Chmod(byte[] path, int mode);

    [DllImport("libc", EntryPoint = "lchown")]
    private static extern int Lchown(byte[] path, uint user, uint group);
}
