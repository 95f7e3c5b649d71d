namespace Testbed.Harness.Clusters.Links;

/// <summary>Takes commands for a cluster's links, whether one proxy carries them or several do.</summary>
internal interface ILinkControl : IDisposable
{
    /// <summary>
    /// Sends a command and returns the lines before the final "ok"; throws
    /// <see cref="Testbed.Injectors.NodeControlException"/>.
    /// </summary>
    Task<IReadOnlyList<string>> AskAsync(string command, CancellationToken cancel);
}
