using Testbed.Results;

namespace Testbed.Harness.Clusters;

/// <summary>What a node was doing when it failed.</summary>
internal enum NodeActivity
{
    Serving,

    /// <summary>It was started again, and ended or hung before it served.</summary>
    Starting,

    /// <summary>It had been sent a signal to end.</summary>
    Stopping,

    /// <summary>A fault had taken its disk or its memory, so it was allowed to end.</summary>
    Deprived,
}

/// <summary>Something ended or went wrong that no fault asked for.</summary>
/// <param name="Node">-1: it is about no node, but about what runs beside them.</param>
/// <param name="What">A sentence that names it.</param>
internal sealed record NodeFailure(int Node, string What)
{
    /// <summary>Of the node itself; null where that still runs.</summary>
    public NodeEnd? Exit { get; init; }

    public NodeActivity During { get; init; }

    public bool AtStart => During == NodeActivity.Starting;

    /// <summary>It ended by a signal such as SIGSEGV, or by a panic, and not with an exit code of its choice.</summary>
    public bool IsCrash { get; init; }

    /// <summary>What has failed is the means to inject faults, such as the link proxy.</summary>
    public bool IsOfInjection { get; init; }

    public bool IsStoresOwn => Exit is { IsOwn: true } || (AtStart && Exit is null or { IsUnexplained: true });

    /// <summary>What the failure means for the verdict, where it is no reaction to a fault.</summary>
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

    /// <summary>On the run's clock.</summary>
    public long AtNanos { get; init; }
}
