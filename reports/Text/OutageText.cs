using System.Globalization;
using Testbed.Results;

namespace Testbed.Reports.Text;

/// <summary>Describes outages, both during a run and in its reports.</summary>
public static class OutageText
{
    /// <summary>A length is reported with its bounds if they differ by more than this share of it.</summary>
    private const double NotableDoubt = 0.1;

    /// <param name="originNanos">The start of the measurement.</param>
    /// <param name="faults">The faults that may have caused it.</param>
    /// <param name="isBrief">True to leave out the ids of the nodes that did not answer.</param>
    public static string Sentence(Outage outage, long originNanos, IReadOnlyList<FaultRow> faults, bool isBrief = false)
    {
        List<string> clauses =
        [
            $"{TimeOfDay(outage)} UTC ({Moment(outage, originNanos)}): "
                + $"{Affected(outage)} {State(outage)} for {Length(outage)}{Shorter(outage)}",
        ];
        if (faults.Count > 0)
        {
            clauses.Add("after " + Causes(faults));
        }

        if (outage.Nodes.Count > 0 && !isBrief)
        {
            clauses.Add(string.Join(", ", outage.Nodes) + " not answering");
        }

        clauses.Add(outage.IsStall ? "no operation failed"
            : Units.Count(outage.Failed, "operation") + " failed or got no answer");
        if (outage.LostWrites is long lost and > 0)
        {
            clauses.Add($"at least {Units.Count(lost, "write")} LOST");
        }

        if (outage.LostHereOrLater > 0)
        {
            clauses.Add($"{Units.Count(outage.LostHereOrLater, "write")} LOST, then or at another time");
        }

        bool hasLoss = outage.LostWrites > 0 || outage.LostHereOrLater > 0;
        if (!hasLoss && outage.StaleReads > 0)
        {
            clauses.Add($"{Units.Count(outage.StaleReads, "stale read")} followed, which lost writes could explain");
        }

        return string.Join("; ", clauses);
    }

    public static string Noun(Outage outage) => outage.IsStall ? "wait" : "downtime";

    internal static string State(Outage outage) => outage.IsStall ? "waited" : "were down";

    /// <summary>Returns text such as "longest downtime 1.60 s, of 2; wait 200 ms", or null for none.</summary>
    internal static string? Total(IReadOnlyList<Outage> outages)
    {
        IEnumerable<string> kinds =
            from kind in outages.OrderBy(outage => outage.IsStall).GroupBy(Noun)
            let longest = Length(kind.MaxBy(outage => outage.LengthNs)!)
            select kind.Count() == 1 ? $"{kind.Key} {longest}" : $"longest {kind.Key} {longest}, of {Units.Count(kind.Count())}";
        return outages.Count == 0 ? null : string.Join("; ", kinds);
    }

    internal static string Losses(Outage outage)
    {
        string certain = outage.LostWrites is long lost ? Units.Count(lost) : "not known";
        if (outage is { LostWrites: 0, LostHereOrLater: 0, StaleReads: > 0 })
        {
            return "none for certain";
        }

        return outage.LostHereOrLater == 0 ? certain
            : $"{certain}, and {Units.Count(outage.LostHereOrLater)} here or at another time";
    }

    internal static string TimeOfDay(Outage outage) =>
        outage.StartUtc.ToString("HH:mm:ss.fff", CultureInfo.InvariantCulture);

    /// <summary>Names the kinds of operations that were unavailable for at least half of the outage.</summary>
    internal static string Affected(Outage outage)
    {
        string some = outage.IsPartial ? "some " : "";
        if (outage.ReadNs < outage.WriteNs / 2)
        {
            return some + "writes";
        }

        return some + (outage.WriteNs < outage.ReadNs / 2 ? "reads" : "reads and writes");
    }

    /// <summary>Returns a clause about the kind that <see cref="Affected"/> omits, if it was affected at all.</summary>
    internal static string Shorter(Outage outage)
    {
        long shorter = Math.Min(outage.ReadNs, outage.WriteNs);
        if (shorter == 0 || shorter >= Math.Max(outage.ReadNs, outage.WriteNs) / 2)
        {
            return "";
        }

        return $", and {(shorter == outage.ReadNs ? "reads" : "writes")} for {Units.Nanos(shorter)} of that time";
    }

    internal static string Length(Outage outage)
    {
        string length = Qualified(outage.LengthNs, outage.HiddenNs > 0, IsUncertain(outage));
        if (outage.HiddenNs > 0)
        {
            length += $" (the harness could not observe another {Units.Nanos(outage.HiddenNs)})";
        }
        else if (IsUncertain(outage))
        {
            length += $" ({Bounds(outage)})";
        }

        return length + Ends(outage);
    }

    internal static string Qualified(long nanos, Outage outage) =>
        Qualified(nanos, outage.IsLowerBound, IsUncertain(outage));

    /// <summary>A length that is both a lower bound and an estimate may be too long, so it is not "at least".</summary>
    internal static string Qualified(long? nanos, bool isLowerBound, bool isEstimate)
    {
        string length = Units.Nanos(nanos);
        if (nanos is null)
        {
            return length;
        }

        if (isLowerBound)
        {
            return isEstimate ? $"about {length} or more" : "at least " + length;
        }

        return isEstimate ? "about " + length : length;
    }

    /// <summary>Returns a clause for each end of the load that an outage reaches.</summary>
    internal static string Ends(Outage outage) =>
        (outage.WasUnderWay ? ", from the start of the load" : "") + (outage.HasEnded ? "" : ", until the end of the run");

    /// <summary>Returns the possible lengths for a table, or nothing if the length is exact.</summary>
    internal static string Range(Outage outage)
    {
        if (outage is { HiddenNs: > 0, HasEnded: true })
        {
            return $"{Units.Nanos(outage.LengthNs)} to {Units.Nanos(outage.LengthNs + outage.HiddenNs)}";
        }

        if (IsUncertain(outage) && outage.MaxLengthNs is long max && MinLength(outage) > 0)
        {
            return $"{Units.Nanos(MinLength(outage))} to {Units.Nanos(max)}";
        }

        return IsUncertain(outage) ? Bounds(outage) : "";
    }

    internal static bool IsUncertain(Outage outage)
    {
        long doubt = (outage.MaxLengthNs ?? outage.LengthNs) - MinLength(outage);
        return outage.HiddenNs == 0 && doubt > Math.Max(WindowSeries.WindowNs, NotableDoubt * outage.LengthNs);
    }

    internal static string Causes(IReadOnlyList<FaultRow> faults) =>
        string.Join(", ", faults.Select(fault => $"{fault.Kind} {fault.Node}".TrimEnd()).Distinct());

    private static string Bounds(Outage outage)
    {
        long min = MinLength(outage);
        if (outage.MaxLengthNs is not long max)
        {
            return min == 0 ? "a rough estimate" : $"at least {Units.Nanos(min)}";
        }

        return min == 0 ? $"at most {Units.Nanos(max)}" : $"at least {Units.Nanos(min)}, at most {Units.Nanos(max)}";
    }

    private static long MinLength(Outage outage) =>
        outage.MinLengthNs ?? Math.Max(0, outage.LengthNs - outage.UnobservedNs);

    private static string Moment(Outage outage, long originNanos)
    {
        string distance = Units.Seconds(Math.Abs(outage.StartNs - originNanos) / 1e9);
        return outage.StartNs < originNanos ? $"{distance} before the measurement" : $"at {distance}";
    }
}
