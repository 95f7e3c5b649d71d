using Testbed.Evaluation;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs.Measurements;
using Testbed.Workloads;

namespace Testbed.Harness.Runs.Steps;

/// <summary>
/// Tries the default rate of a failover test before its warm-up, and lowers it while it overloads the store or this
/// machine. An overloaded store fails over more slowly, so the run would measure its own load.
/// </summary>
internal sealed class RateTrial(LoadSource load, CpuWatch cpu, long timeoutNanos)
{
    /// <summary>A lower rate could no longer time a short outage.</summary>
    private const double MinRate = 10;

    private const int Divisor = 5;
    private const long TrialNanos = 2_000_000_000;

    /// <summary>Generators in other processes get their rate when they start, so it cannot be lowered.</summary>
    public static bool IsNeeded(RunPlan run) =>
        run is { Faults.Failovers: > 0, Load: { IsRateChosen: false, Generators: 0, Shape.FixedRate: > MinRate } };

    /// <summary>Returns a note if it has lowered the rate, and otherwise null.</summary>
    public async Task<string?> MakeAsync(CancellationToken cancel)
    {
        var rate = load.Own.Options.Shape.FixedRate!.Value;
        string? reason = null;

        // The second trial keeps a cold start, or one slow moment, from lowering the rate.
        while (rate > MinRate && await WhyOverloadedAsync(cancel) is not null
            && await WhyOverloadedAsync(cancel) is { } why)
        {
            reason = $"at {Units.Rate(rate)} {why}";
            rate = Math.Max(MinRate, Math.Floor(rate / Divisor));
            load.Own.ChangeShape(LoadShape.Of(rate));
        }

        return reason is null ? null
            : $"the rate is lowered to {Units.Rate(rate)}, because {reason}, which would lengthen the downtime; --rate sets more";
    }

    private async Task<string?> WhyOverloadedAsync(CancellationToken cancel)
    {
        var running = load.Own.TryShapeAsync(TrialNanos, cancel);

        // The logins of these writers can cost more than the load does.
        var beside = load.Side?.RunAsync(running, long.MaxValue, load.Own.Engine.Written) ?? Task.CompletedTask;
        var isSaturated = await cpu.IsSaturatedDuringAsync(Task.WhenAll(running, beside));
        var report = await running;
        cancel.ThrowIfCancellationRequested();
        if (isSaturated)
        {
            return "this machine had no CPU time to spare";
        }

        // A lower rate cannot help a store that serves nothing.
        var backlogNanos = report.EndNanos - report.StartNanos - TrialNanos;
        return report.Ok > 0 && backlogNanos > timeoutNanos / 2 ? "operations took over half of their timeout" : null;
    }
}
