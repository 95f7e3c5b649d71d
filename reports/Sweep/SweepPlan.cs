using Testbed.Judging;

namespace Testbed.Reports;

/// <summary>An option that the sweep varies, and the labels of its values.</summary>
public sealed record SweepAxis(string Option, IReadOnlyList<string> Values)
{
    /// <summary>The sizes in bytes, ascending, if this axis varies the value size; otherwise empty.</summary>
    public IReadOnlyList<long> Sizes { get; init; } = [];
}

/// <summary>
/// The grid of a sweep, in which every side runs in every cell. A cell combines one value from each axis, with the
/// first axis varying fastest.
/// </summary>
/// <param name="Sides">The names of the compared configurations, baseline first.</param>
/// <param name="Axes">Up to two options to vary.</param>
public sealed record SweepPlan(IReadOnlyList<string> Sides, IReadOnlyList<SweepAxis> Axes)
{
    /// <summary>The rules of each cell that ran in rounds, with their method and cautions.</summary>
    public IReadOnlyList<ComparisonRules> RulesOfCells { get; init; } = [];

    /// <summary>
    /// True if the directory of each comparison is also named after its stores, as it always is with three sides.
    /// Scripts expect that from a list of workloads with kills, which had three sides in 0.10.0.
    /// </summary>
    public bool HasStoresInPaths { get; init; }

    internal bool VariesOnlyWorkload => Axes is [{ Option: "workload" }];

    /// <summary>True if the report is an <see cref="WorkloadOverview"/>.</summary>
    internal bool IsOverview => VariesOnlyWorkload && Sides.Count > 1;

    /// <summary>The number of values on the first axis.</summary>
    internal int Width => Axes.Count > 0 ? Axes[0].Values.Count : 1;

    /// <summary>The number of values on the second axis.</summary>
    internal int Facets => Axes.Count > 1 ? Axes[1].Values.Count : 1;

    internal bool HasSizes => Axes.Any(axis => axis.Sizes.Count > 0);

    /// <summary>Returns the label of a side in a cell, such as <c>Raft, kill 2</c>.</summary>
    public string NameOf(int cell, int side) => string.Join(", ",
        Axes.Select((axis, i) => $"{axis.Option} {ValueOf(cell, i)}").Prepend(Sides[side])
            .Skip(Sides.Count > 1 ? 0 : 1));

    /// <summary>Returns a cell's value on the given axis, or null if the axis does not exist.</summary>
    internal string? ValueOf(int cell, int axis) =>
        Axes.ElementAtOrDefault(axis)?.Values[axis == 0 ? cell % Width : cell / Width];
}

/// <summary>A run and its position in a sweep plan.</summary>
/// <param name="Round">The round number. Runs from the same round are paired.</param>
/// <param name="Counts">False if the run's metrics are unusable, so that only its verdict is reported.</param>
public sealed record SweepRun(int Cell, int Side, int Round, RunData Run, bool Counts)
{
    internal Findings Findings { get; } = new(Run);

    /// <summary>True for a usable run of a main round.</summary>
    internal bool IsMain => Counts && Run.Manifest.Round == RoundKind.Main;
}
