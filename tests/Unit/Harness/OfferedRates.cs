using Testbed.Harness.Runs;
using Testbed.Harness.Series.Hunting;
using Testbed.Workloads;

namespace Testbed.Tests.Unit;

/// <summary>Gives the rate of a constant load, or null for a closed loop, so that tests can compare numbers.</summary>
internal static class OfferedRates
{
    extension(RunOptions run)
    {
        public double? RatePerSecond => (run.Shape as LoadShape.Constant)?.Rate;
    }

    extension(Trial trial)
    {
        public double? RatePerSecond => (trial.Shape as LoadShape.Constant)?.Rate;
    }
}
