using Testbed.Reports.Documents;

namespace Testbed.Reports.Hunts;

/// <summary>Reports which scenarios a hunt's conclusive runs covered, and which they missed.</summary>
internal static class HuntCoverage
{
    private const int MaxEvents = 12;

    public static Labelled[] Of(HuntResult hunt)
    {
        IReadOnlyList<HuntRow> runs = hunt.Counted;
        List<string> reached = [];
        List<string> never = [];
        double perMinute = runs.Sum(run => run.Faults.Count) / hunt.Took.TotalMinutes;
        Tally("fault", run => run.Faults.Count, perMinute >= 1 ? $" ({Units.Count((long)perMinute)} a minute)" : "");
        Tally("restart", run => run.Restarts);
        if (runs.Any(run => run.LeaderChanges is not null))
        {
            Tally("primary change", run => run.LeaderChanges ?? 0);
        }

        if (runs.Sum(run => run.KillsWithoutSuccessor) is > 0 and int kills)
        {
            never.Add($"a successor after {Units.Count(kills, "kill")} of the primary");
        }

        // Most stores do not report snapshots, so a count of zero is meaningless.
        if (runs.Any(run => run.SnapshotsInstalled > 0))
        {
            Tally("installed snapshot", run => run.SnapshotsInstalled);
        }

        Tally("write", run => run.UnknownWrites, " with unknown outcome");
        Tally("fault", run => run.OverlappingFaults, " overlapping another kind of fault");

        List<(string Event, bool Came)> waits = [.. runs.SelectMany(run => run.Waits)];
        List<KeyValuePair<string, int>> hit =
            [.. waits.Where(wait => wait.Came).CountBy(wait => wait.Event).OrderByDescending(each => each.Value)];
        IEnumerable<string> missed = waits.Select(wait => wait.Event).Except(hit.Select(each => each.Key));

        HuntChoices choices = hunt.Choices;
        List<HuntPair> pairs = [.. runs.SelectMany(run => run.Pairs)];
        return
        [
            new Labelled("pairs", [.. Tried(pairs)]),
            new Labelled("learned", Line("", Facts(hunt.Learned))),
            new Labelled("reached", Line("", reached)),
            new Labelled("at events", Line("", Few(hit.Select(each => $"{each.Key} ({Units.Count(each.Value)})")))),
            new Labelled("never", [.. Line("", never), .. Line("a fault at: ", Few(missed))]),
            new Labelled("untested",
            [
                .. Line("faults: ", choices.Faults.Except(runs.SelectMany(run => run.Faults))),
                .. Untried(choices.Pairs, pairs),
                .. Line("actions: ", choices.Actions.Except(runs.SelectMany(run => run.Actions))),
                .. Line("settings: ", choices.Settings.Except(runs.SelectMany(run => run.Settings))),
                .. Line("workloads: ", choices.Workloads.Except(runs.Select(run => run.Workload))),
                .. Line("clients: ", choices.Clients.Except(runs.Select(run => run.Clients))),
                .. Line("clusters: ", choices.Clusters.Except(runs.Select(run => run.Cluster))),
            ]),
        ];

        void Tally(string noun, Func<HuntRow, long> countOf, string qualifier = "")
        {
            long count = runs.Sum(countOf);
            if (count > 0)
            {
                reached.Add(Units.Count(count, noun) + qualifier);
            }
            else
            {
                never.Add($"a {noun}{qualifier}");
            }
        }
    }

    /// <summary>Lists the pairs in one line per first fault, with the number of repetitions of each timing.</summary>
    private static IEnumerable<string> Tried(List<HuntPair> pairs) =>
        from first in pairs.GroupBy(pair => pair.First)
        let seconds = first.GroupBy(pair => pair.Second, (second, all) =>
            $"{second} ({string.Join(", ", all.CountBy(Timing).Select(each => $"{Units.Count(each.Value)} {each.Key}"))})")
        select $"{first.Key} then {string.Join(", ", seconds)}";

    private static string Timing(HuntPair pair) => pair.Overlaps ? "overlapping" : "in sequence";

    /// <summary>Lists the pairs that were not tried. A fault that began no tried pair is named only once.</summary>
    private static IEnumerable<string> Untried(IReadOnlyList<HuntPair> possible, List<HuntPair> tried)
    {
        HashSet<string> begun = [.. tried.Select(pair => pair.First)];
        IEnumerable<string> named =
            from first in possible.Except(tried).GroupBy(pair => pair.First)
            where begun.Contains(first.Key)
            select $"pairs: {first.Key} then {string.Join(", ", first.GroupBy(pair => pair.Second).Select(Name))}";
        return named.Concat(Line("pairs that begin with: ", possible.Select(pair => pair.First).Except(begun)));

        // If one timing was tried, name the other.
        string Name(IGrouping<string, HuntPair> left) =>
            left.Any(pair => tried.Contains(pair with { Overlaps = !pair.Overlaps }))
                ? $"{left.Key} ({Timing(left.First())})" : left.Key;
    }

    private static IEnumerable<string> Facts(Learned learned)
    {
        if (learned.Goodput is double goodput)
        {
            yield return $"the store sustains {Units.Rate(goodput)}";
        }

        if (learned.FailoverNanos is long failover)
        {
            yield return $"a failover takes {Units.Nanos(failover)}";
        }

        if (learned.RestartNanos is long restart)
        {
            yield return $"a restart takes {Units.Nanos(restart)}";
        }

        yield return $"{Units.Count(learned.LogLines, "kind")} of log lines";
        yield return $"{Units.Count(learned.FileEvents, "kind")} of file events";
    }

    /// <summary>Shortens a list of events, and sanitizes them because they contain text from the store.</summary>
    private static List<string> Few(IEnumerable<string> events)
    {
        List<string> all = [.. events.Select(TableLayout.Printable)];
        return all.Count <= MaxEvents ? all : [.. all.Take(MaxEvents), $"and {Units.Count(all.Count - MaxEvents)} more"];
    }

    /// <summary>Joins the items into a single line. Returns an empty array if there are no items.</summary>
    private static string[] Line(string prefix, IEnumerable<string> items) =>
        string.Join(", ", items) is { Length: > 0 } text ? [prefix + text] : [];
}
