namespace Testbed.Node.Disk;

/// <summary>
/// A sign in the data directory that this node once had a part in a cluster. At level memory nothing else is
/// kept: nodes that all lost their memory at once must not take themselves for the first ones and found a
/// cluster that has silently lost everything. It holds what the core wants a later process to know that has
/// lost its memory, or its log.
/// </summary>
/// <param name="directory">The data directory; empty: none was given.</param>
/// <param name="sync">Makes the directory's names durable; null where nothing need survive a power
/// loss.</param>
internal sealed class PartSign(string directory, Action? sync = null)
{
    private const string Name = "had-a-part";

    private readonly string? _path = directory.Length > 0 ? Path.Combine(directory, Name) : null;

    /// <summary>
    /// True when an earlier process of this node had a part; false where no directory was given.
    /// </summary>
    public bool IsThere => _path is not null && File.Exists(_path);

    /// <summary>
    /// What an earlier process noted for a later one; empty where none did, as those of the first release.
    /// </summary>
    public ReadOnlyMemory<byte> Note => IsThere ? File.ReadAllBytes(_path!) : default;

    /// <summary>
    /// Leaves the sign. It survives the process, like everything at level os. On a full disk it is left
    /// without a note, for an old one would be believed.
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
