using Testbed.Operations;

namespace Testbed.Faults;

/// <summary>The state of a node while a fault is active.</summary>
public enum NodeFate : byte
{
    /// <summary>The node still responds, possibly slowly, and counts as available.</summary>
    Answers = 0,

    /// <summary>The process is running, but cannot communicate with some or all of its peers.</summary>
    CutOff = 1,

    /// <summary>The process exists but serves no requests.</summary>
    Silent = 2,

    /// <summary>The process exits. Healing the fault restarts it.</summary>
    Ends = 3,
}

/// <summary>The effect of a fault on the data on a node's disk.</summary>
public enum DataHarm : byte
{
    None,

    /// <summary>Unsynced data is lost. The store must be able to start from the remaining data.</summary>
    DropsUnsynced,

    /// <summary>The disk fails or corrupts data. The store is allowed to stop rather than serve wrong data.</summary>
    Damages,
}

/// <summary>
/// Describes a kind of fault: its effect on the node, and the text shown for it in plans, the manual and reports.
/// <see cref="FaultKinds"/> lists all kinds. Real clusters and the simulator implement fault injection separately.
/// </summary>
public sealed class FaultKind
{
    /// <summary>The name used in plans, options and <c>faults.csv</c>.</summary>
    public required string Name { get; init; }

    /// <summary>A one-sentence description of the fault for the manual.</summary>
    public required string Does { get; init; }

    /// <summary>The mechanism that injects the fault.</summary>
    public required string Means { get; init; }

    /// <summary>The evidence that the fault took effect.</summary>
    public required string Evidence { get; init; }

    /// <summary>Describes how the fault is healed and how recovery is confirmed.</summary>
    public required string Undo { get; init; }

    /// <summary>
    /// The phrase that reports use for an affected node, such as <c>killed</c> or <c>out of disk</c>.
    /// </summary>
    public required string Word { get; init; }

    /// <summary>
    /// The phrase that reports use when the fault targets the links between groups of nodes. Null if the fault can only
    /// target a single node.
    /// </summary>
    public string? WordBetween { get; init; }

    /// <summary>The state of the node during the fault, as its peers and clients see it.</summary>
    public required NodeFate Fate { get; init; }

    /// <summary>The arguments that may follow the fault's start time.</summary>
    public IReadOnlyList<FaultArgument> Arguments { get; init; } = [];

    /// <summary>
    /// True if a fault without a duration is healed immediately, rather than at the end of its phase.
    /// </summary>
    public bool EndsAtOnce { get; init; }

    /// <summary>True if the fault takes effect only once a resource is exhausted.</summary>
    public bool RunsOut { get; init; }

    /// <summary>The lowest durability level at which the fault can have an effect.</summary>
    public Durability MinLevel { get; init; }

    /// <summary>The lowest durability level that guarantees that data survives the fault.</summary>
    public Durability SurvivedAt { get; init; }

    public DataHarm Harm { get; init; }

    /// <summary>True if the node restarts without its data, regardless of the durability level.</summary>
    public bool Empties { get; init; }

    /// <summary>True if the fault changes the membership or the leader of a Raft cluster.</summary>
    public bool IsMembership { get; init; }

    /// <summary>The traffic that the fault affects. Null if the fault does not use the link proxy.</summary>
    public LinkReach? Links { get; init; }

    /// <summary>True if the fault acts on links and therefore requires the link proxy.</summary>
    public bool NeedsLinkProxy => Links is not null;

    /// <summary>True if the fault only delays traffic or limits its bandwidth.</summary>
    public bool SlowsLinks => Arguments.Contains(FaultKinds.Delay);

    /// <summary>True if the fault acts on individual packets, which requires kernel support.</summary>
    public bool ActsOnPackets { get; init; }

    /// <summary>True for a custom fault, which is implemented by commands in a store description.</summary>
    public bool IsDescribed { get; init; }

    /// <summary>
    /// True for a maintenance action, such as a compaction, that a store description defines. An action is scheduled
    /// like a fault but does not simulate a failure.
    /// </summary>
    public bool IsAction { get; init; }

    /// <summary>
    /// True if the fault kills the node immediately, so a node suspended at the trigger event need not be resumed
    /// first.
    /// </summary>
    public bool StopsAtOnce { get; init; }

    /// <summary>A caveat for reports about cases that the fault does not test. Null if there is no caveat.</summary>
    public string? Untested { get; init; }

    /// <summary>True if the node counts as unavailable during the fault.</summary>
    public bool TakesAway => Fate != NodeFate.Answers;

    /// <summary>True if the node's process always exits, and healing restarts it.</summary>
    public bool EndsNode => Fate == NodeFate.Ends;

    public override string ToString() => Name;
}

/// <summary>An argument that may follow a fault's start time, such as <c>to CPUS</c>.</summary>
public sealed record FaultArgument
{
    /// <summary>The keyword that precedes the value.</summary>
    public required string Word { get; init; }

    /// <summary>The parser for the value. The default accepts a plain number.</summary>
    public Func<string, double?> Reads { get; init; } = FaultAmounts.Number;

    /// <summary>The placeholder for the value in help texts. Empty for a switch.</summary>
    public required string Placeholder { get; init; }

    /// <summary>True if the keyword takes no value. Its presence sets the argument to 1.</summary>
    public bool IsSwitch => Placeholder.Length == 0;

    /// <summary>The property name in a plan's JSON.</summary>
    public required string Field { get; init; }

    /// <summary>A description of the valid values, with limits and an example, for error messages.</summary>
    public required string Is { get; init; }

    /// <summary>The value used when the argument is omitted.</summary>
    public double Default { get; init; }

    /// <summary>The value used when the fault is given no arguments at all. If null, <c>Default</c> applies.</summary>
    public double? Alone { get; init; }

    public required double Min { get; init; }

    public required double Max { get; init; }

    /// <summary>Formats a value so that it parses back unchanged.</summary>
    public Func<double, string> Writes { get; init; } = Quantity.Text;

    /// <summary>Returns a hint for the error message if the text is ambiguous, or an empty string otherwise.</summary>
    public Func<string, string> Doubt { get; init; } = _ => "";

    /// <summary>Formats the argument with the given value.</summary>
    public string With(string value) => IsSwitch ? Word : $"{Word} {value}";
}
