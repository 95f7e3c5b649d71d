using System.Text.RegularExpressions;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>What a hunt found, what it tried and what it could not.</summary>
public static class HuntReport
{
    /// <summary>Writes <c>summary.txt</c>; returns the same for a screen with so many columns.</summary>
    public static string Write(HuntResult hunt, string directory, int width)
    {
        ArgumentNullException.ThrowIfNull(hunt);
        Directory.CreateDirectory(directory);
        Document.WriteFile(directory, "summary.txt", PlainWriter.Write(Of(hunt), TableLayout.Unlimited));
        return PlainWriter.Write(Of(hunt), width);
    }

    /// <summary>Those that are refused for one reason share a line.</summary>
    public static IEnumerable<string> NotGiven(IEnumerable<(string Name, string Why)> refused) => refused
        .GroupBy(each => Regex.Replace(each.Why, $"^(?:workload)?{Regex.Escape(each.Name.Split(' ')[^1])} ", "it "), each => each.Name)
        .Select(alike => $"{string.Join(", ", alike)}: {alike.Key}");

    private static Document Of(HuntResult hunt)
    {
        List<HuntRow> counted = [.. hunt.Runs.Where(run => run.Counts)];
        List<HuntRow> others = [.. hunt.Runs.Where(run => !run.Counts)];
        List<HuntRow> weak = counted.FindAll(run => run.Verdict == VerdictKind.Found);
        string runs = $"{Units.Count(counted.Count, "run")} of "
            + $"{Units.Count(counted.Sum(run => run.Operations), "operation")} in {Time(hunt.Took)}";
        (string word, string answer) = hunt.Finding is { } finding ? ("FINDING", FindingReport.Sentence(finding))
            : hunt.IsInterrupted ? ("INTERRUPTED", $"{hunt.Store} broke no promise and did not crash until then")
            : counted.Count == 0 ? ("VOID", $"no run of {hunt.Store} proved anything")
            : ("NO FINDING", $"{hunt.Store} broke no promise and did not crash");
        return new Document("", answer)
        {
            Word = word, NeedsWord = true,
            Blocks =
            [
                .. hunt.Finding is null ? [] : FindingReport.Brief(hunt.Finding),
                new LabelledList(
                    new Labelled("tried", $"{runs}; seed {hunt.Seed}"),
                    Counts("clusters", counted.Select(run => run.Cluster)),
                    Counts("workloads", counted.Select(run => run.Workload)),
                    Counts("clients", counted.Select(run => run.Clients)),
                    Counts("faults", counted.SelectMany(run => run.Faults)),
                    new Labelled("anomalies", weak.Count == 0 ? [] :
                        [$"{Units.Count(weak.Count, "run")} had some that break no promise, such as: {weak[0].Said}"]),
                    new Labelled("no proof", others.Count == 0 ? [] :
                    [
                        $"{Units.Count(others.Count, "run")} proved nothing, and did not count",
                        .. others.Where(run => run.KeptAt is not null).Select(run => $"{run.Said} ({run.KeptAt})"),
                    ]),
                    new Labelled("not given", [.. NotGiven(hunt.Refused)])),
            ],
        };
    }

    internal static string Time(TimeSpan time) => time.TotalMinutes < 2
        ? $"{Units.Count((long)time.TotalSeconds)} s" : $"{Units.Count((long)time.TotalMinutes)} min";

    /// <summary>Each with the number of runs that had it.</summary>
    private static Labelled Counts(string label, IEnumerable<string> names) => new(label,
        string.Join(", ", names.CountBy(name => name).Select(each => $"{each.Key} ({Units.Count(each.Value)})"))
            is { Length: > 0 } line ? [line] : []);
}
