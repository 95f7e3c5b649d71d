using Testbed.Results;

namespace Testbed.Evaluation;

internal readonly record struct ReportPhase(string Name, double Start, double End);

/// <summary>
/// Converts run timestamps to report time: seconds since measurement began at the end of warm-up. Run options use the
/// same origin. Warm-up times are negative.
/// </summary>
internal sealed class ReportClock
{
    private readonly long originNs;

    private ReportClock(long originNs, IReadOnlyList<ReportPhase> phases)
    {
        this.originNs = originNs;
        Phases = phases;
    }

    /// <summary>The phases in order, excluding the load phase.</summary>
    public IReadOnlyList<ReportPhase> Phases { get; }

    /// <summary>The start of measurement, in seconds since the start of the run.</summary>
    public double OriginSeconds => originNs / 1e9;

    public double Seconds(long nanos) => (nanos - originNs) / 1e9;

    /// <summary>Converts report time in seconds to nanoseconds since the start of the run.</summary>
    public long Nanos(double seconds) => originNs + (long)Math.Round(seconds * 1e9);

    public static ReportClock Of(Summary summary)
    {
        PhaseSpan? first = summary.Phases.FirstOrDefault(p => !PhaseNames.IsBefore(p.Name));
        long origin = first?.StartNs ?? 0;
        return new ReportClock(
            origin,
            [
                .. summary.Phases.Where(p => p.Name != PhaseNames.Load)
                    .Select(p => new ReportPhase(
                        p.Name, (p.StartNs - origin) / 1e9, (p.EndNs - origin) / 1e9)),
            ]);
    }
}
