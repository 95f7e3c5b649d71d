namespace Testbed.Log;

/// <summary>
/// The interface for all of the log's disk access. The node host uses a real directory, and the simulator an in-memory
/// one.
/// </summary>
public interface ILogDirectory
{
    /// <summary>Names of the files, sorted by ordinal.</summary>
    IReadOnlyList<string> List();

    /// <summary>Opens an existing file or creates an empty one.</summary>
    ILogFile Open(string name);

    void Delete(string name);

    /// <summary>Atomically renames a file. The file must be closed, and the new name must not exist.</summary>
    void Rename(string name, string newName);

    /// <summary>Makes file creations, deletions and renames durable.</summary>
    void Sync();
}

/// <summary>
/// An open log file. Disk errors are thrown as <see cref="IOException"/>. After a failed sync the process must stop.
/// </summary>
public interface ILogFile : IDisposable
{
    long Length { get; }

    /// <summary>Reads up to the buffer's length; returns the bytes read, 0 at the end.</summary>
    int Read(long offset, Span<byte> buffer);

    /// <summary>Writes all bytes, extending the file where needed.</summary>
    void Write(long offset, ReadOnlySpan<byte> bytes);

    void Truncate(long length);

    void Sync();
}
