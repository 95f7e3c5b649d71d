using System.Globalization;
using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Reports.Text;

/// <summary>Describes the harness's own overhead and any outside interference with a measurement.</summary>
public static class NoiseText
{
    private const int MaxSpans = 3;
    private const string QuotaAdvice = ", and those pauses count as latency. Raise the quota, or pin CPUs instead";

    /// <summary>Returns the suffix that marks a metric as possibly affected by other load on the machine.</summary>
    public static string Doubt(bool isDisturbed) => isDisturbed ? " (disturbed)" : "";

    public static string Cpus(double cpus) => cpus.ToString("0.00", CultureInfo.InvariantCulture);

    /// <summary>Describes when the run was disturbed and by what. Returns null if it was not disturbed.</summary>
    public static string? Disturbed(Summary summary)
    {
        if (summary.Disturbance is not { Spans: [_, ..] spans } machine)
        {
            return null;
        }

        ReportClock clock = ReportClock.Of(summary);
        string At(long nanos) => Units.Seconds(Math.Max(0, clock.Seconds(nanos)));
        DisturbedSpan worst = spans.MaxBy(span => (span.OtherCpus ?? 0) + span.StolenCpus)!;
        return "disturbed " + string.Join(", ", spans.Take(MaxSpans).Select(s => $"from {At(s.FromNs)} to {At(s.UntilNs)}"))
            + (spans.Count > MaxSpans ? $" and {Units.Count(spans.Count - MaxSpans, "more time")}" : "")
            + (worst.OtherCpus > worst.StolenCpus ? $": other programs took {OfAll(worst.OtherCpus.Value, machine)}"
                : $": the hypervisor withheld {OfAll(worst.StolenCpus, machine)}");
    }

    /// <summary>Returns the warnings shown with the verdict of a single run.</summary>
    internal static IEnumerable<string> Cautions(Summary summary)
    {
        string? disturbed = Disturbed(summary) is { } when ? "the timings were " + when : null;
        string?[] warnings = [disturbed, Throttled(summary), summary.Instrument?.Warning];
        return warnings.OfType<string>().Select(what => $"Warning: {what}.");
    }

    /// <summary>Returns the warnings for a report that covers several runs.</summary>
    public static IEnumerable<string> Cautions(IEnumerable<Summary> runs)
    {
        Summary[] all = [.. runs];
        if (all.Count(run => run.IsDisturbed) is > 0 and var disturbed)
        {
            yield return $"Warning: other programs or the hypervisor disturbed the timings of {disturbed} of "
                + $"{Units.Count(all.Length, "run")}. Measure again on a quiet machine.";
        }

        if (all.Count(run => run.Disturbance?.ThrottledPeriods > 0) is > 0 and var throttled)
        {
            yield return $"Warning: a CPU quota throttled {throttled} of {Units.Count(all.Length, "run")}{QuotaAdvice}.";
        }

        if (PoolText.Caution(all) is { } pool)
        {
            yield return pool;
        }

        if (all.Select(run => run.Instrument?.Warning).OfType<string>().ToList() is [.., var last] limits)
        {
            yield return $"Warning: in {limits.Count} of {Units.Count(all.Length, "run")} {last}.";
        }
    }

    /// <summary>
    /// Describes the median CPU time per operation of the nodes, load generator and link proxy. Unknown values are
    /// omitted.
    /// </summary>
    internal static IEnumerable<string> Costs(params IReadOnlyList<Summary> runs)
    {
        string? Cost(Func<Summary, double?> micros, string whose) =>
            runs.Select(micros).OfType<double>().ToList() is [_, ..] known
                ? $"{Units.Three(Quantiles.Median(known))} us of {whose} CPU" : null;
        return new[]
        {
            Cost(run => run.Bytes.CpuMicrosPerOperation, "node"),
            Cost(run => run.Instrument?.CpuMicrosPerOperation, "client"),
            Cost(run => run.Instrument?.ProxyCpuMicrosPerOperation, "link proxy"),
        }.OfType<string>();
    }

    /// <summary>
    /// Describes the CPU taken by other programs and the host during measurement. Returns an empty list if the run
    /// has no figures of the machine or of the harness.
    /// </summary>
    internal static IReadOnlyList<string> Machine(Summary summary) => summary.Disturbance switch
    {
        { OtherCpus: double others } machine =>
        [
            $"{StateOf(machine)}; on average other programs took "
            + $"{OfAll(others, machine)}, and the hypervisor withheld {Cpus(machine.StolenCpus)}",
        ],
        { } machine => [$"other programs were not measured; the hypervisor withheld {OfAll(machine.StolenCpus, machine)}"],
        null => summary.Instrument is null ? [] : ["other programs and the hypervisor were not measured"],
    };

    private static string? Throttled(Summary summary) => summary.Disturbance?.ThrottledPeriods is { } periods
        ? $"a CPU quota throttled the run {Units.Count(periods, "time")}{QuotaAdvice}" : null;

    private static string StateOf(DisturbanceMetrics machine) => machine switch
    {
        { Spans.Count: > 0 } => "disturbed",
        { ThrottledPeriods: > 0 } => "throttled",
        _ => "quiet",
    };

    private static string OfAll(double cpus, DisturbanceMetrics machine) =>
        $"{Cpus(cpus)} of {Units.Three(machine.Cpus)} CPUs";
}
