namespace Testbed.Node.Disk;

/// <summary>
/// A marker file that records that this node has been part of a cluster. At level memory no data is persisted, so
/// without it nodes that all restarted at once would found a new cluster and hide the data loss. The file also holds
/// the core's note for a later process that has lost its state or log.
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
    /// The note left by an earlier process, or empty if there is none. The first release wrote no notes.
    /// </summary>
    public ReadOnlyMemory<byte> Note => IsThere ? File.ReadAllBytes(_path!) : default;

    /// <summary>
    /// Writes the marker so that it survives a process crash. If the disk is full, writes an empty marker, because a
    /// stale note would be trusted.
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
