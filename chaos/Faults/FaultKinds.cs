namespace Testbed.Faults;

/// <summary>
/// The catalogue of faults: each kind is described where it is declared, in a file per family in
/// <c>Kinds</c>.
/// </summary>
public static partial class FaultKinds
{
    /// <summary>All kinds, in the order of messages and manual.</summary>
    public static IReadOnlyList<FaultKind> All =>
        field ??= [.. OnNodes, .. OnResources, .. Within, .. OnLinks, .. OnMembers, Corrupt];

    /// <summary>All names, for messages: <c>kill, stop, ... or replace</c>.</summary>
    public static string AllNames =>
        string.Join(", ", All.SkipLast(1).Select(k => k.Name)) + " or " + All[^1].Name;

    /// <summary>The kind with this name; null for none.</summary>
    public static FaultKind? Find(string name) => All.FirstOrDefault(k => k.Name == name);

    /// <summary>A kind that a description names. It is for one node and takes no arguments.</summary>
    public static FaultKind Described(string name, bool takesAway) => new()
    {
        Name = name, Does = "", Means = "", Evidence = "", Undo = "", Word = Find(name)?.Word ?? $"under {name}",
        Fate = takesAway ? NodeFate.CutOff : NodeFate.Answers, IsDescribed = true,
    };

    /// <summary>An action that a description names, such as a compaction. It is scheduled like a fault.</summary>
    public static FaultKind Action(string name) => new()
    {
        Name = name, Does = "", Means = "", Evidence = "", Undo = "", Word = $"asked for {name}",
        Fate = NodeFate.Answers, EndsAtOnce = true, IsDescribed = true, IsAction = true,
    };

    /// <summary>
    /// Since when a node was certainly away. One that ends or falls silent may answer until that was seen,
    /// but a cut is in force long before it can be shown. Null: the fault never came.
    /// </summary>
    /// <param name="appliedNanos">When it was done.</param>
    /// <param name="observedNanos">When its effect was seen.</param>
    public static long? AwayFrom(string name, long? appliedNanos, long? observedNanos) =>
        Find(name)?.Fate is NodeFate.Ends or NodeFate.Silent ? observedNanos ?? appliedNanos : appliedNanos;
}
