using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Testbed.Checker;
using Testbed.Evaluation;
using Testbed.Harness.Load.Workloads;
using Testbed.Harness.Options;
using Testbed.Harness.Runs.Measurements;
using Testbed.Reports;
using Testbed.Reports.Runs;
using Testbed.Results;
using static Testbed.Evaluation.Units;

namespace Testbed.Harness.Cli.Commands;

/// <summary>
/// <c>check</c>: checks a history of single-key operations or transactions against consistency guarantees.
/// </summary>
internal static class CheckCommand
{
    private static readonly JsonSerializerOptions Json = new()
    {
        WriteIndented = true,
        NewLine = "\n",
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
    };

    public static CliCommand Create(CliContext context)
    {
        var path = new Argument<string>("history")
        {
            HelpName = "RUN|FILE",
            Description =
                "A run (its directory, name or label, or 'latest'), or a history file from any system, as JSON lines,"
                + " EDN or a Jepsen log, optionally gzipped. Use '-' to read standard input.",
        };
        var model = Values.Word(
            "--model", "cas-register",
            "The data model: 'register' (read and write), 'cas-register' (adds compare-and-set), 'kv' (get, put and append"
            + " on strings) or 'list-append' (transactions on lists).", "register", "cas-register", "kv", "list-append");
        var initial = Values.Text(
            "--initial", "VALUE",
            "Initial value of every key. [default: from the file's first line, else absent]");
        var promised = Values.Text(
            "--promises", "LIST",
            Flags.Promises.Help
            + " [default: linearizable, and linearizable-scans unless the run did not promise it; "
            + "for a cache, the run's promises; for transactions, the run's isolation level, "
            + "else strict-serializable]");
        var json = Values.Flag("--json", "Prints the verdict as JSON.");
        var timeline = Values.Text(
            "--timeline", "FILE.html", "Writes the counterexamples to an HTML file, as timelines or dependency cycles.");
        return new CliCommand(
            "check",
            "Checks a history for linearizability, weaker guarantees or transaction isolation. Exits with 0 if the verdict is 'valid' or 'found', 2 if 'invalid' and 3 if 'undecided'.",
            "harness check latest", "harness check history.jsonl --model kv --json",
            "harness check history.edn", "harness check latest --promises \"staleness <= 500ms, no-lost-writes\"",
            "harness check history.edn --model list-append --promises snapshot-isolation",
            "harness check history.jsonl --timeline counterexamples.html")
        {
            MostUsed =
            [
                ("--model kv", "The data model, such as register, kv or list-append."),
                ("--promises LIST", "Guarantees to check, such as no-lost-writes."),
                ("--timeline FILE.html", "Draws the counterexamples."),
                ("--json", "Prints the verdict as JSON."),
            ],
        }
            .With(path).With(model, initial, promised, timeline, json).Does((parse, cancel) =>
            {
                var reading = new HistoryReading
                {
                    Model = parse.GetValue(model) switch
                    {
                        "register" => HistoryModel.Register,
                        "kv" => HistoryModel.Kv,
                        "list-append" => HistoryModel.ListAppend,
                        _ => HistoryModel.CasRegister,
                    },
                    Initial = parse.GetValue(initial),
                    Cancel = cancel,
                };
                var named = parse.GetValue(promised) is { } list ? (Promises)Flags.Promises.Read(list, "") : null;
                var (check, summary) = Run(context, parse.GetRequiredValue(path), reading, named);
                var promises = named ?? DefaultPromises(check, summary);
                var scope = new PromiseScope
                {
                    ArePromisesRequested = true, FinalReadFromNanos = summary?.ReadBack?.FromNs,
                };
                var judged = new PromiseCheck(check, promises, summary?.Replicas,
                    summary is null ? null : PromiseCheck.WhyNotReadBack(summary.ReadBack), scope);
                var causes = VerdictTable.Sorted(PromiseCauses.Of(judged, "the store"));
                var verdict = VerdictTable.VerdictOf(causes);
                if (parse.GetValue(json))
                {
                    context.Out.WriteLine(JsonSerializer.Serialize(
                        check.ToFile() with { Verdict = verdict, Causes = causes, Promises = judged.Findings }, Json));
                }
                else if (check.Isolation is { } isolation)
                {
                    Write(context, check, verdict, judged, isolation);
                }
                else
                {
                    Write(context, check, verdict, judged);
                }

                // Write the HTML timeline last, so that the verdict is printed even if the file cannot be written.
                if (parse.GetValue(timeline) is { } page)
                {
                    Draw(judged, verdict, parse.GetRequiredValue(path), Path.GetFullPath(page, context.DirectoryPath));
                }

                return VerdictTable.ExitCodeOf(causes);
            });
    }

