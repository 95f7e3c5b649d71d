using System.Globalization;
using Testbed.Reports.Charts;
using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Reports.Runs;

/// <summary>The headline's sentences about outages, stalls and the latency around them.</summary>
internal static class OutageMessages
{
    private const string ApartFromFailovers = "apart from the failovers, ";

    public static IEnumerable<RunMessage> Of(RunAnalysis analysis)
    {
        foreach (IGrouping<string, Outage> alike in analysis.OtherOutages.GroupBy(outage => Prefix(outage, analysis)))
        {
            foreach (RunMessage messages in Sentences(alike.Key, [.. alike], analysis))
            {
                yield return messages;
            }
        }

        if (analysis is { Downs.Count: > 0, Series: null, Run.Summary.Stages: null }
            && Latency(analysis.Run.Summary.OutsideOutages ?? []) is { } latency)
        {
            yield return new RunMessage(MessageRank.Aftermath, latency);
        }
    }

    /// <summary>Returns the words that keep a reader from blaming an outage on the run's failovers or faults.</summary>
    private static string Prefix(Outage outage, RunAnalysis analysis)
    {
        if (analysis.FaultOutages.Contains(outage))
        {
            return "";
        }

        if (analysis.OtherOutages.Count < analysis.Outages.Count)
        {
            return ApartFromFailovers;
        }

        return analysis.Faults.Count > 0 ? "apart from the faults, " : "";
    }

    private static IEnumerable<RunMessage> Sentences(string prefix, Outage[] outages, RunAnalysis analysis)
    {
        if (analysis.Downs.Intersect(outages).ToList() is [_, ..] downs)
        {
            string down = downs.All(outage => outage.IsPartial) ? "partly down" : "down";
            string? kind = OnlyKind(downs) ?? (prefix.Length > 0 ? "reads and writes" : null);
            bool wereFailoversDown = analysis.CompletedFailovers.Any(each => !each.IsStall);
            string also = prefix == ApartFromFailovers && wereFailoversDown ? "also " : "";
            string subject = kind is null ? down : $"{kind} were {also}{down}";
            yield return new RunMessage(MessageRank.Outage, ChartNames.Sentence($"{prefix}{subject} {Lengths(downs)}"));
        }

        if (analysis.Stalls.Intersect(outages).ToList() is [_, ..] stalls)
        {
            string some = stalls.All(stall => stall.IsPartial) ? "some " : "";
            string verb = analysis.Downs.Count > 0 ? "also waited" : "waited";
            string text = $"{prefix}{some}{OnlyKind(stalls) ?? "requests"} {verb} {Lengths(stalls)}";
            yield return new RunMessage(MessageRank.Stall, ChartNames.Sentence(text));
        }
    }

    /// <summary>Returns "reads" or "writes" if the outages affected only that kind, and otherwise null.</summary>
    private static string? OnlyKind(IReadOnlyList<Outage> outages)
    {
        if (outages.All(outage => outage.ReadNs == 0))
        {
            return "writes";
        }

        return outages.All(outage => outage.WriteNs == 0) ? "reads" : null;
    }

    private static string Lengths(IReadOnlyList<Outage> outages)
    {
        Outage longest = outages.MaxBy(outage => outage.LengthNs)!;
        string at = $"at {longest.StartUtc.ToString("HH:mm:ss", CultureInfo.InvariantCulture)} UTC";
        if (outages.Count == 1)
        {
            string comma = longest is { HasEnded: true, WasUnderWay: false } ? "" : ",";
            return $"for {OutageText.Length(longest)}{comma} {at}";
        }

        string times = outages.Count == 2 ? "twice" : $"{Units.Count(outages.Count)} times";
        return $"{times}, for {Units.Nanos(outages.Sum(outage => outage.LengthNs))} in all; "
            + $"the longest was {OutageText.Length(longest)}, {at}";
    }

    /// <summary>
    /// Gives the p99 of one operation type before the first outage and after the last. It prefers a type that has both
    /// figures, and among those the one that ended slowest.
    /// </summary>
    private static string? Latency(IReadOnlyList<CalmLatency> rows)
    {
        var chosen = rows.Where(row => row is { When: CalmLatency.Before or CalmLatency.After, P99Us: not null })
            .GroupBy(row => row.Operation).MaxBy(halves => (halves.Count(), halves.Last().P99Us));
        if (chosen is null)
        {
            return null;
        }

        string figures = string.Join(" and ", chosen.Select(row => $"{Units.Micros(row.P99Us)} {row.When}"));
        return $"The p99 of {OperationWords.Plural(chosen.Key)} was {figures}" + (chosen.Count() == 1 ? " the downtime" : "");
    }
}
