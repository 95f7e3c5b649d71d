using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Unicode;
using Microsoft.Win32.SafeHandles;

namespace Testbed.Harness.Machine;

/// <summary>
/// Wraps system calls that .NET does not expose, for x64 and arm64. Throws <see cref="IOException"/> on failure.
/// </summary>
internal static class Linux
{
    public const int NoSuchFile = 2;
    public const int Interrupted = 4;
    public const int IOError = 5;
    public const int NoAccess = 13;
    public const int NoSuchCall = 38;

    public const int AnyWrite = 0x3;
    public const int ReadWrite = 0x2;
    public const int Create = 0x40;
    public const int Truncate = 0x200;
    public const int Append = 0x400;

    /// <summary>The O_DSYNC flag. O_SYNC also includes this bit.</summary>
    public const int DataSync = 0x1000;

    /// <summary>The bit that O_SYNC adds to O_DSYNC.</summary>
    public const int MetadataSync = 0x100000;
    public const int CloseOnExec = 0x80000;
    public const int PathOnly = 0x200000;

    public const int CurrentDirectory = -100;

    private const int NonBlocking = 0x800;
    private const int BasicAndBirth = 0xFFF;

    public static bool IsArm => RuntimeInformation.ProcessArchitecture == Architecture.Arm64;

    public static int LastError => Marshal.GetLastPInvokeError();

    private static int StatxCall => IsArm ? 291 : 332;

    /// <summary>Returns a file's metadata, or null if the file does not exist.</summary>
    public static FileStat? Stat(string path, bool followsLink = false)
    {
        const int NoFollow = 0x100, NoDirectory = 20;
        var flags = followsLink ? 0 : NoFollow;
        if (Statx(StatxCall, CurrentDirectory, Text(path), flags, BasicAndBirth, out var stat) == 0)
        {
            return stat;
        }

        return LastError is NoSuchFile or NoDirectory ? null : throw Failure(path);
    }

    public static FileStat Stat(SafeFileHandle file)
    {
        const int EmptyPath = 0x1000;
        var result = Statx(StatxCall, file.DangerousGetHandle(), Text(""), EmptyPath, BasicAndBirth, out var stat);
        return result == 0 ? stat : throw Failure("statx");
    }

