using System.Runtime.InteropServices;
using System.Text;
using Testbed.Log;

namespace Testbed.Node.Disk;

/// <summary>A node's data directory on a real disk, held by at most one process at a time.</summary>
internal sealed class DiskLogDirectory : ILogDirectory, IDisposable
{
    private const string LockName = "lock";
    private const string AsidePrefix = "damaged-";
    private const string UnfinishedSuffix = ".part";
    private const int NoAccess = 13;
    private const int NotSupported = 22;

    // The error codes for a file locked by another process on Linux, macOS and Windows.
    private static readonly int[] s_lockedCodes = [11, 35, unchecked((int)0x80070020)];

    private readonly string _directory;
    private readonly FileStream _lock;

    /// <summary>
    /// Creates the directory if necessary and locks it. Throws <see cref="IOException"/> if another node holds the
    /// lock. If <paramref name="durable"/> is true, also syncs the parent directories. Otherwise a power failure could
    /// remove the directory along with its synced log.
    /// </summary>
    public DiskLogDirectory(string directory, bool durable = false)
    {
        _directory = Path.GetFullPath(directory);
        var (isNew, naming) = (!Directory.Exists(_directory), NamingDirectories(_directory));
        Directory.CreateDirectory(_directory);
        if (durable)
        {
            naming.ForEach(parent => Sync(parent, isOurs: isNew));
        }

        try
        {
            _lock = new FileStream(Path.Combine(_directory, LockName), FileMode.OpenOrCreate,
                FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException refused) when (s_lockedCodes.Contains(refused.HResult))
        {
            throw new IOException("another node is using it; each node needs a directory of its own");
        }
    }

    /// <summary>Finishes moving a corrupt log aside if an earlier process was interrupted while doing so.</summary>
    public void EndPuttingAside()
    {
        if (Aside().FirstOrDefault(
            name => name.EndsWith(UnfinishedSuffix, StringComparison.Ordinal)) is { } name)
        {
            MoveTo(name);
        }
    }

    /// <summary>True if this or an earlier process has moved a corrupt log aside.</summary>
    public bool HasPutAside => Aside().Any();

    /// <summary>
    /// Moves all log files into a new subdirectory and returns its path. Leftover files could be mistaken for a valid
    /// log, so the next process completes an interrupted move before it reads them.
    /// </summary>
    public string PutAside()
    {
        var number = 1;
        while (Directory.Exists(Path.Combine(_directory, AsidePrefix + number)))
        {
            number++;
        }

        var name = AsidePrefix + number + UnfinishedSuffix;
        Directory.CreateDirectory(Path.Combine(_directory, name));
        Sync();
        return MoveTo(name);
    }

    public IReadOnlyList<string> List() =>
    [
        .. Directory.EnumerateFiles(_directory).Select(path => Path.GetFileName(path)!)
            .Where(name => name != LockName).Order(StringComparer.Ordinal),
    ];

    public ILogFile Open(string name) => new DiskLogFile(File.OpenHandle(
        Path.Combine(_directory, name), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.Read));

    public void Delete(string name) => File.Delete(Path.Combine(_directory, name));

    // File.Move is a single atomic system call only with overwrite enabled. Otherwise a crash could leave both names.
    public void Rename(string name, string newName) =>
        File.Move(Path.Combine(_directory, name), Path.Combine(_directory, newName), overwrite: true);

    /// <summary>Replaces a text file atomically and durably.</summary>
    public void Replace(string name, string text)
    {
        var path = Path.Combine(_directory, name);
        using (var part = new FileStream(path + UnfinishedSuffix, FileMode.Create))
        {
            part.Write(Encoding.UTF8.GetBytes(text));
            part.Flush(flushToDisk: true);
        }

        File.Move(path + UnfinishedSuffix, path, overwrite: true);
        Sync();
    }

    /// <summary>
    /// Syncs the directory itself. Does nothing on Windows, where directory entries become durable with their files.
    /// </summary>
    public void Sync() => Sync(_directory);

    public void Dispose() => _lock.Dispose();

    // Returns the ancestors that gain an entry when this directory is created. The parent is always included, because
    // the process that created the directory may have exited before syncing it.
    private static List<string> NamingDirectories(string directory)
    {
        var naming = new List<string>();
        for (var up = Path.GetDirectoryName(directory); up is not null; up = Path.GetDirectoryName(up))
        {
            naming.Add(up);
            if (Directory.Exists(up))
            {
                break;
            }
        }

        return naming;
    }

    private IEnumerable<string> Aside() => Directory.EnumerateDirectories(_directory, AsidePrefix + "*")
        .Select(path => Path.GetFileName(path)!);

    private string MoveTo(string unfinished)
    {
        var from = Path.Combine(_directory, unfinished);
        var to = from[..^UnfinishedSuffix.Length];
        foreach (var file in List().Where(WriteAheadLog.IsFile))
        {
            File.Move(Path.Combine(_directory, file), Path.Combine(from, file), overwrite: true);
        }

        Sync(from);
        Sync();
        Directory.Move(from, to);
        Sync();
        return to;
    }

    // Syncs a directory. The parent of an existing data directory may be unreadable or virtual (an automount point, for
    // example), so "access denied" and "not supported" errors are ignored unless isOurs is set.
    private static void Sync(string directory, bool isOurs = true)
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        // .NET cannot open a directory, so call open and fsync from libc.
        var descriptor = OpenDirectory(Encoding.UTF8.GetBytes(directory + "\0"), 0);
        if (descriptor < 0)
        {
            if (!isOurs && Marshal.GetLastPInvokeError() == NoAccess)
            {
                return;
            }

            throw new IOException(
                $"cannot open directory {directory} to sync it: error {Marshal.GetLastPInvokeError()}");
        }

        try
        {
            if (SyncDescriptor(descriptor) != 0
                && (isOurs || Marshal.GetLastPInvokeError() != NotSupported))
            {
                throw new IOException(
                    $"cannot sync directory {directory}: error {Marshal.GetLastPInvokeError()}");
            }
        }
        finally
        {
            _ = CloseDescriptor(descriptor);
        }
    }

    // The signatures are blittable, so they need no marshalling or unsafe code. The path must be null-terminated.
    [DllImport("libc", EntryPoint = "open", SetLastError = true)]
    private static extern int OpenDirectory(byte[] path, int flags);

    [DllImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static extern int SyncDescriptor(int descriptor);

    [DllImport("libc", EntryPoint = "close")]
    private static extern int CloseDescriptor(int descriptor);
}
