using System.Text.RegularExpressions;
using Testbed.Reports.Documents;
using Testbed.Results;

namespace Testbed.Reports.Hunts;

/// <summary>Renders the summary of a hunt: its findings, its coverage and the skipped tests.</summary>
public static class HuntReport
{
    /// <summary>Writes <c>summary.txt</c>, and returns the same text wrapped to the given terminal width.</summary>
    public static string Write(HuntResult hunt, string directory, int width)
    {
        ArgumentNullException.ThrowIfNull(hunt);
        Directory.CreateDirectory(directory);
        Document.WriteFile(directory, "summary.txt", PlainWriter.Write(Of(hunt), TableLayout.Unlimited));
        return PlainWriter.Write(Of(hunt), width);
    }

    /// <summary>Formats the skipped items, with one line per reason.</summary>
    public static IEnumerable<string> NotGiven(IEnumerable<(string Name, string Why)> refused) => refused
        .GroupBy(each => Regex.Replace(each.Why, $"^(?:workload)?{Regex.Escape(each.Name.Split(' ')[^1])} ", "it "), each => each.Name)
        .Select(alike => $"{string.Join(", ", alike)}: {alike.Key}");

    private static Document Of(HuntResult hunt)
    {
        IReadOnlyList<HuntRow> counted = hunt.Counted;
        string runs = $"{Units.Count(counted.Count, "run")} and "
            + $"{Units.Count(counted.Sum(run => run.Operations), "operation")} in {Time(hunt.Took)}";
        bool showsCoverage = !hunt.EndedAtFinding && counted.Count > 0;
        return new Document("", Answer(hunt))
        {
            Word = WordOf(hunt.Outcome),
            NeedsWord = true,
            Blocks =
            [
                .. hunt.EndedAtFinding ? FindingReport.Brief(hunt.In(FindingState.New)[0].Finding) : [],
                new LabelledList(
                [
                    new Labelled("findings", hunt.EndedAtFinding ? [] : Listed(hunt, FindingState.New)),
                    new Labelled("known",
                        [.. Listed(hunt, FindingState.Known), .. hunt.KnownButNotSeen.Select(name => name + " was not seen")]),
                    new Labelled("store", showsCoverage && counted[0].Version is { } version ? [version] : []),
                    new Labelled("tried", $"{runs}; seed {hunt.Seed}"),
                    new Labelled("battery", [.. hunt.Battery.Select(Describe)]),
                    Counts("clusters", counted.Select(run => run.Cluster)),
                    Counts("workloads", counted.Select(run => run.Workload)),
                    Counts("clients", counted.Select(run => run.Clients)),
                    Counts("faults", counted.SelectMany(run => run.Faults.Distinct())),
                    Counts("actions", counted.SelectMany(run => run.Actions.Distinct())),
                    Counts("settings", counted.SelectMany(run => run.Settings).Order(StringComparer.Ordinal)),
                    .. showsCoverage ? HuntCoverage.Of(hunt) : [],
                    WithCause("anomalies", "had anomalies that break no promise", CauseKind.AllowedAnomaly, counted),
                    WithCause("stops", "had a node stop for an allowed reason", CauseKind.AllowedStop, counted),
                    WithCause("unjudged", "could not check every promise", CauseKind.PartlyJudged, counted),
                    new Labelled("in logs", [.. Kept(hunt.Alarms)]),
                    WithCause("bypassed", "had link faults that were ineffective", CauseKind.FaultNotAsPlanned, counted),
                    new Labelled("in doubt", Listed(hunt, FindingState.Unconfirmed)),
                    Runs("uncounted", "had no conclusive result", hunt.Uncounted),
                    new Labelled("skipped", [.. NotGiven(hunt.Refused)]),
                    new Labelled("next", hunt.EndedAtFinding
                        ? [$"to continue past this finding, add --keep-going or --known {hunt.In(FindingState.New)[0].Finding.Name}"] : []),
                ]),
            ],
        };
    }

    private static string WordOf(HuntOutcome outcome) => outcome switch
    {
        HuntOutcome.Finding => "FINDING",
        HuntOutcome.NoFinding => "NO FINDING",
        HuntOutcome.Interrupted => "INTERRUPTED",
        _ => "VOID",
    };

    private static string Describe(BatteryResult test)
    {
        string state = test.State switch
        {
            BatteryState.Passed => "passed",
            BatteryState.Failed => "failed",
            BatteryState.Skipped => "not tested",
            _ => "not finished",
        };
        return $"{test.Name}: {state}" + (test.Remark is { } remark ? $" ({TableLayout.Printable(remark)})" : "");
    }

    private static string[] Listed(HuntResult hunt, FindingState state) =>
    [
        .. hunt.In(state).Select(each => $"{each.Finding.Name} in {Units.Count(each.Runs, "run")}{RepeatsOf(each)}: "
            + $"{FindingReport.WhatFailed(each.Finding)} ({each.DirectoryPath})"),
    ];

