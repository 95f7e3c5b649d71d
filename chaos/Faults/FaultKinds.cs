namespace Testbed.Faults;

/// <summary>
/// The catalogue of built-in faults. The kinds are declared in the <c>Kinds</c> folder, one file per family.
/// </summary>
public static partial class FaultKinds
{
    /// <summary>All kinds, in the order in which messages and the manual list them.</summary>
    public static IReadOnlyList<FaultKind> All =>
        field ??= [.. OnNodes, .. OnResources, .. Within, .. OnLinks, .. OnMembers, Corrupt];

    /// <summary>The list of all fault names for error messages: <c>kill, stop, ... or corrupt</c>.</summary>
    public static string AllNames =>
        string.Join(", ", All.SkipLast(1).Select(k => k.Name)) + " or " + All[^1].Name;

    /// <summary>Returns the kind with the given name, or null if there is none.</summary>
    public static FaultKind? Find(string name) => name == Delete.Name ? Delete : FindReserved(name);

    /// <summary>Returns the kind whose name a store description cannot give another meaning, or null.</summary>
    public static FaultKind? FindReserved(string name) => All.FirstOrDefault(k => k.Name == name);

    /// <summary>
    /// Creates a custom fault kind defined in a store description. It targets one node and takes no arguments.
    /// </summary>
    public static FaultKind Described(string name, bool takesAway) => new()
    {
        Name = name, Does = "", Means = "", Evidence = "", Undo = "", Word = Find(name)?.Word ?? $"under {name}",
        Fate = takesAway ? NodeFate.CutOff : NodeFate.Answers, IsDescribed = true,
    };

    /// <summary>
    /// Creates an action defined by a store's description, such as a compaction. It is scheduled like a fault.
    /// </summary>
    public static FaultKind Action(string name) => new()
    {
        Name = name, Does = "", Means = "", Evidence = "", Undo = "", Word = $"asked for {name}",
        Fate = NodeFate.Answers, EndsAtOnce = true, IsDescribed = true, IsAction = true,
    };

    /// <summary>
    /// Returns the time from which the node was certainly unavailable, or null if the fault was never applied. For a
    /// fault that kills or suspends the node, this is when the effect was observed, because the node may respond until
    /// then. For other faults it is when the fault was applied, because a partition takes effect long before it can be
    /// confirmed.
    /// </summary>
    /// <param name="appliedNanos">The time at which the fault was applied.</param>
    /// <param name="observedNanos">The time at which its effect was observed.</param>
    public static long? AwayFrom(string name, long? appliedNanos, long? observedNanos) =>
        Find(name)?.Fate is NodeFate.Ends or NodeFate.Silent ? observedNanos ?? appliedNanos : appliedNanos;
}
