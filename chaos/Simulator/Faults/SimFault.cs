using System.Globalization;
using Testbed.Faults;

namespace Testbed.Simulator;

internal sealed record SimFault
{
    /// <summary>
    /// The fault's one-based number in the full plan. It does not change when other faults are removed.
    /// </summary>
    public required int Number { get; init; }

    public required SimFaultKind Kind { get; init; }

    /// <summary>The target of the fault, for kinds that have one.</summary>
    public required FaultTarget Target { get; init; }

    public required long AtMicros { get; init; }

    public required long ForMicros { get; init; }

    /// <summary>
    /// Random bits that each fault kind interprets, for example as partition sides, intensity or a peer.
    /// </summary>
    public required ulong Detail { get; init; }

    /// <summary>The planned fault that this one simulates, or null if it was generated from the seed.</summary>
    public PlannedFault? Planned { get; init; }

    /// <summary>
    /// True if the fault comes from a fault plan and behaves as it does on a real cluster: a partition cuts off one
    /// node without breaking streams, a removed node rejoins, and a leadership transfer to the current leader goes to
    /// the next node instead.
    /// </summary>
    public bool IsPlanned => Planned is not null;

    /// <summary>
    /// Expands a fault that targets all nodes into one fault per node. Other faults are returned unchanged.
    /// </summary>
    public IEnumerable<SimFault> Each(int nodes) => Target.Kind != TargetKind.All ? [this]
        : Enumerable.Range(0, nodes).Select(node => this with { Target = FaultTarget.Node(node) });

    public override string ToString() => string.Create(CultureInfo.InvariantCulture,
        $"{Number} {Kind}{Kind.Whom(this)}@{AtMicros / 1e6:F3}s for {ForMicros / 1e6:F3}s");
}