    private static string RepeatsOf(ListedFinding listed)
    {
        Recurrence recurrence = listed.Finding.Recurrence;
        return listed.State switch
        {
            FindingState.Known => "",
            FindingState.Unconfirmed when recurrence.OfFirst.Shown > 0 =>
                $", {FindingReport.HowOften(recurrence)}, but the machine was busy with other programs",
            _ => ", " + FindingReport.HowOften(recurrence),
        };
    }

    private static string Answer(HuntResult hunt) => hunt.Outcome switch
    {
        HuntOutcome.Finding when hunt.In(FindingState.New) is [var only] => FindingReport.Sentence(only.Finding),
        HuntOutcome.Finding => $"{hunt.Store} has {hunt.In(FindingState.New).Count} distinct findings: "
            + string.Join(", ", hunt.In(FindingState.New).Select(each => each.Finding.Name)),
        HuntOutcome.NotRepeated => $"{hunt.Store} failed in a run, and no time was left to repeat it; raise --shrink-time",
        HuntOutcome.RunCutOff => $"a run of {hunt.Store} had not ended at the hunt's deadline; raise --shrink-time",
        HuntOutcome.NoRunCounted => $"no run of {hunt.Store} was conclusive",
        HuntOutcome.NoFaultTested => $"{hunt.Store} was not tested under any fault; " + hunt switch
        {
            { Choices.Faults: [] } => "no fault could be injected in the trial run",
            { Uncounted: [] } => "raise --budget",
            _ => "see the inconclusive runs",
        },
        HuntOutcome.BatteryUnfinished => $"{hunt.Store} did not finish the battery of basic tests; {BatteryAdvice(hunt)}",
        _ => Passed(hunt),
    };

    private static string BatteryAdvice(HuntResult hunt)
    {
        IEnumerable<BatteryResult> unfinished = hunt.Battery.Where(test => test.State == BatteryState.Unfinished);
        if (unfinished.FirstOrDefault(test => test.Remark is not null) is { } hindered)
        {
            return $"a {hindered.Name} could not be injected, so remove the cause below or --skip that fault";
        }

        return hunt.Uncounted.Count > 0 ? "raise --budget, and see the inconclusive runs" : "raise --budget";
    }

    private static string Passed(HuntResult hunt)
    {
        List<string> clauses = [];
        int unconfirmed = hunt.In(FindingState.Unconfirmed).Count;
        if (hunt.Uncounted.Count > hunt.Counted.Count)
        {
            int all = hunt.Counted.Count + hunt.Uncounted.Count;
            clauses.Add($"coverage is low because {hunt.Uncounted.Count} of {all} runs were inconclusive");
        }

        string runs = Units.Count(hunt.Counted.Count, "run");
        clauses.Add(hunt.In(FindingState.Known) is [_, ..] known
            ? $"{hunt.Store} showed only {Units.Count(known.Count, "known finding")} in {runs}"
            : $"{hunt.Store} broke no promise and did not crash in {runs}");
        if (hunt.Choices.Faults.Count == 0)
        {
            clauses.Add("no fault could be injected");
        }

        if (unconfirmed > 0)
        {
            clauses.Add($"{Units.Count(unconfirmed, "failure")} in other runs could not be confirmed");
        }

        if (hunt.TrialFailure is { } failure)
        {
            clauses.Add(failure);
        }

        if (hunt.Alarms.Count > 0)
        {
            clauses.Add("its logs show a panic or a failed assertion");
        }

        return string.Join("; ", clauses);
    }

    private static Labelled WithCause(string label, string what, CauseKind kind, IReadOnlyList<HuntRow> runs)
    {
        List<Cause> causes = [.. runs.SelectMany(run => run.Causes.Where(cause => cause.Kind == kind).Take(1))];
        return new Labelled(
            label, causes.Count == 0 ? [] : [$"{Units.Count(causes.Count, "run")} {what}, such as: {causes[0].Detail}"]);
    }

    private static Labelled Runs(string label, string what, IReadOnlyList<KeptRun> runs) =>
        new(label, runs.Count == 0 ? [] : [$"{Units.Count(runs.Count, "run")} {what}", .. Kept(runs)]);

    private static IEnumerable<string> Kept(IEnumerable<KeptRun> runs) =>
        runs.Where(run => run.DirectoryPath is not null).Select(run => $"{run.Text} ({run.DirectoryPath})");

    internal static string Time(TimeSpan time) => time.TotalMinutes < 2
        ? $"{Units.Count((long)time.TotalSeconds)} s" : $"{Units.Count((long)time.TotalMinutes)} min";

    /// <summary>Lists each name with the number of runs that used it.</summary>
    private static Labelled Counts(string label, IEnumerable<string> names) => new(label,
        string.Join(", ", names.CountBy(name => name).Select(each => $"{each.Key} ({Units.Count(each.Value)})"))
            is { Length: > 0 } line ? [line] : []);
}
