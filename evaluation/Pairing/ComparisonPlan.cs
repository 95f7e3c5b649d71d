using Testbed.Judging;

namespace Testbed.Evaluation;

/// <summary>An option that the sweep varies, and the labels of its values.</summary>
public sealed record SweepAxis(string Option, IReadOnlyList<string> Values)
{
    /// <summary>The sizes in bytes, ascending, if this axis varies the value size; otherwise empty.</summary>
    public IReadOnlyList<long> Sizes { get; init; } = [];
}

/// <summary>
/// The grid of a comparison, in which every side runs in every cell. A cell combines one value from each axis, with
/// the first axis varying fastest. Without axes there is one cell.
/// </summary>
/// <param name="Sides">The names of the compared configurations, baseline first.</param>
/// <param name="Axes">Up to two options to vary.</param>
public sealed record ComparisonPlan(IReadOnlyList<string> Sides, IReadOnlyList<SweepAxis> Axes)
{
    /// <summary>The rules of each cell that ran in rounds, with their method and cautions.</summary>
    public IReadOnlyList<ComparisonRules> RulesOfCells { get; init; } = [];

    /// <summary>The kinds of rounds in each cell, which also say which metrics decide.</summary>
    public IReadOnlyList<RoundKind> Kinds =>
        VariesOnlyWorkload && Sides.Count > 1 ? RoundKinds.OfWorkloads : RoundKinds.OfComparison;

    internal bool VariesOnlyWorkload => Axes is [{ Option: "workload" }];

    /// <summary>True for a baseline and one candidate, with nothing varied.</summary>
    internal bool IsOnePair => Axes.Count == 0 && Sides.Count == 2;

    /// <summary>The number of values on the first axis.</summary>
    internal int Width => Axes.Count > 0 ? Axes[0].Values.Count : 1;

    /// <summary>The number of values on the second axis.</summary>
    internal int Facets => Axes.Count > 1 ? Axes[1].Values.Count : 1;

    internal bool HasSizes => Axes.Any(axis => axis.Sizes.Count > 0);

    /// <summary>Returns the label of a side in a cell, such as <c>Raft, kill 2</c>.</summary>
    public string NameOf(int cell, int side) => string.Join(", ",
        Axes.Select((axis, i) => $"{axis.Option} {ValueOf(cell, i)}").Prepend(Sides[side])
            .Skip(Sides.Count > 1 ? 0 : 1));

    /// <summary>Returns the samples of each candidate in a cell, or none before its first main round.</summary>
    public IReadOnlyList<PairedSamples> SamplesOf(int cell, IReadOnlyList<ComparedRun> runs, ComparisonRules rules) =>
    [
        .. from side in Enumerable.Range(1, Sides.Count - 1)
           where runs.Any(run => run.IsMain)
           select Pair(runs, cell, side, rules, areChosen: true)!.Samples,
    ];

    /// <summary>Pairs a side with its baseline. Returns null for a baseline, and if no round has both runs.</summary>
    /// <param name="areChosen">See <see cref="Comparability.Of"/>.</param>
    internal PairedRuns? Pair(
        IReadOnlyList<ComparedRun> runs, int cell, int side, ComparisonRules rules, bool areChosen)
    {
        int first = BaselineCell(cell);
        (RunData Baseline, RunData Own)[] rounds =
        [
            .. from own in Usable(cell, side)
               join baseline in Usable(first, 0) on own.Round equals baseline.Round
               select (baseline.Run, own.Run),
        ];
        if (rounds.Length == 0 || (first, 0) == (cell, side))
        {
            return null;
        }

        (string, string) labels = Sides.Count > 1 ? (Sides[0], Sides[side]) : (NameOf(first, 0), NameOf(cell, 0));
        return new PairedRuns(
            [.. rounds.Select(round => round.Baseline)], [.. rounds.Select(round => round.Own)],
            RulesOfCells.ElementAtOrDefault(cell) ?? rules, areChosen ? labels : null, Kinds);

        IEnumerable<ComparedRun> Usable(int inCell, int ofSide) =>
            runs.Where(run => run.Counts && run.Cell == inCell && run.Side == ofSide);
    }

    /// <summary>
    /// Returns the cell that holds the baseline. Multiple sides are compared within a cell. A single side is compared
    /// with itself at the first value of the axis.
    /// </summary>
    public int BaselineCell(int cell) => Sides.Count > 1 ? cell : cell - (cell % Width);

    /// <summary>Returns the name of a run's side. That of a single side is its store, which may be varied.</summary>
    internal string SideOf(ComparedRun run) => Sides.Count > 1 ? Sides[run.Side] : run.Run.Manifest.SystemFacts.Title;

    /// <summary>Returns a cell's value on the given axis, or null if the axis does not exist.</summary>
    internal string? ValueOf(int cell, int axis) =>
        Axes.ElementAtOrDefault(axis)?.Values[axis == 0 ? cell % Width : cell / Width];
}

/// <summary>A run and its position in a plan.</summary>
/// <param name="Round">The round number. Runs from the same round are paired.</param>
/// <param name="Counts">False if the run's metrics are unusable, so that only its verdict is reported.</param>
public sealed record ComparedRun(int Cell, int Side, int Round, RunData Run, bool Counts)
{
    internal RunAnalysis Analysis { get => field ??= new(Run); init; }

    /// <summary>True for a usable run of a main round.</summary>
    internal bool IsMain { get; init; } = Counts && Run.Round.IsMain;
}
