using Microsoft.Win32.SafeHandles;

namespace Testbed.Results;

/// <summary>
/// A temporary file for data that does not fit in memory. It is unlinked immediately, so nothing is left behind even if
/// the process is killed. One thread appends; afterwards many may read.
/// </summary>
internal sealed class ScratchFile : IDisposable
{
    private readonly SafeFileHandle _file;
    private readonly string _directory;
    private long _length;

    /// <param name="directory">The preferred directory. The temporary directory is used only if this one is null or
    /// read-only, because it is memory-backed on many systems.</param>
    public ScratchFile(string? directory)
    {
        _directory = directory ?? Path.GetTempPath();
        try
        {
            _file = Create();
        }
        catch (ResultsException) when (directory is not null)
        {
            _directory = Path.GetTempPath();
            _file = Create();
        }
    }

    /// <summary>
    /// Appends the bytes and returns their file offset. Throws <see cref="ResultsException"/> if the disk is full.
    /// </summary>
    public long Append(ReadOnlySpan<byte> bytes)
    {
        var offset = _length;
        try
        {
            RandomAccess.Write(_file, bytes, offset);
        }
        catch (IOException e)
        {
            throw CannotWrite(e);
        }

        _length += bytes.Length;
        return offset;
    }

    public void Read(long offset, Span<byte> bytes)
    {
        if (RandomAccess.Read(_file, bytes, offset) != bytes.Length)
        {
            throw new ResultsException($"A scratch file in {_directory} was truncated.");
        }
    }

    public void Dispose() => _file.Dispose();

    private SafeFileHandle Create()
    {
        var path = Path.Combine(_directory, "scratch-" + Path.GetRandomFileName());
        try
        {
            var file = File.OpenHandle(path, FileMode.CreateNew, FileAccess.ReadWrite, FileShare.Delete);
            File.Delete(path);
            return file;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw CannotWrite(e);
        }
    }

    private ResultsException CannotWrite(Exception cause) =>
        new($"Cannot write a scratch file in {_directory}: {ResultsException.Reason(cause)}", cause);
}
