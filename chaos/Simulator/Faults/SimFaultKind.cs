using System.Runtime.CompilerServices;

namespace Testbed.Simulator;

/// <summary>
/// Defines a kind of simulated fault: the clusters it applies to, and how it is applied and healed. Every fault is
/// healed by the end of the fault phase. <see cref="SimFaultKinds"/> lists all kinds.
/// </summary>
internal sealed class SimFaultKind([CallerMemberName] string name = "")
{
    /// <summary>Returns true if the fault may be generated for the given cluster.</summary>
    public Func<ClusterShape, bool> Suits { get; init; } = _ => true;

    /// <summary>Returns the maximum duration of a randomly generated fault.</summary>
    public Func<ClusterShape, long> MaxMicros { get; init; } = shape => shape.FaultMicros;

    /// <summary>Returns the number of nodes that the fault makes unavailable, given the cluster size.</summary>
    public Func<SimFault, int, int> Takes { get; init; } = (_, _) => 0;

    /// <summary>Returns true if the fault makes nodes of the given cluster lose their state.</summary>
    public Func<ClusterShape, bool> Forgets { get; init; } = _ => false;

    public Func<SimFault, string> Whom { get; init; } = fault => $":{fault.Target}";

    /// <summary>Chooses the target node when the fault starts.</summary>
    public Func<ActingFault, int> Meets { get; init; } = acting => acting.NodeOf(acting.Fault.Target);

    /// <summary>Returns the time until the fault is healed.</summary>
    public Func<ActingFault, long> Lasts { get; init; } = acting => acting.Fault.ForMicros;

    public required Action<ActingFault> Act { get; init; }

    /// <summary>The callback that <c>ActingFault.CallAgain</c> schedules.</summary>
    public Action<ActingFault> Again { get; init; } = _ => { };

    /// <summary>
    /// Returns true if the fault can be healed on schedule. Otherwise it lasts until the fault phase ends.
    /// </summary>
    public Func<ActingFault, bool> CanEnd { get; init; } = _ => true;

    public Action<ActingFault> Undo { get; init; } = acting => acting.Unblock();

    /// <summary>Returns the delay after which a healed fault recurs, or null if it does not recur.</summary>
    public Func<ActingFault, long?> Returns { get; init; } = _ => null;

    /// <summary>
    /// Returns true if <see cref="ActingFault.Block"/> should block traffic from one process to another.
    /// </summary>
    public Func<ActingFault, int, int, bool> Blocks { get; init; } = (_, _, _) => false;

    /// <summary>
    /// True if the fault keeps connections open while it blocks their links. If false, it resets them with a
    /// probability of 50%.
    /// </summary>
    public bool KeepsStreams { get; init; }

    public override string ToString() => name;
}
