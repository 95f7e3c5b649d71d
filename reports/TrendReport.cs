using System.Globalization;
using Testbed.Judging;
using Testbed.Reports.Documents;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>
/// Maintains a CSV file that tracks metrics across commits, and detects change points in it. Apache Otava can also read
/// the file.
/// </summary>
public static class TrendReport
{
    /// <summary>The limit of a file's size, which is enough for 30,000 runs.</summary>
    private const int MaxMebibytes = 16;

    /// <summary>
    /// Inserts a run in chronological order and returns a status line. Invalid and duplicate runs are skipped.
    /// Throws <see cref="ResultsException"/> if the run's setup differs from the file's, or if rewriting the file would
    /// drop an unknown column.
    /// </summary>
    public static string Add(string file, string runDirectory, string? commit = null)
    {
        RunData run = RunData.Load(runDirectory);
        RunAnalysis analysis = new(run);

        // A run that misses a limit has valid metrics. Without it, a trend would hide the very change that it is for.
        RunStatus status = run.Summary.ExitCode == VerdictTable.MissedExitCode
            ? RunStatus.Of(run.Summary with { ExitCode = 0 }) : analysis.Status;
        if (status.Look != Look.Good)
        {
            return $"not added: {run.Manifest.RunId} is {status.Word}, so its metrics are not valid";
        }

        TrendRow row = Row(analysis, commit);
        using IDisposable turn = FileLock.Take(file);
        List<TrendRow> rows = Read(file);
        if (rows.Any(r => r.Run == row.Run))
        {
            return $"not added: {row.Run} is already in {file}";
        }

        if (TrendSetup.Conflict([row.Setup, .. rows.Select(r => r.Setup)]) is var (added, other))
        {
            throw new ResultsException(
                $"{file} tracks runs with {other}, but {row.Run} has {added}; choose another file with --file");
        }

        if (CsvRows.Columns(file).FirstOrDefault(c => !IsKnown(c)) is { } column)
        {
            throw new ResultsException(
                $"cannot update {file}: its unknown column '{column}' would be lost; move that column to another file");
        }

        int place = rows.FindLastIndex(r => !(TimeOf(r) > TimeOf(row))) + 1;
        rows.Insert(place, row);
        CsvRows.Write(file, rows);
        return $"added {row.Run} to {file}, which now has {Units.Count(rows.Count, "run")}"
            + (SuccessRule.Failures(analysis.Total) is { } failures ? $"; {failures}" : "")
            + (new TrendMachines(rows).At(row) is { } move ? $"; the machine changed {move}" : "") + Doubt(rows);
    }

    public static string Check(string file)
    {
        List<TrendRow> rows = Read(file);
        if (rows.Count == 0)
        {
            throw new ResultsException($"no runs are recorded in {file}; add one with: harness trend add");
        }

        if (TrendSetup.Conflict(rows.Select(r => r.Setup)) is var (one, other))
        {
            throw new ResultsException($"{file} mixes runs with {one} and {other}; keep them in separate files");
        }

        string setup = TrendSetup.Fullest(rows.Select(r => TrendSetup.Parse(r.Setup))).Shown;
        List<TrendRow> recent = [.. rows.TakeLast(ChangePoints.Max)];
        string part = recent.Count < rows.Count ? $"the last {recent.Count} of " : "";
        string runs = part + Units.Count(rows.Count, "run");
        TrendMachines machines = new(recent);
        var table = Table.Of(
            from metric in TrendRow.Metrics
            let known = recent.FindAll(r => Units.Finite(metric.Of(r)) is not null)
            from change in ChangePoints.Find([.. known.Select(r => metric.Of(r)!.Value)])
            select (metric.Column, First: known[change.Index], change.Before, change.After))
            .Text("metric", c => c.Column).Text("run", c => c.First.Run)
                .Text("commit", c => Short(c.First.Commit))
            .Number("before", c => Units.Three(c.Before)).Number("after", c => Units.Three(c.After))
            .Number("change", c => Units.Times(c.After / c.Before))
            .Text("the machine changed too", c => machines.Near(c.First));
        string answer = table.RowCount == 0
            ? $"no change in {runs} of '{setup}'"
                + (rows.Count < ChangePoints.Enough
                    ? $"; with fewer than {ChangePoints.Enough} runs, even a clear change can be missed" : "")
            : $"{Units.Count(table.RowCount, "change")} in {runs} of '{setup}', each starting at the run shown";
        Document document = new("Trend", answer + Doubt(recent))
        {
            Remarks = [.. machines.Remarks, .. Gaps(recent)], Blocks = [table],
        };
        return PlainWriter.Write(document, TableLayout.Unlimited);
    }

