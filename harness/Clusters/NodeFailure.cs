using Testbed.Results;

namespace Testbed.Harness.Clusters;

/// <summary>A node's activity at the time it failed.</summary>
internal enum NodeActivity
{
    Serving,

    /// <summary>The node was restarting, and exited or hung before it became ready.</summary>
    Starting,

    /// <summary>The node had been sent a termination signal.</summary>
    Stopping,

    /// <summary>A disk or memory fault was active, so the node was allowed to exit.</summary>
    Deprived,
}

/// <summary>An exit or other failure that was not part of a planned fault.</summary>
/// <param name="Node">The node's index, or -1 for a supporting process such as a sidecar.</param>
/// <param name="What">A sentence that describes the failure.</param>
internal sealed record NodeFailure(int Node, string What)
{
    /// <summary>The node's exit status, or null if the node is still running.</summary>
    public NodeEnd? Exit { get; init; }

    public NodeActivity During { get; init; }

    public bool AtStart => During == NodeActivity.Starting;

    /// <summary>
    /// True if the node died from a panic or a signal such as SIGSEGV, instead of exiting deliberately.
    /// </summary>
    public bool IsCrash { get; init; }

    /// <summary>True if the component that failed is used for fault injection, such as the link proxy.</summary>
    public bool IsOfInjection { get; init; }

    public bool IsStoresOwn => Exit is { IsOwn: true } || (AtStart && Exit is null or { IsUnexplained: true });

    /// <summary>The cause to record in the verdict if no injected fault explains the failure.</summary>
    public CauseKind Kind => Exit switch
    {
        null when IsOfInjection => CauseKind.FaultNotAsPlanned,
        null or { IsOwn: true } or { IsUnexplained: true } => CauseKind.NodeEnded,
        { OutOfMemory: true } => CauseKind.OutOfMemory,
        { IsPortTaken: true } => CauseKind.PortTaken,
        { Interference: not null } => CauseKind.HarnessInterfered,
        _ => CauseKind.NodeKilled,
    };

    public IReadOnlyList<string> LastLines { get; init; } = [];

    /// <summary>The time of the failure on the run's clock.</summary>
    public long AtNanos { get; init; }
}
