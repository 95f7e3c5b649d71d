namespace Testbed.Results;

/// <summary>An interval on a run's clock, in nanoseconds.</summary>
public readonly record struct Period(long From, long Until)
{
    public long Length => Until - From;

    public static Period Of(Outage outage) => new(outage.StartNs, outage.EndNs);

    public static Period Of(SideOutage outage) => new(outage.StartNs, outage.EndNs);

    /// <summary>Returns disjoint periods, in order, that cover the same times.</summary>
    public static List<Period> Union(IEnumerable<Period> periods)
    {
        List<Period> union = [];
        foreach (var period in periods.OrderBy(period => period.From))
        {
            period.AppendTo(union);
        }

        return union;
    }

    /// <summary>Appends this period, or extends the last one if the two touch.</summary>
    public void AppendTo(List<Period> periods)
    {
        if (periods is [.., var last] && Within(last).Length >= 0)
        {
            periods[^1] = new Period(Math.Min(last.From, From), Math.Max(last.Until, Until));
        }
        else
        {
            periods.Add(this);
        }
    }

    /// <summary>Returns the intersection, whose length is negative if the periods are apart.</summary>
    public Period Within(Period other) => new(Math.Max(From, other.From), Math.Min(Until, other.Until));

    /// <summary>Returns those of the disjoint, ordered periods that overlap this one.</summary>
    public IEnumerable<Period> Among(List<Period> ordered)
    {
        var first = ~ordered.BinarySearch(this, ByEnd);
        for (var i = first; i < ordered.Count && ordered[i].From < Until; i++)
        {
            yield return ordered[i];
        }
    }

    /// <summary>Returns how much of this period the disjoint, ordered periods cover.</summary>
    public long CoveredBy(List<Period> ordered) => Among(ordered).Select(Within).Sum(part => part.Length);

    private static Comparer<Period> ByEnd { get; } =
        Comparer<Period>.Create((each, sought) => each.Until <= sought.From ? -1 : 1);
}
