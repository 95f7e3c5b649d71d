using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Harness.Runs.Verdicts;
using Testbed.Harness.Series.Hunting;
using Testbed.Results;

namespace Testbed.Tests.Unit.Support;

/// <summary>Shorthands for tests. A rate is that of a constant load, or null for a closed loop.</summary>
internal static class RunShorthands
{
    extension(RunRequest run)
    {
        public double? RatePerSecond => run.Load.Shape.FixedRate;

        /// <summary>Plans the run without asking a store, and without fitting any default.</summary>
        public RunPlan Plan()
        {
            var store = new StoreFacts(run.Store);
            return new RunPlan(new SurveyedRun(run, store), run.Data.Workload, run.CompileFaults(store));
        }

        public Summary Summarize(RunDirectory directory, RunFindings found, DiskGuard? disk = null)
        {
            var summary = new RunSummary(new StoreFacts(run.Store), run.Place, run.Load, run.Faults)
            {
                Adjustments = [], IsSideBySide = false, OffersNativeNodes = false,
            };
            return summary.Build(directory, found, run.Thresholds, disk ?? new DiskGuard());
        }
    }

    extension(Trial trial)
    {
        public double? RatePerSecond => trial.Shape.FixedRate;
    }
}
