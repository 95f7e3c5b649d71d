using Testbed.Faults;
using Testbed.Harness.Runs.Budgets;
using Testbed.Results;

namespace Testbed.Harness.Runs;

/// <summary>Tells the view where the run stands, a few times per second.</summary>
/// <param name="options">The run.</param>
/// <param name="view">Who is told.</param>
/// <param name="recorder">Counts operations.</param>
/// <param name="sampler">Knows the nodes.</param>
/// <param name="budget">Knows how many may still fail.</param>
/// <param name="tracker">Knows phase and faults.</param>
/// <param name="inFlight">Operations in flight.</param>
/// <param name="clock">The run's clock.</param>
/// <param name="measuredFrom">When the measured time begins; null as long as that is open.</param>
internal sealed class LiveStatusFeed(
    RunOptions options, IRunView view, RunRecorder recorder, NodeSampler sampler, BudgetWatch budget,
    PhaseTracker tracker, Func<int> inFlight, RunClock clock, Func<long?> measuredFrom)
{
    /// <summary>One update; called after each sample.</summary>
    public void Update()
    {
        var now = clock.NowNanos;
        tracker.Tick(now);
        var live = recorder.Live;
        var origin = live.Phase == PhaseNames.Load ? null : measuredFrom();
        view.Status(new LiveStatus
        {
            Seconds = (now - origin) / 1e9,
            TotalSeconds = options.DurationNanos / 1e9,
            WarmupSeconds = options.WarmupNanos / 1e9,
            Phase = live.Phase,
            OkPerSecond = live.GoodputPerSecond,
            Ok = live.Ok,
            OfferedPerSecond = !PhaseNames.IsShown(live.Phase) ? null : options.RatePerSecond,
            ReadP99Micros = live.ReadP99Us,
            WriteP99Micros = live.WriteP99Us,
            Failures = live.Failures + live.Shed,
            InFlight = inFlight(),
            NodeStates = [.. sampler.Last.Select(r => r.State)],
            Budget = origin is null ? null : budget.Last,
            Faults = [.. tracker.Records.Where(fault => fault.TookEffect).Select(Live)],
        });
    }

    private static LiveFault Live(FaultRecord fault)
    {
        var origin = fault.RequestedNanos - fault.Fault.AtNanos;
        var applied = fault.AppliedNanos ?? fault.RequestedNanos;
        return new LiveFault((applied - origin) / 1e9, (fault.HealedNanos - origin) / 1e9);
    }
}
