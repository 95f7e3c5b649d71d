namespace Testbed.Harness.Systems;

/// <summary>
/// How a cluster asks a node how it is; apart from the cluster so that tests need no real node.
/// </summary>
internal interface INodeProbe
{
    /// <summary>
    /// True when the node answers its health check with "serving"; false when it does not answer or says
    /// otherwise.
    /// </summary>
    Task<bool> IsServingAsync(string address, CancellationToken cancel);

    /// <summary>Why the node did not count as serving when it was asked last; null: nobody knows more.</summary>
    ProbeFailure? FailureAt(string address) => null;

    /// <summary>Why it did not count as the leader, likewise.</summary>
    ProbeFailure? LeaderFailureAt(string address) => null;

    /// <summary>
    /// Why a node that serves would refuse a client of this version, in one line with both; null: it does
    /// not.
    /// </summary>
    Task<string?> WireRefusalAsync(string address, CancellationToken cancel) =>
        Task.FromResult<string?>(null);

    /// <summary>The node's status by name; null when it does not answer.</summary>
    Task<IReadOnlyDictionary<string, string>?> StatusAsync(string address, CancellationToken cancel);
}

/// <param name="Why">A clause, without secrets.</param>
/// <param name="IsFinal">The probe itself is wrong: asking again is of no use.</param>
internal sealed record ProbeFailure(string Why, bool IsFinal = false)
{
    public static ProbeFailure Late { get; } = new("no complete response arrived in time");
}
