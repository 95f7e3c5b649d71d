namespace Testbed.Harness.Clusters.Disks;

/// <summary>The state that a <see cref="SyncWatch"/> keeps for a node from process start to process exit.</summary>
/// <param name="directory">The local path of the node's data directory.</param>
/// <param name="seenAs">The data directory as the node sees it, without symbolic links.</param>
internal sealed class WatchedLife(string directory, string seenAs)
{
    public string Directory => directory;

    /// <summary>The mechanism by which the node can bypass the filter, such as <c>kernel AIO</c>, if any.</summary>
    public string? Bypass { get; set; }

    public ConnectRedirect? Redirect { get; init; }

    public bool MayWriteThrough { get; set; }

    /// <summary>The first file outside the data directory that the node synced while serving, if any.</summary>
    public string? Outside { get; set; }

    public WatchedLife OfAnotherProcess() => new(directory, seenAs);

    /// <summary>Returns the path relative to the data directory, or null for a file outside it.</summary>
    public string? Relative(string path) =>
        (path + '/').StartsWith(seenAs + '/', StringComparison.Ordinal) ? path[seenAs.Length..].TrimStart('/') : null;
}
