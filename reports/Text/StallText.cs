using Testbed.Faults;
using Testbed.Results;

namespace Testbed.Reports.Text;

/// <summary>Words the longest wait at a run's faults, for its headline, its tiles, its lists and its charts.</summary>
internal static class StallText
{
    /// <summary>Returns text such as "at the kills was 4.35 ms", or null if the wait is unknown.</summary>
    public static string? Clause(RunAnalysis analysis) =>
        LongestMicros(analysis) is null ? null : $"{Where(analysis)} was {Longest(analysis)}";

    public static string Longest(RunAnalysis analysis) => Units.Micros(LongestMicros(analysis));

    public static string Where(RunAnalysis analysis)
    {
        string noun = analysis.Faults.All(fault => fault.Kind == FaultKinds.Kill.Name) ? "kill" : "fault";
        return $"at the {noun}{(analysis.Faults.Count > 1 ? "s" : "")}";
    }

    public static string Doubt(RunAnalysis analysis) => NoiseText.Doubt(analysis.AreFaultsDisturbed);

    /// <summary>A fault's outages can show an unmeasured stall, but their absence cannot rule one out.</summary>
    public static string OfFault(FaultMetrics? fault, bool isRead)
    {
        long? measured = isRead ? fault?.ReadStallNs : fault?.WriteStallNs;
        long? ofOutages = isRead ? fault?.UnavailableReadNs : fault?.UnavailableWriteNs;
        return Units.Nanos(measured ?? (ofOutages > 0 ? ofOutages : null));
    }

    /// <summary>Formats the longest read stall and the longest write stall, such as "reads 35 ms".</summary>
    public static IEnumerable<string> ByKind(RunAnalysis analysis)
    {
        (string Kind, long? Own, long? Other)[] kinds =
        [
            ("reads", analysis.ReadStallNs, analysis.WriteStallNs),
            ("writes", analysis.WriteStallNs, analysis.ReadStallNs),
        ];
        foreach ((string kind, long? own, long? other) in kinds)
        {
            if (own is long known)
            {
                yield return $"{kind} {Units.Nanos(known)}";
            }
            else if (analysis.StallNs is long longest && longest > other)
            {
                // This kind missed one fault, but had the longest wait at another, which the headline gives.
                yield return $"{kind} at least {Units.Nanos(longest)}";
            }
        }
    }

    /// <summary>The run's slowest operation will not do, because it may have come at any time.</summary>
    private static double? LongestMicros(RunAnalysis analysis)
    {
        // A fault that leaves its node running, such as a slow link, can delay operations for as long as it lasts.
        IEnumerable<double?> whileActive =
            from fault in analysis.Faults
            where FaultKinds.Find(fault.Kind)?.EndsNode != true
            from series in new[] { analysis.Reads, analysis.Writes }
            from window in series.Seconds.Index()
            where window.Item >= Math.Max(0, fault.Start) && window.Item < fault.End
            select Units.Finite(series.MaxUs[window.Index]);
        return whileActive.Append(analysis.StallNs / 1e3).Max();
    }
}
