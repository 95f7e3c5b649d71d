namespace Testbed.Harness.Clusters.Disks;

/// <summary>One life of a node under a <see cref="SyncWatch"/>.</summary>
/// <param name="directory">Its data directory on this machine.</param>
/// <param name="seenAs">The data directory as the node sees it, without symbolic links.</param>
internal sealed class WatchedLife(string directory, string seenAs)
{
    public string Directory => directory;

    /// <summary>Its means to make data durable unseen, such as <c>kernel AIO</c>; null: it has none.</summary>
    public string? Bypass { get; set; }

    public ConnectRedirect? Redirect { get; init; }

    public bool MayWriteThrough { get; set; }

    /// <summary>A file outside its data directory that it synced while it served.</summary>
    public string? Outside { get; set; }

    public WatchedLife OfAnotherProcess() => new(directory, seenAs);

    /// <summary>The path within the data directory; null for a file outside.</summary>
    public string? Relative(string path) =>
        (path + '/').StartsWith(seenAs + '/', StringComparison.Ordinal) ? path[seenAs.Length..].TrimStart('/') : null;
}
