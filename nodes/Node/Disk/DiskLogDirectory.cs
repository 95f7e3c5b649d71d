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

    // What the system says of a file that another process has locked: Linux, macOS, Windows.
    private static readonly int[] s_lockedCodes = [11, 35, unchecked((int)0x80070020)];

    private readonly string _directory;
    private readonly FileStream _lock;

    /// <summary>
    /// Creates the directory where needed and locks it; throws <see cref="IOException"/> when another node
    /// has it. Where <paramref name="durable"/>, the names of the directories on the way to it are so, too: a
    /// synced log in a directory that is gone after a power failure would be lost.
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
            throw new IOException("another node is at work there; each node needs a directory of its own");
        }
    }

    /// <summary>Ends what an earlier life began: to put a damaged log aside.</summary>
    public void EndPuttingAside()
    {
        if (Aside().FirstOrDefault(
            name => name.EndsWith(UnfinishedSuffix, StringComparison.Ordinal)) is { } name)
        {
            MoveTo(name);
        }
    }

    /// <summary>True when a damaged log was put aside here, in this life or an earlier one.</summary>
    public bool HasPutAside => Aside().Any();

    /// <summary>
    /// Moves all files of the log into a new directory below; returns its path. A rest of the files alone
    /// could pass for a log: cut short, the move is ended by the next life before it looks at them.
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

    // Only with overwriting allowed this is one call of the system: without, both names may be left.
    public void Rename(string name, string newName) =>
        File.Move(Path.Combine(_directory, name), Path.Combine(_directory, newName), overwrite: true);

    /// <summary>Writes a file of text, durably, whole or not at all.</summary>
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
    /// Syncs the directory itself; Windows makes names durable with the files and has no such call.
    /// </summary>
    public void Sync() => Sync(_directory);

    public void Dispose() => _lock.Dispose();

    // The directories whose list of names changes when this one is made, and its parent in any case: whoever
    // made it may have ended before the name was durable.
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

    // A directory that was given to this node may lie in one that it must not read, or that is no real one,
    // as where disks are mounted on demand.
    private static void Sync(string directory, bool isOurs = true)
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        // .NET opens no directories, so the two calls it lacks come from the C library.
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

    // Blittable signatures, so that neither marshalling code nor unsafe blocks are needed; the path ends in a
    // zero byte.
    [DllImport("libc", EntryPoint = "open", SetLastError = true)]
    private static extern int OpenDirectory(byte[] path, int flags);

    [DllImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static extern int SyncDescriptor(int descriptor);

    [DllImport("libc", EntryPoint = "close")]
    private static extern int CloseDescriptor(int descriptor);
}