    /// <summary>Names the cells without a number, except in columns that the workload leaves empty.</summary>
    private static IEnumerable<string> Gaps(List<TrendRow> rows) =>
        from metric in TrendRow.Metrics
        where rows.Exists(r => metric.Of(r) is not null)
        let gaps = rows.FindAll(r => Units.Finite(metric.Of(r)) is null)
        where gaps.Count > 0
        select $"not used: {metric.Column} has no finite number in {gaps[0].Run}"
            + (gaps.Count > 1 ? $" and {Units.Count(gaps.Count - 1, "later run")}" : "");

    /// <summary>Returns clauses on the rows whose setup may differ from the rest, or nothing.</summary>
    private static string Doubt(List<TrendRow> rows)
    {
        List<TrendSetup> setups = rows.ConvertAll(r => TrendSetup.Parse(r.Setup));
        string doubt = "";
        int unknown = setups.Count(setup => setup.LacksDurability);
        if (unknown > 0 && unknown < rows.Count)
        {
            doubt += $"; the server's durability was not recorded for {Units.Count(unknown, "run")}, and may have differed";
        }

        int partial = setups.Count(setup => setup.Rest is null);
        if (partial > 0 && rows.Count > 1)
        {
            doubt += $"; an earlier release recorded only part of the setup of {Units.Count(partial, "run")}, so "
                + "settings such as fieldlength or --kill-role may have differed";
        }

        return doubt;
    }

    /// <summary>
    /// Reads the rows in chronological order, in case a spreadsheet has re-sorted them. Keeps the file order if any
    /// timestamp has an unrecognized format.
    /// </summary>
    private static List<TrendRow> Read(string file)
    {
        List<TrendRow> rows = [.. CsvRows.Read<TrendRow>(file, MaxMebibytes)];
        return rows.TrueForAll(r => TimeOf(r) is not null) ? [.. rows.OrderBy(r => TimeOf(r))] : rows;
    }

    /// <summary>
    /// Parses a row's timestamp. Returns null unless it begins with the year, because day and month are ambiguous in
    /// other formats.
    /// </summary>
    private static DateTimeOffset? TimeOf(TrendRow row) =>
        row.Time is [_, _, _, _, '-', ..] && DateTimeOffset.TryParse(
            row.Time, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset time)
            ? time : null;

    private static bool IsKnown(string column) => string.IsNullOrWhiteSpace(column)
        || TrendRow.Metrics.Select(metric => metric.Column).Concat(["time", "commit", "run", "setup", "machine"])
            .Contains(column.Trim(), StringComparer.OrdinalIgnoreCase);

    private static TrendRow Row(RunAnalysis analysis, string? commit)
    {
        Manifest m = analysis.Run.Manifest;

        // Record an infinite latency as the timeout, its lower bound. An empty cell would hide the problem.
        double timeoutMicros = long.TryParse(
            m.Options.GetValueOrDefault("timeout_ns"), CultureInfo.InvariantCulture, out long nanos)
                ? nanos / 1e3 : 1e6;
        IReadOnlyList<Metric> metrics = Metrics.For([analysis]);
        string setup = TrendSetup.Of(analysis.Run).Cell;
        TrendRow row = TrendRow.Create(m.StartedUtc, commit ?? CommitOf(m), m.RunId, setup, ValueOf);
        return row with { Machine = TrendMachines.CellOf(m) };

        double? ValueOf(string column)
        {
            Metric? metric = metrics.FirstOrDefault(each => each.Names.Contains(FailRule.NameOf(column)));
            double? value = metric?.Value(analysis);
            return value is double.PositiveInfinity ? timeoutMicros : value;
        }
    }

    /// <summary>
    /// Returns the store's commit, or else its version. An external store never falls back to the harness's commit.
    /// </summary>
    private static string CommitOf(Manifest m) =>
        m.KnownNodeSource ?? (m.SystemFacts.HidesStored ? m.StoreCommit ?? RunWords.Version(m) ?? "" : m.Commit);

    private static string Short(string commit) =>
        commit.Split('.')[0].Length == 40 ? commit[..7] + commit[40..] : commit;
}
