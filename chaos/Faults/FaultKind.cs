using System.Globalization;
using Testbed.Operations;

namespace Testbed.Faults;

/// <summary>What becomes of a node while a fault is in force.</summary>
public enum NodeFate : byte
{
    /// <summary>It answers, if slowly: the cluster counts on it.</summary>
    Answers = 0,

    /// <summary>Its process works, but some or all cannot hear it or reach it.</summary>
    CutOff = 1,

    /// <summary>Its process lives, but serves nobody.</summary>
    Silent = 2,

    /// <summary>Its process ends; the undo is a start.</summary>
    Ends = 3,
}

/// <summary>What a fault does to the data on a node's disk.</summary>
public enum DataHarm : byte
{
    None,

    /// <summary>What was not synced is gone; a store has to start on what is left.</summary>
    DropsUnsynced,

    /// <summary>The disk fails the store, which may stop rather than serve wrong data.</summary>
    Damages,
}

/// <summary>
/// A kind of fault describes itself: what it does, what it means for the node, and how
/// plans, manual and reports call it. <see cref="FaultKinds"/> holds them all. How it is done to a real node
/// is said by the clusters' means, and what a simulated one does for it by the simulator.
/// </summary>
public sealed class FaultKind
{
    /// <summary>Its name in plans, options and <c>faults.csv</c>.</summary>
    public required string Name { get; init; }

    /// <summary>What it does, as a sentence for the manual.</summary>
    public required string Does { get; init; }

    /// <summary>What it is done with.</summary>
    public required string Means { get; init; }

    /// <summary>What shows that it took effect.</summary>
    public required string Evidence { get; init; }

    /// <summary>What undoes it, and what shows that.</summary>
    public required string Undo { get; init; }

    /// <summary>What the node is then, for a sentence: <c>killed</c>, <c>out of disk</c>.</summary>
    public required string Word { get; init; }

    /// <summary>
    /// The same of nodes where it is done to the links between chosen ones; null: it is for one node.
    /// </summary>
    public string? WordBetween { get; init; }

    /// <summary>What the cluster and its clients have of the node meanwhile.</summary>
    public required NodeFate Fate { get; init; }

    /// <summary>Values it takes behind its time.</summary>
    public IReadOnlyList<FaultArgument> Arguments { get; init; } = [];

    /// <summary>Without a duration it is undone as soon as it is done, instead of at the end.</summary>
    public bool EndsAtOnce { get; init; }

    /// <summary>It takes effect only once something has run out.</summary>
    public bool RunsOut { get; init; }

    /// <summary>The lowest level at which there is something for it to act on.</summary>
    public Durability MinLevel { get; init; }

    /// <summary>The lowest level that promises to survive it.</summary>
    public Durability SurvivedAt { get; init; }

    public DataHarm Harm { get; init; }

    /// <summary>The node comes back without what it kept, whatever its durability.</summary>
    public bool Empties { get; init; }

    /// <summary>It changes who belongs to the cluster, or who leads it: Raft's members change.</summary>
    public bool IsMembership { get; init; }

    /// <summary>
    /// Whose bytes it is about, where it acts on links through the link proxy; null: it does not.
    /// </summary>
    public LinkReach? Links { get; init; }

    /// <summary>It acts on links, for which the link proxy must be in place.</summary>
    public bool NeedsLinkProxy => Links is not null;

    /// <summary>It acts on packets, which is the kernel's work.</summary>
    public bool ActsOnPackets { get; init; }

    /// <summary>It is none of the catalogue: commands of a store's description do it.</summary>
    public bool IsDescribed { get; init; }

    /// <summary>It is an action of a store's description: a request to a node, and no failure.</summary>
    public bool IsAction { get; init; }

    /// <summary>It stops a node where it is, so a node that was held for it need not go on until then.</summary>
    public bool StopsAtOnce { get; init; }

    /// <summary>What it leaves untested, for a reader who might think otherwise; null for nothing.</summary>
    public string? Untested { get; init; }

    /// <summary>True when the node counts as away meanwhile.</summary>
    public bool TakesAway => Fate != NodeFate.Answers;

    /// <summary>True when the node's process always ends and its undo is a start.</summary>
    public bool EndsNode => Fate == NodeFate.Ends;

    public override string ToString() => Name;
}

/// <summary>A value that a kind of fault takes behind its time, such as <c>to CPUS</c>.</summary>
public sealed record FaultArgument
{
    /// <summary>The word before the value.</summary>
    public required string Word { get; init; }

    /// <summary>How the value is written; as a plain number unless said otherwise.</summary>
    public Func<string, double?> Reads { get; init; } = FaultAmounts.Number;

    /// <summary>Stands for the value in help texts; empty for a switch.</summary>
    public required string Placeholder { get; init; }

    /// <summary>The word stands alone, and means the value 1.</summary>
    public bool IsSwitch => Placeholder.Length == 0;

    /// <summary>Its name in the JSON form of a plan.</summary>
    public required string Field { get; init; }

    /// <summary>What it is, with limits and an example, for whoever wrote something else.</summary>
    public required string Is { get; init; }

    /// <summary>Its value when it is not said.</summary>
    public double Default { get; init; }

    /// <summary>Its value when no argument is said at all; null: as when it alone is not.</summary>
    public double? Alone { get; init; }

    /// <summary>The least it may be.</summary>
    public required double Min { get; init; }

    /// <summary>The most it may be.</summary>
    public required double Max { get; init; }

    /// <summary>How a value is written so that it is read as the same; decimals have no exponents.</summary>
    public Func<double, string> Writes { get; init; } =
        value => ((decimal)value).ToString(CultureInfo.InvariantCulture);

    /// <summary>
    /// What to say of a text that is no value because it could be one of two; empty for others.
    /// </summary>
    public Func<string, string> Doubt { get; init; } = _ => "";

    /// <summary>The argument as it is written with this value.</summary>
    public string With(string value) => IsSwitch ? Word : $"{Word} {value}";
}
