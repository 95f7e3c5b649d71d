namespace Testbed.Harness.Clusters;

internal enum StartStage
{
    Launch,
    Ready,
    Setup,
}

/// <summary>Thrown when a cluster or node fails to start. The message is a single line for the user.</summary>
internal sealed class ClusterStartException(string message) : Exception(message)
{
    public StartStage Stage { get; init; }

    /// <summary>True if the last attempt failed because another program had taken a port.</summary>
    public bool IsPortTaken { get; set; }

    /// <summary>The node that failed, or null if the failure is not specific to one node.</summary>
    public int? Node { get; init; }
}