    private static Promises DefaultPromises(HistoryCheck check, Summary? run)
    {
        if (check is { Isolation: null, AllowsMisses: false })
        {
            var isExempt = run?.Promises.Any(each => each is { Promise: Promise.LinearizableScans, IsPromised: false });
            return check.Scans is null || isExempt == true
                ? Promises.Linearizable : Promises.Linearizable.With(Promise.LinearizableScans);
        }

        var made = (run?.Promises ?? [])
            .Where(finding => finding is { IsPromised: true, Promise: not Promise.Converges })
            .Aggregate(Promises.Nothing, (promises, finding) => promises.With(finding.Promise, finding.BoundNs ?? 0));
        return made == Promises.Nothing ? made.With(Promise.StrictSerializable) : made;
    }

    private static (HistoryCheck, Summary?) Run(
        CliContext context, string typed, HistoryReading reading, Promises? named)
    {
        var path = typed == "-" ? null : RunChoice.Resolve(typed, context);
        var run = Directory.Exists(path) || Path.GetFileName(path) == RunDirectory.LatestName
            ? RunDirectory.Open(path!) : null;
        using var read = path is null ? HistoryReader.Read(context.In(), "standard input", reading)
            : HistoryReader.Read(run?.HistoryPath ?? path, reading);
        if (PromiseText.WhyUnfit(named ?? Promises.Nothing, read.Transactions is not null, "--model list-append")
            is { } unfit)
        {
            throw new UsageException("--promises: " + unfit);
        }

        // Corrupt reads are not in the history, because their values match no write. The run's summary counts them.
        var summary = run?.ReadSummary();
        var beside = summary ?? SummaryBeside(path);
        var history = summary is null
            ? read.WithClockError(beside?.Check.Scans?.ClockErrorNs) : read.InRun(run!, summary);
        history = history with { AllowsMisses = named?.AllowsMisses ?? history.AllowsMisses };
        UsageException.ThrowIf(history.AllowsMisses && history.Operations.Any(each => each.Kind == HistoryKind.Append),
            "--promises: cannot check 'cache' on a history that contains appends; choose another guarantee");
        history = YcsbWorkload.WithKeyOrders(history);
        var check = HistoryCheck.Run(history, summary?.Check.CorruptReads ?? 0, reading.Cancel);
        UsageException.ThrowIf(check.Scans is null && named?.Has(Promise.LinearizableScans) == true,
            "--promises: cannot check 'linearizable-scans' on a history without scans; choose another guarantee");

        // Use the summary to check that operations succeeded during the measurement phase. The history alone is not
        // enough, because the writes of the initial load also appear in it as successful updates.
        var noProof = history.WhyNoProof();
        if (beside is { Complete: true } measured
            && SuccessRule.WhyNoProof(measured.Operations) is { } why)
        {
            noProof ??= $"during the measurement, {why}";
        }

        return (check with { Missing = check.Missing ?? noProof }, summary);
    }

    /// <summary>
    /// Returns the summary of the run that a history file belongs to, or null if it belongs to no run.
    /// </summary>
    private static Summary? SummaryBeside(string? file)
    {
        try
        {
            var run = Path.GetDirectoryName(file) is { } directory ? RunDirectory.Open(directory) : null;
            return Path.GetFileName(run?.HistoryPath) == Path.GetFileName(file) ? run?.ReadSummary() : null;
        }
        catch (ResultsException)
        {
            return null;
        }
    }

