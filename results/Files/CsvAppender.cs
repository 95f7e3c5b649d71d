using CsvHelper;

namespace Testbed.Results;

/// <summary>
/// Appends rows to a CSV file. If a write fails, its rows are lost, and the file keeps only whole ones. Not
/// thread-safe.
/// </summary>
public sealed class CsvAppender<T> : IDisposable
{
    private const int MaxPendingBytes = 1 << 16;

    private readonly PartialFile _file;
    private readonly MemoryStream _pending = new();
    private readonly CsvWriter _writer;
    private bool _isClosed;

    /// <summary>Creates the file and writes its header.</summary>
    public CsvAppender(string path)
    {
        _file = new PartialFile(path);
        _writer = CsvWriter.Create(_pending, CsvRows.Writing, leaveOpen: true);
        _writer.WriteHeader<T>();
        ResultsException.Guard(path, Flush);
    }

    /// <summary>Appends a row; it may stay in memory until <see cref="Flush"/>.</summary>
    public void Append(T row)
    {
        _writer.WriteRecord(row);
        if (_pending.Length > MaxPendingBytes)
        {
            Flush();
        }
    }

    /// <summary>Hands the buffered rows to the operating system.</summary>
    public void Flush()
    {
        _writer.Flush();
        _file.AppendWhole(_pending);
    }

    public void Complete()
    {
        Flush();
        _isClosed = true;
        _file.Complete();
    }

    /// <summary>Closes the file. It remains partial unless <c>Complete</c> was called.</summary>
    public void Dispose()
    {
        if (!_isClosed)
        {
            // The file is marked as partial, so losing the rows that do not fit on the disk is acceptable.
            new DiskGuard().Try(Flush);
        }

        _isClosed = true;
        _writer.Dispose();
        _file.Dispose();
    }
}
