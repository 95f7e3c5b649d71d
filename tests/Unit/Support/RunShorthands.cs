using Testbed.Harness.Runs;
using Testbed.Harness.Series.Hunting;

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
    }

    extension(Trial trial)
    {
        public double? RatePerSecond => trial.Shape.FixedRate;
    }
}
