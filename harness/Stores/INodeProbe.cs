namespace Testbed.Harness.Stores;

/// <summary>
/// Queries a node's health and status. It is separate from the cluster so that tests need no real nodes.
/// </summary>
internal interface INodeProbe
{
    /// <summary>
    /// Returns true if the node passes its health check, and false if it fails the check or does not respond.
    /// </summary>
    Task<bool> IsServingAsync(string address, CancellationToken cancel);

    /// <summary>Discards what is known about a node, because it is about to be started.</summary>
    void Forget(string address)
    {
    }

    /// <summary>Returns the reason why the node's last health check failed, or null if unknown.</summary>
    ProbeFailure? FailureAt(string address) => null;

    /// <summary>Returns the reason why the node's last leader probe failed, or null if unknown.</summary>
    ProbeFailure? LeaderFailureAt(string address) => null;

    /// <summary>
    /// Returns a one-line error with both versions if the node would reject this client's wire version. Returns null if
    /// they are compatible.
    /// </summary>
    Task<string?> WireRefusalAsync(string address, CancellationToken cancel) =>
        Task.FromResult<string?>(null);

    /// <summary>Returns the node's status, or null if it does not respond.</summary>
    Task<NodeStatus?> StatusAsync(string address, CancellationToken cancel);
}

/// <param name="Why">The reason for the failure, with secrets redacted.</param>
/// <param name="IsFinal">True if the probe itself is invalid, so retrying cannot help.</param>
internal sealed record ProbeFailure(string Why, bool IsFinal = false)
{
    public static ProbeFailure Late { get; } = new("no complete response arrived in time");

    /// <summary>True if the node responded, but rejected the client's credentials or other settings.</summary>
    public bool IsDenied { get; init; }

    /// <summary>True if the node responded without an error, but not as the probe requires.</summary>
    public bool HasResponded { get; init; }
}
