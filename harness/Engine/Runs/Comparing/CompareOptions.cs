using Testbed.Harness.Systems;
using Testbed.Reports;

namespace Testbed.Harness.Runs.Comparing;

/// <summary>What to compare: finished runs, or runs to be made now.</summary>
public sealed record CompareOptions
{
    /// <summary>Arguments as typed.</summary>
    public IReadOnlyList<string> Argv { get; init; } = [];

    /// <summary>Run folders of the baseline; empty when runs are made now.</summary>
    public IReadOnlyList<string> Baseline { get; init; } = [];

    /// <summary>Run folders of the candidate; empty when runs are made now.</summary>
    public IReadOnlyList<string> Candidate { get; init; } = [];

    /// <summary>
    /// Names of the systems when runs are made now, the baseline first; empty when folders are given.
    /// </summary>
    public IReadOnlyList<string> Strategies { get; init; } = [];

    /// <summary>The same as their descriptions; empty when folders are given.</summary>
    internal IReadOnlyList<SystemDescription> Systems { get; init; } = [];

    /// <summary>
    /// Node programs of baseline and candidate when runs of two builds are made now; empty: both use the
    /// same.
    /// </summary>
    public IReadOnlyList<string> NodePrograms { get; init; } = [];

    /// <summary>Changes that make the comparison fail.</summary>
    public IReadOnlyList<FailRule> FailOn { get; init; } = [];

    /// <summary>Runs per side when runs are made now.</summary>
    public int Repeat { get; init; } = 1;

    /// <summary>Compare even across durability levels, builds or machines.</summary>
    public bool Force { get; init; }

    /// <summary>
    /// Options of the runs of each cell, one per size of values, at least one; the strategy and the seed of
    /// each repeat replace those in it.
    /// </summary>
    public IReadOnlyList<RunOptions> Cells { get; init; } = [new RunOptions()];

    /// <summary>Options of the first cell; what does not depend on the size is the same in all.</summary>
    public RunOptions Run => Cells[0];

    /// <summary>A run of a cell as one side makes it; its seed is that of the cell.</summary>
    internal RunOptions RunOf(RunOptions cell, int side) => cell with
    {
        Strategy = Strategies[side],
        Described = Systems.ElementAtOrDefault(side),
        NodeProgram = NodePrograms.Count > 0 ? NodePrograms[side] : cell.NodeProgram,
    };
}
