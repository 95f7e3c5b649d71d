using System.Globalization;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>The headline's sentences about outages, stalls and the latency around them.</summary>
internal static class OutageNews
{
    private const string ApartFromFailovers = "apart from the failovers, ";

    public static IEnumerable<News> Of(Findings findings)
    {
        foreach (IGrouping<string, Outage> alike in findings.OtherOutages.GroupBy(outage => Prefix(outage, findings)))
        {
            foreach (News news in Sentences(alike.Key, [.. alike], findings))
            {
                yield return news;
            }
        }

        if (findings is { Downs.Count: > 0, Series: null, Run.Summary.Stages: null }
            && Latency(findings.Run.Summary.OutsideOutages ?? []) is { } latency)
        {
            yield return new News(NewsRank.Aftermath, latency);
        }
    }

    /// <summary>Returns the words that keep a reader from blaming an outage on the run's failovers or faults.</summary>
    private static string Prefix(Outage outage, Findings findings)
    {
        if (findings.FaultOutages.Contains(outage))
        {
            return "";
        }

        if (findings.OtherOutages.Count < findings.Outages.Count)
        {
            return ApartFromFailovers;
        }

        return findings.Faults.Count > 0 ? "apart from the faults, " : "";
    }

    private static IEnumerable<News> Sentences(string prefix, Outage[] outages, Findings findings)
    {
        if (findings.Downs.Intersect(outages).ToList() is [_, ..] downs)
        {
            string down = downs.All(outage => outage.IsPartial) ? "partly down" : "down";
            string? kind = OnlyKind(downs) ?? (prefix.Length > 0 ? "reads and writes" : null);
            bool wereFailoversDown = findings.CompletedFailovers.Any(each => !each.IsStall);
            string also = prefix == ApartFromFailovers && wereFailoversDown ? "also " : "";
            string subject = kind is null ? down : $"{kind} were {also}{down}";
            yield return new News(NewsRank.Outage, ChartNames.Sentence($"{prefix}{subject} {Lengths(downs)}"));
        }

        if (findings.Stalls.Intersect(outages).ToList() is [_, ..] stalls)
        {
            string some = stalls.All(stall => stall.IsPartial) ? "some " : "";
            string verb = findings.Downs.Count > 0 ? "also waited" : "waited";
            string text = $"{prefix}{some}{OnlyKind(stalls) ?? "requests"} {verb} {Lengths(stalls)}";
            yield return new News(NewsRank.Stall, ChartNames.Sentence(text));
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
