namespace Testbed.Harness.Clusters.Links;

/// <summary>Sends control commands to a cluster's link proxy or proxies.</summary>
internal interface ILinkControl : IDisposable
{
    /// <summary>
    /// Sends a command and returns the lines before the final "ok"; throws
    /// <see cref="Testbed.Injectors.NodeControlException"/>.
    /// </summary>
    Task<IReadOnlyList<string>> AskAsync(string command, CancellationToken cancel);
}
