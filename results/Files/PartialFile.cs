using System.Text;

namespace Testbed.Results;

/// <summary>
/// A file that is written as <c>name.partial</c> until <see cref="Complete"/> renames it. The files of an interrupted
/// run are therefore recognizable and still readable.
/// </summary>
public sealed class PartialFile : IDisposable
{
    public const string Suffix = ".partial";

    private readonly string _path;
    private long _wholeLength;
    private bool _closed;

    /// <summary>Creates the file. Throws <see cref="ResultsException"/> on failure.</summary>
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

    /// <summary>
    /// Appends all the bytes, or none of them if the disk refuses a part, and empties the buffer either way. A file
    /// that is written this way must not use <see cref="Stream"/>.
    /// </summary>
    public void AppendWhole(MemoryStream pending)
    {
        var file = Stream.SafeFileHandle;
        try
        {
            RandomAccess.Write(file, pending.GetBuffer().AsSpan(0, (int)pending.Length), _wholeLength);
            _wholeLength += pending.Length;
        }
        catch (IOException)
        {
            RandomAccess.SetLength(file, _wholeLength);
            throw;
        }
        finally
        {
            pending.SetLength(0);
        }
    }

    /// <summary>Closes the file and renames it to its final name, replacing any existing file.</summary>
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

    /// <summary>Closes the file, ignoring I/O errors. It remains partial unless <c>Complete</c> was called.</summary>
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
            // The file's name already marks it as incomplete, so a failed flush is acceptable.
        }
    }

    /// <summary>
    /// Returns the path of the finished file if it exists, otherwise of the partial file, otherwise null.
    /// </summary>
    public static string? Existing(string path) =>
        File.Exists(path) ? path : File.Exists(path + Suffix) ? path + Suffix : null;

    /// <summary>Writes a whole file through the <see cref="OutputFilter"/>.</summary>
    public static void WriteText(string path, byte[] utf8)
    {
        utf8 = Encoding.UTF8.GetBytes(OutputFilter.Apply(Encoding.UTF8.GetString(utf8)));
        using var file = new PartialFile(path);
        ResultsException.Guard(path, () => file.Stream.Write(utf8));
        file.Complete();
    }

    /// <summary>
    /// Opens a file that a run may still be writing. On Windows, this requires write and delete sharing.
    /// </summary>
    public static FileStream OpenRead(string path) =>
        new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
}
