using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>One rate of a run through rising rates.</summary>
internal sealed record CurveStage(StageRow Row, int NodesDown)
{
    /// <summary>Returns a run's stages, except the one in which nodes were killed.</summary>
    public static IEnumerable<CurveStage> Of(RunData run) =>
        from row in run.Summary.Stages ?? []
        let kills = run.Faults.Where(kill => kill.AppliedNs < row.EndNs).ToList()
        where kills.TrueForAll(kill => kill.AppliedNs < row.StartNs)
        select new CurveStage(row, kills.Count);
}
