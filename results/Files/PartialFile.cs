namespace Testbed.Results;

/// <summary>
/// A file that is being written: it is called <c>name.partial</c> until <see cref="Complete"/> gives it its
/// name. What an interrupted run leaves is therefore recognisable, and still readable.
/// </summary>
public sealed class PartialFile : IDisposable
{
    public const string Suffix = ".partial";

    private readonly string _path;
    private bool _closed;

    /// <summary>Begins the file; throws <see cref="ResultsException"/> when it cannot be created.</summary>
    public PartialFile(string path)
    {
        _path = path;
        Stream = ResultsException.Guard(path, () =>
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
            return new FileStream(path + Suffix, FileMode.Create, FileAccess.Write, FileShare.Read, 1 << 16);
        });
    }

    public FileStream Stream { get; }

    /// <summary>Closes the file and gives it its name, in place of an older one.</summary>
    public void Complete()
    {
        if (_closed)
        {
            return;
        }

        _closed = true;
        ResultsException.Guard(_path, () =>
        {
            Stream.Dispose();
            File.Move(_path + Suffix, _path, overwrite: true);
        });
    }

    /// <summary>
    /// Closes the file; unless completed it stays partial, so that a disk that is full is no news here.
    /// </summary>
    public void Dispose()
    {
        if (_closed)
        {
            return;
        }

        _closed = true;
        try
        {
            Stream.Dispose();
        }
        catch (IOException)
        {
            // What did not fit is missing from a file whose name says that it is not whole.
        }
    }

    /// <summary>The finished file, else the unfinished one, else null.</summary>
    public static string? Existing(string path) =>
        File.Exists(path) ? path : File.Exists(path + Suffix) ? path + Suffix : null;

    public static void WriteText(string path, byte[] utf8)
    {
        using var file = new PartialFile(path);
        ResultsException.Guard(path, () => file.Stream.Write(utf8));
        file.Complete();
    }

    /// <summary>Opens a file that a run may still be writing. On Windows, a reader must allow that.</summary>
    public static FileStream OpenRead(string path) =>
        new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
}