    private static void Draw(PromiseCheck judged, VerdictKind verdict, string title, string page)
    {
        try
        {
            CounterexampleReport.Write(title, verdict, judged.Counterexamples, page, judged.Isolation);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"--timeline: cannot write {page}: {e.Message}");
        }
    }

    private static void WriteSource(CliContext context, HistoryCheck check)
    {
        if (check.Missing is { } missing)
        {
            context.Out.WriteLine($"not proven: {missing}");
        }

        context.Out.WriteLine($"read as {check.Form}"
            + (check.PassedOver == 0 ? "" : $"; {Count(check.PassedOver, "nemesis event")} skipped"));
    }

    private static void Write(
        CliContext context, HistoryCheck check, VerdictKind verdict, PromiseCheck judged, IsolationFinding isolation)
    {
        var counts = check.Result.Counts;
        var hasLosses = judged.Findings.Any(finding => finding is { Promise: Promise.NoLostWrites, Held: false });
        context.Out.WriteLine($"{verdict.Word()}: {(hasLosses ? judged.Anomalies() : IsolationText.Strongest(isolation))}");
        context.Out.WriteLine(
            $"{Count(counts.Operations, "transaction")} on {Count(counts.Keys, "key")} "
            + $"({IsolationText.Outcomes(isolation)}), "
            + string.Create(CultureInfo.InvariantCulture, $"checked in {check.Seconds:F2} s"));
        WriteSource(context, check);
        context.Out.Write(PromiseBlocks.Text(judged.Findings, isolation, context.Width));
    }

    private static void Write(CliContext context, HistoryCheck check, VerdictKind verdict, PromiseCheck judged)
    {
        var counts = check.Result.Counts;
        var seen = counts.SearchedKeys > 0 ? "" : $" ({Count(counts.IndefiniteSeen)} of them seen)";
        context.Out.WriteLine(
            $"{verdict.Word()}: {Count(counts.Operations, "operation")} on {Count(counts.Keys, "key")}, "
            + $"{Count(counts.AcknowledgedWrites, "acknowledged write")}, "
            + $"{Count(counts.IndefiniteWrites)} indefinite{seen}, "
            + string.Create(CultureInfo.InvariantCulture, $"checked in {check.Seconds:F2} s"));
        WriteSource(context, check);
        if (check.Verdict == VerdictKind.Invalid)
        {
            context.Out.WriteLine(
                $"{Count(counts.InvalidKeys, "key")} invalid, {Count(counts.Violations, "violation")}: "
                + (check.AllowsMisses ? "" : $"at least {Count(counts.LostWrites, "lost write")}, ")
                + $"{Count(counts.StaleReads, "stale read")}, {Count(check.CorruptReads, "corrupt read")}, "
                + $"{Count(counts.KeysWithoutOrder, "key")} with no valid order");
        }

        if (judged.Scans is { } scans)
        {
            context.Out.WriteLine(scans);
        }

        if (counts.SuspectWrites > 0)
        {
            context.Out.WriteLine($"suspect: {Count(counts.SuspectWrites, "acknowledged write")} that no read "
                + "returned, while a later read returned an older value");
        }

        if (counts.UnreadWrites > 0 && !check.AllowsMisses)
        {
            context.Out.WriteLine($"never read: {Count(counts.UnreadWrites, "acknowledged write")}, "
                + "whose loss would go undetected");
        }

        // Omit staleness if the history has no timestamps, because it would be measured in events rather than time.
        context.Out.Write(PromiseBlocks.Text(
            judged.Findings, check.Texts?.CountsEvents == true ? [] : check.Staleness, context.Width));

        // If a guarantee weaker than linearizability was violated, print an example of the violation. Otherwise print
        // the smallest counterexample for each invalid key. The full list is available with --json.
        var isWeaker = judged.Broken is not [{ Promise: Promise.Linearizable }, ..];
        var examples = isWeaker ? judged.Broken.Select(broken => broken.Example).Append(judged.Example)
            : check.WrongData.Take(check.CorruptReads > 0 ? 1 : 0)
                .Concat(check.Counterexamples.Select(one => one.Violation)).Select(one => one.Explanation);
        foreach (var example in examples.OfType<string>().Distinct())
        {
            context.Out.WriteLine();
            context.Out.WriteLine(example);
        }

        if (!isWeaker && counts.InvalidKeys - Counterexample.MaxKeys is > 0 and var more)
        {
            context.Out.WriteLine();
            context.Out.WriteLine($"and {Count(more, "more key")}; use --json to list them all");
        }

        if (counts.UnknownKeys > 0)
        {
            context.Out.WriteLine($"{Count(counts.UnknownKeys, "key")} undecided: the search reached its limit "
                + "before it found a valid order of operations");
        }
    }
}