    /// <summary>
    /// Opens a file, or returns null if it does not exist. Unlike the .NET file APIs, this method does not lock the
    /// file, so it cannot conflict with the store's own locks.
    /// </summary>
    public static SafeFileHandle? Open(string path, int flags = 0, bool followsLink = false)
    {
        var noFollow = followsLink ? 0 : IsArm ? 0x8000 : 0x20000;
        var file = OpenFile(
            Text(path), flags | noFollow | CloseOnExec | NonBlocking, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        if (file < 0)
        {
            return LastError == NoSuchFile ? null : throw Failure(path);
        }

        // O_NONBLOCK only keeps the opening of a FIFO from blocking. If it stayed, RandomAccess would ignore offsets.
        const int SetStatusFlags = 4;
        var handle = new SafeFileHandle(file, ownsHandle: true);
        if ((flags & PathOnly) == 0 && Fcntl(handle, SetStatusFlags, flags) < 0)
        {
            var failure = Failure(path);
            handle.Dispose();
            throw failure;
        }

        return handle;
    }

    /// <summary>Lists a directory. Returns an empty array if the directory does not exist.</summary>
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

    /// <summary>Opens a new descriptor for the same file, even if the file has been unlinked.</summary>
    public static SafeFileHandle Reopen(SafeFileHandle file, int flags) =>
        Open(LinkTo(file), flags, followsLink: true) ?? throw Failure(LinkTo(file));

    /// <summary>Lists a directory's entries with their inode numbers, which .NET does not expose.</summary>
    public static List<(string Name, ulong Inode)> List(SafeFileHandle directory)
    {
        using var reader = Reopen(directory, 0);
        List<(string, ulong)> entries = [];
        Span<byte> buffer = stackalloc byte[16 * 1024];
        nint filled;
        while ((filled = GetEntries(IsArm ? 61 : 217, reader, ref buffer[0], buffer.Length)) > 0)
        {
            for (var rest = buffer[..(int)filled]; !rest.IsEmpty;)
            {
                var record = MemoryMarshal.Read<DirectoryRecord>(rest);
                var padded = rest[Unsafe.SizeOf<DirectoryRecord>()..];
                var name = NameOf(padded[..padded.IndexOf((byte)0)]);
                if (name is not ("." or ".."))
                {
                    entries.Add((name, record.Inode));
                }

                rest = rest[record.RecordBytes..];
            }
        }

        return filled == 0 || LastError == NoSuchFile ? entries : throw Failure("getdents64");
    }

    /// <summary>Returns the first data offset at or after the given offset, or null if only holes remain.</summary>
    public static long? NextData(SafeFileHandle file, long offset)
    {
        const int SeekData = 3, NoMoreData = 6;
        var found = Lseek(file, offset, SeekData);
        if (found >= 0)
        {
            return found;
        }

        return LastError == NoMoreData ? null : throw Failure("lseek");
    }

    public static long NextHole(SafeFileHandle file, long offset)
    {
        const int SeekHole = 4;
        return Lseek(file, offset, SeekHole);
    }

    /// <summary>Creates a directory. Fails if the path exists, even as a symbolic link to a directory.</summary>
    public static void MakeDirectory(string path)
    {
        if (Mkdir(Text(path), UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute) != 0)
        {
            throw Failure(path);
        }
    }

    /// <summary>Creates a hard link.</summary>
    public static void Link(string existing, string path)
    {
        if (LinkAt(CurrentDirectory, Text(existing), CurrentDirectory, Text(path), 0) != 0)
        {
            throw Failure(path);
        }
    }

    /// <summary>
    /// Creates a hard link to an open file. Returns false on failure, for example if the file has been deleted.
    /// </summary>
    public static bool TryLink(SafeFileHandle file, string path)
    {
        const int Follow = 0x400;
        return LinkAt(CurrentDirectory, Text(LinkTo(file)), CurrentDirectory, Text(path), Follow) == 0;
    }

    /// <summary>Returns the target of a symbolic link that was opened with <see cref="PathOnly"/>.</summary>
    public static string TargetOf(SafeFileHandle link)
    {
        var target = new byte[4096];
        var length = (int)ReadLinkAt(link, Text(""), target, target.Length);
        return length >= 0 ? NameOf(target.AsSpan(0, length)) : throw Failure("readlinkat");
    }

    public static void SetModified(string path, FileTime time) =>
        _ = SetTimes(CurrentDirectory, Text(path), [time, time], 0);

    /// <summary>Syncs a file. Returns the errno, or 0 on success.</summary>
    public static int Sync(SafeFileHandle file, bool dataOnly) =>
        (dataOnly ? Fdatasync(file) : Fsync(file)) == 0 ? 0 : LastError;

    public static void SetMode(string path, int mode) => _ = Chmod(Text(path), mode & 0xFFF);

    /// <summary>
    /// Changes a file's owner, ignoring errors. This requires root, but nodes only run as another user if the harness
    /// is root.
    /// </summary>
    public static void GiveTo(string path, uint user, uint group) => _ = Lchown(Text(path), user, group);

    /// <summary>Resolves all symbolic links in a path, using /proc.</summary>
    public static string RealPath(string path)
    {
        using var file = Open(path, followsLink: true) ?? throw Failure(path);
        return PathOf(file);
    }

    public static string LinkTo(SafeFileHandle file) =>
        FormattableString.Invariant($"/proc/self/fd/{file.DangerousGetHandle()}");

    public static string PathOf(SafeFileHandle file) => new FileInfo(LinkTo(file)).LinkTarget ?? "";

    public static IOException Failure(string what) => new($"{what}: {Marshal.GetLastPInvokeErrorMessage()}");

    public static byte[] Text(string text) => Encoding.UTF8.GetBytes(text + '\0');

    private static string NameOf(ReadOnlySpan<byte> bytes) =>
        Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes) : throw new IOException("a file name is not valid UTF-8");

    [DllImport("libc", EntryPoint = "syscall", SetLastError = true)]
    private static extern nint GetEntries(nint call, SafeFileHandle directory, ref byte buffer, nint bytes);

    [DllImport("libc", EntryPoint = "mkdir", SetLastError = true)]
    private static extern int Mkdir(byte[] path, UnixFileMode mode);

    [DllImport("libc", EntryPoint = "linkat", SetLastError = true)]
    private static extern int LinkAt(int fromDirectory, byte[] from, int toDirectory, byte[] to, int flags);

    [DllImport("libc", EntryPoint = "readlinkat", SetLastError = true)]
    private static extern nint ReadLinkAt(SafeFileHandle directory, byte[] path, [Out] byte[] target, nint bytes);

    [DllImport("libc", EntryPoint = "utimensat")]
    private static extern int SetTimes(int directory, byte[] path, FileTime[] accessedAndModified, int flags);

    [DllImport("libc", EntryPoint = "syscall", SetLastError = true)]
    private static extern nint Statx(nint call, nint directory, byte[] path, nint flags, nint mask, out FileStat stat);

    [DllImport("libc", EntryPoint = "open", SetLastError = true)]
    private static extern int OpenFile(byte[] path, int flags, UnixFileMode mode);

    [DllImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static extern int Fcntl(SafeFileHandle file, int command, int argument);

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
