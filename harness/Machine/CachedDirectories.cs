namespace Testbed.Harness.Machine;

/// <summary>
/// Manages directories in the user's cache. Each is created on first use and shared between processes.
/// </summary>
internal static class CachedDirectories
{
    /// <summary>
    /// Marks a directory as recently used, which protects it from eviction. Call this before checking whether the
    /// directory exists.
    /// </summary>
    public static void Use(string directory)
    {
        try
        {
            Directory.SetLastWriteTimeUtc(directory, DateTime.UtcNow);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The directory does not exist or belongs to another user.
        }
    }

    /// <summary>Deletes idle directories, except for the most recently used ones.</summary>
    /// <param name="isOne">Identifies the cache directories by name.</param>
    /// <param name="kept">The number of directories that are always kept.</param>
    /// <param name="idle">The time after which a directory is assumed to be no longer in use.</param>
    public static void Trim(string parent, Func<string, bool> isOne, int kept, TimeSpan idle)
    {
        var since = DateTime.UtcNow - idle;
        try
        {
            var old = new DirectoryInfo(parent).EnumerateDirectories().Where(directory => isOne(directory.Name))
                .OrderByDescending(directory => directory.LastWriteTimeUtc).Skip(kept)
                .Where(directory => directory.LastWriteTimeUtc < since).ToList();
            old.ForEach(directory => Remove(directory.FullName, since));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Another process is trimming the cache concurrently.
        }
    }

    private static void Remove(string directory, DateTime since)
    {
        var away = $"{directory}.{Guid.NewGuid():N}";
        try
        {
            // Rename it first, so that any process that needs it from now on recreates it.
            Directory.Move(directory, away);
            if (Directory.GetLastWriteTimeUtc(away) < since)
            {
                Directory.Delete(away, recursive: true);
                return;
            }

            // Another process started using the directory just before the rename, so move it back.
            Directory.Move(away, directory);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A program in the directory is running (on Windows), or another process removed it first.
        }
    }
}
