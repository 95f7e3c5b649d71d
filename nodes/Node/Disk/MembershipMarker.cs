namespace Testbed.Node.Disk;

/// <summary>
/// A marker file that records that this node has been part of a cluster. At durability level <c>memory</c> no data is
/// persisted, so without the marker, nodes that all restarted at once would bootstrap a new cluster and hide the data
/// loss. The file also stores recovery metadata that the core needs if it restarts without its state or log.
/// </summary>
/// <param name="directory">The data directory, or an empty string if there is none.</param>
/// <param name="sync">Syncs the directory. Null if the marker does not need to survive a power failure.</param>
internal sealed class MembershipMarker(string directory, Action? sync = null)
{
    private const string Name = "had-a-part";

    private readonly string? _path = directory.Length > 0 ? Path.Combine(directory, Name) : null;

    /// <summary>True if the marker file exists. Always false without a data directory.</summary>
    public bool IsThere => _path is not null && File.Exists(_path);

    /// <summary>
    /// The recovery metadata saved by an earlier process, or empty if there is none. The first release always left the
    /// file empty.
    /// </summary>
    public ReadOnlyMemory<byte> Note => IsThere ? File.ReadAllBytes(_path!) : default;

    /// <summary>
    /// Writes the marker so that it survives a process crash. If the disk is full, empties the file instead, so that
    /// the next process does not rely on stale recovery metadata.
    /// </summary>
    public void Leave(ReadOnlyMemory<byte> note)
    {
        if (_path is null)
        {
            return;
        }

        Directory.CreateDirectory(Path.GetDirectoryName(_path)!);
        var next = _path + ".new";
        try
        {
            using (var file = File.Create(next))
            {
                file.Write(note.Span);
                file.Flush(flushToDisk: sync is not null);
            }

            File.Move(next, _path, overwrite: true);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            File.WriteAllBytes(_path, []);
        }

        sync?.Invoke();
    }
}
